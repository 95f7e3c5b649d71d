using Testbed.Evaluation;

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

        if (sources.Count == 2)
        {
            sources[0] = await BaselineForAsync(tree, baseline, sources[0], candidate, sources[1].Commit, cancel);
        }
        else if (IsToBeBuilt(baseline) && await tree.IsBranchAsync(baseline[OfGit.Length..], cancel))
        {
            sources[0] = await TipForProgramAsync(tree, baseline, sources[0], cancel);
        }

        return sources;
    }

    /// <summary>A given program has no known commit, but it was probably built from the work tree.</summary>
    private static async Task<Source> TipForProgramAsync(
        SourceTree tree, string baseline, Source tip, CancellationToken cancel)
    {
        var head = await tree.CommitAsync("HEAD", cancel);
        if (await tree.MergeBaseAsync(tip.Commit, head, cancel) is not { } fork || fork == tip.Commit)
        {
            return tip;
        }

        var ahead = await tree.CountAheadAsync(tip.Commit, head, cancel);
        return tip with
        {
            Remark = $"The candidate's commit is unknown, so it was compared with the tip of {baseline}. The work tree "
                + $"lacks {Units.Count(ahead, "commit")} of that; for their merge base, use --baseline git:{fork[..7]}.",
        };
    }

    /// <summary>
    /// Returns the point where the candidate left the baseline's branch, since the candidate is not responsible for
    /// later commits there. A tag or commit is used as given, with a remark if the candidate is behind it.
    /// </summary>
    private static async Task<Source> BaselineForAsync(
        SourceTree tree, string baseline, Source tip, string? candidate, string commit, CancellationToken cancel)
    {
        var isBranch = await tree.IsBranchAsync(baseline[OfGit.Length..], cancel);
        if (await tree.MergeBaseAsync(tip.Commit, commit, cancel) is not { } fork)
        {
            UsageException.ThrowIf(isBranch && await tree.IsShallowAsync(cancel),
                $"this shallow clone lacks the commit at which the candidate left {baseline}; "
                + $"use {baseline}~0 for its tip, or run: {SourceTree.Unshallow}");
            return tip with { Remark = $"This clone has no common ancestor of the candidate and {baseline}." };
        }

        if (fork == tip.Commit)
        {
            return tip;
        }

        var ahead = await tree.CountAheadAsync(tip.Commit, commit, cancel);
        var lacks = $"The candidate lacks {Units.Count(ahead, "commit")} of {baseline}";

        // A user who names an older commit of the branch as the candidate does not want it compared with itself.
        var isOlder = fork == commit && candidate is not null
            && !await tree.IsBranchAsync(candidate[OfGit.Length..], cancel);
        if (!isBranch || isOlder)
        {
            return tip with { Remark = $"{lacks}, whose changes count too. Their merge base is git:{fork[..7]}." };
        }

        return new Source($"the merge base with {baseline} ({fork[..7]})", fork)
        {
            Remark = $"{lacks}, so it was compared with their merge base, {fork[..7]}. "
                + $"For the tip, use --baseline {baseline}~0.",
        };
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

        public string? Remark { get; init; }

        public GateBuild AsBuild(string program, string kind) => new(Name, program, kind)
        {
            Commit = ShownCommit, Remark = Remark, Digest = program.Length == 0 ? null : ProgramFiles.DigestOf(program),
        };
    }
}
