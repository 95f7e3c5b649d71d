using Testbed.Reports;

namespace Testbed.Harness.Series.Gate;

/// <summary>
/// Finds or builds the baseline and candidate programs for a gate. Each is specified as a path, as <c>git:REF</c>, or
/// as null for the current work tree. The programs remain available until this object is disposed.
/// </summary>
internal abstract class Builds : IAsyncDisposable
{
    private const string OfGit = "git:";

    public static bool IsToBeBuilt(string? side) => side?.StartsWith(OfGit, StringComparison.OrdinalIgnoreCase) ?? true;

    /// <summary>
    /// Returns the names of the baseline and the candidate if their node source code is identical, in which case there
    /// is nothing to compare. Returns null if the code differs or either one is a prebuilt program.
    /// </summary>
    public async Task<(string Baseline, string Candidate)?> FindSameAsync(
        string baseline, string? candidate, CancellationToken cancel)
    {
        if (!IsToBeBuilt(baseline) || !IsToBeBuilt(candidate))
        {
            return null;
        }

        var tree = await TreeAsync(cancel);
        var one = await SourceAsync(tree, baseline, cancel);
        var other = await SourceAsync(tree, candidate, cancel);
        return await tree.HasSameNodesAsync(one.Commit, other.Commit, cancel)
            ? (one.Name, other.Name) : null;
    }

    public async Task<(GateBuild Baseline, GateBuild Candidate)> FindAsync(
        string baseline, string? candidate, CancellationToken cancel)
    {
        string?[] sides = [baseline, candidate];
        var given = sides.Where(side => !IsToBeBuilt(side)).Select(side => Existing(side!)).ToList();
        if (given is [var first, var second])
        {
            return (first, second);
        }

        // Resolve both git references before starting the first build, which may take minutes.
        var tree = await TreeAsync(cancel);
        List<Source> sources = [];
        foreach (var side in sides.Where(IsToBeBuilt))
        {
            sources.Add(await SourceAsync(tree, side, cancel));
        }

        var built = await BuildAsync(tree, sources, given.FirstOrDefault(), cancel);
        return (IsToBeBuilt(baseline) ? built[0] : given[0], IsToBeBuilt(candidate) ? built[^1] : given[0]);
    }

    public virtual ValueTask DisposeAsync() => ValueTask.CompletedTask;

    protected abstract Task<SourceTree> TreeAsync(CancellationToken cancel);

    protected abstract GateBuild Existing(string text);

    /// <summary>
    /// Builds the baseline, the candidate or both. If one of them is prebuilt, it is passed as
    /// <paramref name="given"/>.
    /// </summary>
    protected abstract Task<IReadOnlyList<GateBuild>> BuildAsync(
        SourceTree tree, IReadOnlyList<Source> sources, GateBuild? given, CancellationToken cancel);

    private static async Task<Source> SourceAsync(SourceTree tree, string? side, CancellationToken cancel)
    {
        var commit = await (side is null ? tree.SnapshotAsync(cancel) : tree.CommitAsync(side[OfGit.Length..], cancel));
        return new Source($"{side ?? "the work tree"} ({commit[..7]})", commit);
    }

    protected sealed record Source(string Name, string Commit);
}
