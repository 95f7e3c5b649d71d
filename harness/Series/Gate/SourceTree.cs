using System.Globalization;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Series.Gate;

/// <summary>A git repository from which a gate builds its programs.</summary>
internal sealed class SourceTree
{
    /// <summary>The command that completes a shallow clone, which usually also lacks all branches but one.</summary>
    public const string Unshallow = "git fetch --unshallow origin \"+refs/heads/*:refs/remotes/origin/*\"";

    private const string HeadTree = "HEAD^{tree}";
    private const string SubmoduleMode = "160000";

    private static readonly string[] OfNodes = ["nodes", "clients/Abstractions", "Directory.*", "global.json"];

    // Exclude result directories by the timestamp in their names, since --results can put them anywhere.
    private static readonly string[] OfStore = [".", ":(exclude,glob)**/*[0-9]T[0-9][0-9][0-9][0-9][0-9][0-9]Z*/**"];

    // The pathspecs of the nodes' source files.
    private readonly string[] _sources;

    private SourceTree(string root, string[] sources) => (Root, _sources) = (root, sources);

    public string Root { get; }

    private bool IsCheckedOut => Path.Exists(Path.Combine(Root, ".git"));

    /// <summary>
    /// Returns the repository that contains a directory. Throws <see cref="UsageException"/> if it is not a Testbed
    /// repository.
    /// </summary>
    public static async Task<SourceTree> AroundAsync(string directory, CancellationToken cancel) =>
        await RootAsync(directory, cancel) is { } root
        && File.Exists(Path.Combine(root, "nodes", "Node", "Testbed.Node.csproj")) ? new SourceTree(root, OfNodes)
            : throw new UsageException(
                $"{directory} is not in a Testbed repository, so nothing can be built; name two node programs "
                + "with --baseline and --candidate, or your own store with --system");

    /// <summary>
    /// Returns the first repository that contains one of the directories. All its files except results count as
    /// sources.
    /// </summary>
    public static async Task<SourceTree> OfStoreAsync(string[] directories, CancellationToken cancel)
    {
        foreach (var directory in directories)
        {
            if (await RootAsync(directory, cancel) is { } root)
            {
                return new SourceTree(root, OfStore);
            }
        }

        throw new UsageException($"{directories[0]} is not in a git repository, so nothing can be built from commits");
    }

    /// <summary>
    /// Returns a file's path relative to the repository root, even if it is reached through symlinks.
    /// </summary>
    public static async Task<string> PathOfAsync(string file, CancellationToken cancel)
    {
        var prefix = await ProgramRun.RunAsync(
            ["git", "rev-parse", "--show-prefix"], Path.GetDirectoryName(file), null, cancel);
        return prefix.Output.TrimEnd('\n') + Path.GetFileName(file);
    }

    /// <summary>Resolves a revision to a commit. Throws <see cref="UsageException"/> if it does not exist.</summary>
    public async Task<string> CommitAsync(string name, CancellationToken cancel)
    {
        var found = await GitAsync(null, cancel, "rev-parse", "--verify", "--quiet", "--end-of-options",
            name + "^{commit}");
        if (found.ExitCode == 0)
        {
            return found.Output.Trim();
        }

        if (await IsBranchAsync("origin/" + name, cancel))
        {
            throw new UsageException($"git:{name}: {Root} has that branch only from its remote; use git:origin/{name}");
        }

        throw new UsageException($"git:{name}: {Root} has no such commit; "
            + (await IsShallowAsync(cancel) ? $"it is a shallow clone, so run: {Unshallow}" : "fetch it first"));
    }

    /// <summary>Returns true for the name of a local or remote branch, and false for any other revision.</summary>
    public async Task<bool> IsBranchAsync(string name, CancellationToken cancel)
    {
        var full = await GitAsync(
            null, cancel, "rev-parse", "--verify", "--quiet", "--symbolic-full-name", "--end-of-options", name);
        return name is not ("HEAD" or "@") && full.Output.Split('/') is ["refs", "heads" or "remotes", ..];
    }

    public async Task<bool> IsShallowAsync(CancellationToken cancel) =>
        await MustAsync(null, cancel, "rev-parse", "--is-shallow-repository") == "true";

    /// <summary>Returns the latest common ancestor of two commits, or null if this clone has none.</summary>
    public async Task<string?> MergeBaseAsync(string one, string other, CancellationToken cancel) =>
        await GitAsync(null, cancel, "merge-base", one, other) is { ExitCode: 0 } found ? found.Output.Trim() : null;

    /// <summary>Counts the commits in the history of <paramref name="tip"/> that the other commit lacks.</summary>
    public async Task<int> CountAheadAsync(string tip, string other, CancellationToken cancel) =>
        int.Parse(
            await MustAsync(null, cancel, "rev-list", "--count", $"{other}..{tip}"), CultureInfo.InvariantCulture);

    /// <summary>
    /// Creates a commit of the sources in the work tree, including untracked files and submodules. Returns HEAD if
    /// nothing has changed. Does not modify any branch or the index, and the same content always yields the same
    /// commit.
    /// </summary>
    public async Task<string> SnapshotAsync(CancellationToken cancel)
    {
        var index = Path.Combine(Path.GetTempPath(), $"testbed-index-{Guid.NewGuid():N}");
        const string moment = "2000-01-01T00:00:00Z";
        var own = new Dictionary<string, string>
        {
            ["GIT_INDEX_FILE"] = index,
            ["GIT_AUTHOR_NAME"] = "work tree", ["GIT_AUTHOR_EMAIL"] = "", ["GIT_AUTHOR_DATE"] = moment,
            ["GIT_COMMITTER_NAME"] = "work tree", ["GIT_COMMITTER_EMAIL"] = "", ["GIT_COMMITTER_DATE"] = moment,
        };
        try
        {
            await MustAsync(own, cancel, "read-tree", "HEAD");
            await MustAsync(own, cancel, ["add", "--all", "--", .. _sources]);
            foreach (var (path, _) in await SubmodulesAsync(own, cancel))
            {
                if (Below(path) is { IsCheckedOut: true } submodule)
                {
                    var commit = await submodule.SnapshotAsync(cancel);
                    await MustAsync(own, cancel, "update-index", "--cacheinfo", SubmoduleMode, commit, path);
                }
            }

            var tree = await MustAsync(own, cancel, "write-tree");
            return tree == await MustAsync(own, cancel, "rev-parse", HeadTree)
                ? await MustAsync(own, cancel, "rev-parse", "HEAD")
                : await MustAsync(own, cancel, "commit-tree", tree, "-p", "HEAD", "-m", "work tree");
        }
        finally
        {
            File.Delete(index);
        }
    }

    /// <summary>True when nodes are built from the same files in both commits.</summary>
    public async Task<bool> HasSameNodesAsync(string one, string other, CancellationToken cancel)
    {
        var difference = await GitAsync(
            null, cancel, ["diff", "--quiet", "--no-ext-diff", "--ignore-submodules=none", one, other, "--", .. _sources])
            ;
        return difference.ExitCode == 0;
    }

    /// <summary>Returns true if a file or directory of the work tree differs between two commits.</summary>
    public async Task<bool> DiffersAsync(string file, string one, string other, CancellationToken cancel)
    {
        var difference = await GitAsync(null, cancel, "diff", "--quiet", "--no-ext-diff", one, other, "--", file);

        // Git fails with another exit code if the file is outside the repository.
        return difference.ExitCode == 1;
    }

    /// <summary>Checks out a commit into a separate work tree.</summary>
    public async Task CheckOutAsync(string commit, string directory, CancellationToken cancel) =>
        await MustAsync(null, cancel, "worktree", "add", "--detach", "--force", directory, commit);

    /// <summary>
    /// Populates a checkout's submodules at their recorded commits, from the user's local copies or else from their
    /// remotes. A failed fetch is an error unless the submodule is also empty in the user's work tree.
    /// </summary>
    public async Task FillSubmodulesAsync(string directory, Action<string> note, CancellationToken cancel)
    {
        var checkout = new SourceTree(directory, _sources);
        foreach (var (path, commit) in await checkout.SubmodulesAsync(null, cancel))
        {
            var source = Below(path);
            var copy = checkout.Below(path);
            if (await source.HasCommitAsync(commit, cancel))
            {
                // A linked work tree would let a build's own "git submodule update" change the user's repository.
                await copy.MustAsync(null, cancel, "init");
                await copy.MustAsync(null, cancel, "fetch", "--depth=1", source.Root, commit);
                await copy.MustAsync(null, cancel, "checkout", "--detach", commit);
                await source.FillSubmodulesAsync(copy.Root, note, cancel);
                continue;
            }

            var noPrompt = new Dictionary<string, string> { ["GIT_TERMINAL_PROMPT"] = "0" };
            var fetched = await checkout
                .GitAsync(noPrompt, cancel, "submodule", "update", "--init", "--recursive", "--", path);
            if (fetched.ExitCode != 0)
            {
                UsageException.ThrowIf(source.IsCheckedOut,
                    $"the submodule {source.Root} has no commit {commit[..7]}; fetch it there first");
                note($"the submodule {path} stays empty, as in the work tree: {fetched.LastLine}");
            }
        }
    }

    public async Task RemoveAsync(string directory) =>
        await GitAsync(null, CancellationToken.None, "worktree", "remove", "--force", directory);

    private SourceTree Below(string path) => new(Path.Combine(Root, path), OfStore);

    private async Task<bool> HasCommitAsync(string commit, CancellationToken cancel) =>
        IsCheckedOut && (await GitAsync(null, cancel, "cat-file", "-e", commit)).ExitCode == 0;

    /// <summary>The submodules in the index, with their commits.</summary>
    private async Task<IEnumerable<(string Path, string Commit)>> SubmodulesAsync(
        Dictionary<string, string>? variables, CancellationToken cancel)
    {
        var entries = await MustAsync(variables, cancel, ["ls-files", "--stage", "-z", "--", .. _sources]);

        // Each entry is: mode, object and stage, then a tab and the path.
        return
            from entry in entries.Split('\0')
            where entry.StartsWith(SubmoduleMode, StringComparison.Ordinal)
            select (entry.Split('\t', 2)[1], entry.Split(' ')[1]);
    }

    private static async Task<string?> RootAsync(string directory, CancellationToken cancel)
    {
        var top = await ProgramRun.RunAsync(["git", "rev-parse", "--show-toplevel"], directory, null, cancel);
        UsageException.ThrowIf(top.Errors.Contains("dubious ownership", StringComparison.Ordinal),
            $"git does not trust {directory}, which belongs to another user; see: {top.LastLine}");
        return top.ExitCode == 0 ? top.Output.Trim() : null;
    }

    private async Task<string> MustAsync(
        Dictionary<string, string>? variables, CancellationToken cancel, params string[] words)
    {
        var result = await GitAsync(variables, cancel, words);
        return result.ExitCode == 0 ? result.Output.Trim()
            : throw new UsageException($"git {words[0]} in {Root}: {result.LastLine}");
    }

    // Disable hooks, which should not run on temporary build checkouts.
    private Task<ProgramResult> GitAsync(
        Dictionary<string, string>? variables, CancellationToken cancel, params string[] words) =>
        ProgramRun.RunAsync(["git", "-c", "core.hooksPath=/dev/null", .. words], Root, variables, cancel);
}
