using System.Text.RegularExpressions;
using Testbed.Evaluation;
using Testbed.Harness.Machine;
using Testbed.Harness.Stores.External;

namespace Testbed.Harness.Series.Gate;

/// <summary>
/// Builds an external store as its description specifies. Builds are never cached, because their other inputs are
/// unknown: a baseline built with a different compiler would look like a change in the store.
/// </summary>
/// <param name="system">The store.</param>
/// <param name="directory">The base directory for relative paths.</param>
/// <param name="gate">The gate's directory, where the build logs are written.</param>
/// <param name="note">Receives progress messages.</param>
internal sealed partial class StoreBuilds(SystemFile system, string directory, string gate, Action<string> note)
    : Builds
{
    private readonly List<(SourceTree Tree, string Path)> _checkouts = [];

    /// <summary>Whether to proceed even if a file that both sides share is changed by a commit or a build.</summary>
    public bool Force { get; init; }

    /// <summary>True if both sides are the names of images.</summary>
    public bool AreImages { get; init; }

    /// <summary>
    /// Returns the paths under <c>{here}</c> that are used to start the nodes and the client, except those built.
    /// </summary>
    public static IEnumerable<string> SharedPaths(SystemFile system)
    {
        var start = system.Start;
        IEnumerable<string> texts =
        [
            .. start.Sections.SelectMany(section => section.Texts), start.Shell ?? "",
            .. start.Sidecars.Values.SelectMany(words => words),
            .. system.Levels.Values.SelectMany(words => words),
            .. system.Client.Arguments, system.Build?.Client is null ? ClientProgramOf(system) : "",
        ];
        return texts.SelectMany(text => HerePath().Matches(text)).Select(match => match.Value).Distinct();
    }

    /// <summary>
    /// Resolves a baseline or candidate path, which names either the program or a directory that contains it.
    /// </summary>
    public static string ProgramAt(SystemFile system, string text, string directory)
    {
        var path = Path.GetFullPath(text, directory);
        path = !Directory.Exists(path) ? path
            : system.Build is { } build && File.Exists(Path.Combine(path, build.Program))
                ? Path.Combine(path, build.Program) : Path.Combine(path, Path.GetFileName(system.Start.Program));
        UsageException.ThrowIf(!File.Exists(path), $"there is no program {path}; give its path, or git:REF to build a commit");
        return new ExternalSystem(system, path).Launcher.Missing is { } missing
            ? throw new UsageException(missing) : path;
    }

    public override async ValueTask DisposeAsync()
    {
        foreach (var (tree, path) in _checkouts)
        {
            await tree.RemoveAsync(path);
        }

        await base.DisposeAsync();
    }

    protected override Task<SourceTree> TreeAsync(CancellationToken cancel) =>
        SourceTree.OfStoreAsync([system.Here, directory], cancel);

    protected override GateBuild Existing(string text)
    {
        if (AreImages)
        {
            return new GateBuild(text, text, "");
        }

        var program = ProgramAt(system, text, directory);
        return new GateBuild(text, program, "") { Digest = ProgramFiles.DigestOf(program) };
    }

    protected override async Task<IReadOnlyList<GateBuild>> BuildAsync(
        SourceTree tree, IReadOnlyList<Source> sources, GateBuild? given, CancellationToken cancel)
    {
        if (!Force && sources is [var baseline, var candidate])
        {
            await RequireSameSharedFilesAsync(tree, baseline, candidate, cancel);
        }

        // The first side is either given or built first. In both cases exactly one build follows it.
        var first = given ?? await BuildAsync(tree, sources[0], cancel);
        var checkout = given is null ? _checkouts[^1].Path : null;
        var files = await ProgramFiles.RecordAsync(first.Program, checkout, cancel);
        var client = system.Build!.ClientBeside(first.Program) is { } built
            ? await ProgramFiles.RecordAsync(built, checkout, cancel) : null;
        var second = await BuildAsync(tree, sources[^1], cancel);
        var replaced = await files.FindReplacedAsync(cancel);
        replaced ??= client is null ? null : await client.FindReplacedAsync(cancel);
        if (replaced is not null)
        {
            var isProgram = ProgramFiles.DigestOf(first.Program) != first.Digest;
            var what = checkout is null ? replaced
                : replaced.Replace(checkout + Path.DirectorySeparatorChar, "", StringComparison.Ordinal);
            UsageException.ThrowIf(isProgram || !Force, TableLayout.Printable(
                $"building {second.Name} replaced {what}, which is also part of {first.Name}, so both sides "
                + "would run the same build; let build.command keep its output in its own checkout, as with "
                + "cp -RL, or give each image its own tag"
                + (isProgram ? "" : ", or ignore the change with --force")));
        }

        return given is null ? [first, second] : [second];
    }

    /// <summary>Spells a client that is found in the description's directory with <c>{here}</c>.</summary>
    private static string ClientProgramOf(SystemFile system)
    {
        var named = system.Client.Program ?? "";
        var found = named.Length == 0 || Placeholder().IsMatch(named) ? null : system.Find(named);
        var here = Path.TrimEndingDirectorySeparator(system.Here) + Path.DirectorySeparatorChar;
        return found?.StartsWith(here, StringComparison.Ordinal) == true ? "{here}/" + found[here.Length..] : named;
    }

    [GeneratedRegex("""\{here\}[^\s"':;,]*""")]
    private static partial Regex HerePath();

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Placeholder();

    private async Task<GateBuild> BuildAsync(SourceTree tree, Source source, CancellationToken cancel)
    {
        var (name, commit) = source;
        note($"building {name}");

        // Avoid the user's cache directory: the nodes may run as another user who cannot access it.
        var checkout = Path.Combine(Path.GetTempPath(), $"testbed-build-{Guid.NewGuid():N}");
        _checkouts.Add((tree, checkout));
        await tree.CheckOutAsync(commit, checkout, cancel);
        await tree.FillSubmodulesAsync(checkout, note, cancel);
        var log = Path.Combine(gate, $"build-{commit[..7]}.log");
        if (await WhyNotBuiltAsync(checkout, log, cancel) is { } why)
        {
            throw new UsageException(TableLayout.Printable(system.Secrets.Redactor.Redact($"{name} cannot be built: {why}")));
        }

        return source.AsBuild(ProgramAt(system, system.Build!.Program, checkout), "") with { IsTemporary = true };
    }

    private async Task RequireSameSharedFilesAsync(SourceTree tree, Source one, Source other, CancellationToken cancel)
    {
        var program = Path.GetFullPath(system.Build!.Program, tree.Root);
        foreach (var path in SharedPaths(system))
        {
            // Git treats the path as a pattern, so a wildcard covers the files of all nodes in {here}/{name}.conf.
            var pattern = Path.GetFullPath(system.Here + Placeholder().Replace(path["{here}".Length..], "*"));

            // The directory in which the store is built differs in every change that is worth a gate.
            var prefix = Path.TrimEndingDirectorySeparator(pattern) + Path.DirectorySeparatorChar;
            var differs = !program.StartsWith(prefix, StringComparison.Ordinal)
                && await tree.DiffersAsync(pattern, one.Commit, other.Commit, cancel);
            UsageException.ThrowIf(differs,
                $"{path} differs between {one.Name} and {other.Name}, but both sides would use the work tree's copy; "
                + "let build.program or build.client load it from its own checkout, or ignore the change with --force");
        }
    }

    private async Task<string?> WhyNotBuiltAsync(string checkout, string log, CancellationToken cancel)
    {
        var (build, values) = (system.Build!, system.Values([]));
        Directory.CreateDirectory(gate);
        foreach (var words in build.Command.Select(values.Expand))
        {
            if (ProgramSearch.Find(words[0], checkout) is not { } program)
            {
                return $"cannot find an executable '{words[0]}'";
            }

            var result = await ProgramRun
                .RunAsync([program, .. words.Skip(1)], checkout, null, cancel, mayLeaveHelpers: true);
            var command = string.Join(' ', words.Select(system.Secrets.Redactor.Redact).Select(ShellWord.Quote));
            await File.AppendAllTextAsync(log, $"$ {command}\n{system.Secrets.Redactor.Redact(result.Output + result.Errors)}", cancel);
            if (result.ExitCode != 0)
            {
                var cause = (result.Errors + "\n" + result.Output).Split('\n')
                    .FirstOrDefault(line => line.Contains("error", StringComparison.OrdinalIgnoreCase));
                return $"{words[0]} failed with exit code {result.ExitCode}: {cause?.Trim() ?? result.LastLine}; see {log}";
            }
        }

        return Missing("program", build.Program) ?? Missing("client", build.Client);

        string? Missing(string key, string? file) => file is null || File.Exists(Path.Combine(checkout, file)) ? null
            : $"the build did not produce {file}; build.{key} is relative to the repository root";
    }
}
