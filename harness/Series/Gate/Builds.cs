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
    /// Returns the baseline and the candidate, unbuilt, if their node source code is identical, in which case there
    /// is nothing to compare. Returns null if the code differs or either one is a prebuilt program.
    /// </summary>
    public async Task<(GateBuild Baseline, GateBuild Candidate)?> FindSameAsync(
        string baseline, string? candidate, CancellationToken cancel)
    {
        if (!IsToBeBuilt(baseline) || !IsToBeBuilt(candidate))
        {
            return null;
        }

        var tree = await TreeAsync(cancel);
        var sources = await SourcesAsync(tree, baseline, candidate, cancel);
        return await tree.HasSameNodesAsync(sources[0].Commit, sources[1].Commit, cancel)
            ? (sources[0].AsBuild("", ""), sources[1].AsBuild("", "")) : null;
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
        var sources = await SourcesAsync(tree, baseline, candidate, cancel);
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

    /// <summary>Resolves the sides that are to be built, baseline first.</summary>
    private static async Task<List<Source>> SourcesAsync(
        SourceTree tree, string baseline, string? candidate, CancellationToken cancel)
    {
        List<Source> sources = [];
        foreach (var side in new[] { baseline, candidate }.Where(IsToBeBuilt))
        {
            sources.Add(await SourceAsync(tree, side, cancel));
        }

        return sources;
    }

    private static async Task<Source> SourceAsync(SourceTree tree, string? side, CancellationToken cancel)
    {
        if (side is not null)
        {
            var commit = await tree.CommitAsync(side[OfGit.Length..], cancel);
            return new Source($"{side} ({commit[..7]})", commit);
        }

        // The snapshot of a changed work tree is on no branch, so the user knows it only by its parent.
        var head = await tree.CommitAsync("HEAD", cancel);
        var snapshot = await tree.SnapshotAsync(cancel);
        return snapshot == head ? new Source($"the work tree ({head[..7]})", head)
            : new Source($"the work tree ({head[..7]} with changes)", snapshot) { ShownCommit = head + ".changed" };
    }

    protected sealed record Source(string Name, string Commit)
    {
        public string ShownCommit { get; init; } = Commit;

        public GateBuild AsBuild(string program, string kind) => new(Name, program, kind)
        {
            Commit = ShownCommit, Digest = program.Length == 0 ? null : ProgramFiles.DigestOf(program),
        };
    }
}
