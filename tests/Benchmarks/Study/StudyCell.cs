using System.Globalization;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Judging;
using Testbed.Reports.Charts;
using Testbed.Reports.Comparisons;
using Testbed.Results;

namespace Testbed.Benchmarks.Study;

/// <summary>The runs that <c>study.sh</c> made for one question.</summary>
/// <param name="Pairs">Consecutive runs, one for each side, oldest first. A VOID run can cut a pair short.</param>
internal sealed record StudyCell(string Name, IReadOnlyList<RunData[]> Pairs)
{
    /// <summary>True for the cells of the section on sites, which can be measured on their own.</summary>
    public bool HasSites => Name.StartsWith("sites-", StringComparison.Ordinal);

    public IEnumerable<RunData> AllRuns => Pairs.SelectMany(pair => pair);

    private int SideCount => AllRuns.DistinctBy(SideOf).Count();

    /// <summary>Loads a cell's directory, which has a subdirectory for each comparison.</summary>
    public static StudyCell Load(string directory)
    {
        // A run's name begins with its date. Runs that the harness replaced are in other directories.
        var batches = Directory.GetDirectories(directory).Order(StringComparer.Ordinal)
            .Select(batch => Directory.GetDirectories(batch, "2*").Order(StringComparer.Ordinal))
            .Select(runs => runs.Select(RunData.Load).ToList())
            .ToList();
        var sides = batches.SelectMany(runs => runs).DistinctBy(SideOf).Count();
        return new StudyCell(Path.GetFileName(directory), [.. batches.SelectMany(runs => runs.Chunk(sides))]);
    }

    /// <summary>Compares each kind of ECC with each placement of Raft.</summary>
    public IEnumerable<RatioRow> Ratios()
    {
        var isRaft = Pairs.Where(IsUsable).SelectMany(pair => pair).Select(SideOf).Distinct()
            .ToLookup(side => side.StartsWith("raft", StringComparison.Ordinal));
        return isRaft[false].SelectMany(ecc => isRaft[true].SelectMany(raft => Compare(ecc, raft)));
    }

    public IEnumerable<StudyRunRow> Runs() =>
        from pair in Pairs.Index()
        from run in pair.Item
        let findings = new RunAnalysis(run)
        select new StudyRunRow(
            Name, pair.Index + 1, SideOf(run), run.Manifest.StartedUtc, (long)run.Manifest.Seed, IsUsable(pair.Item),
            run.Summary.IsDisturbed, run.Summary.Disturbance?.StolenCpus, findings.Attempted,
            findings.Attempted - findings.Good, LoadAfterCatchUp(findings),
            run.Summary.Verdict.ToString().ToUpperInvariant());

    /// <summary>Draws the timeline of <c>compare</c> from the usable pairs. Returns null if there are none.</summary>
    public Chart? Timeline()
    {
        if (!Pairs.Any(IsUsable))
        {
            return null;
        }

        PairedRuns pair = new(UsedRunsOf("raft"), UsedRunsOf("ecc"), new ComparisonRules(), ("Raft", "ECC"));
        return CellFigures.Of(ComparisonModel.Of(pair)).First();
    }

    private static string SideOf(RunData run) => run.Manifest.Labels[0];

    private static double? LoadAfterCatchUp(RunAnalysis run)
    {
        var end = run.Clock.Nanos(0) + run.Run.Summary.MeasuredNs;
        var kills = run.Run.Summary.Faults.Where(fault => fault.Kind == FaultKinds.Kill.Name);
        var caughtUp = kills.Max(kill => kill.CaughtUpNs);
        return caughtUp is { } nanos ? Rounded((end - nanos) / 1e9) : null;
    }

    private static double Rounded(double value) =>
        double.Parse(value.ToString("G4", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);

    /// <summary>Applies the rule by which <c>study.sh</c> counts pairs. It ignores every measured value.</summary>
    private bool IsUsable(RunData[] pair) => pair.Length == SideCount
        && Array.TrueForAll(pair, run => run.Summary is { Verdict: VerdictKind.Valid, IsDisturbed: false });

    private List<RunData> UsedRunsOf(string side) =>
        [.. Pairs.Where(IsUsable).SelectMany(pair => pair).Where(run => SideOf(run) == side)];

    private IEnumerable<RatioRow> Compare(string candidate, string baseline)
    {
        if (!SeedsOf(candidate).SequenceEqual(SeedsOf(baseline)))
        {
            throw new InvalidOperationException($"the runs of {Name} do not pair up; remove it and measure it again");
        }

        var comparison = new PairedRuns(
            UsedRunsOf(baseline), UsedRunsOf(candidate), new ComparisonRules(), (baseline, candidate));
        foreach (var outcome in comparison.Compare(StudyMetrics.For(comparison)))
        {
            if (outcome is not { Ratio: not null, CandidateValue: { } ofCandidate, BaselineValue: { } ofBaseline })
            {
                continue;
            }

            // No result decides the number of pairs, so Student's t holds.
            var change = outcome.Change with { IsJudgedOnce = true };
            var row = new RatioRow(
                Name, outcome.Metric.Key, $"{candidate}/{baseline}", outcome.Pairs, Rounded(ofCandidate),
                Rounded(ofBaseline), Rounded(Math.Exp(change.Mean)), Low: null, High: null);
            if (outcome.Pairs >= PairedComparison.MinPairs)
            {
                var reach = change.Reach(PairedComparison.IntervalEvidence);
                row = row with
                {
                    Low = Rounded(Math.Exp(change.Mean - reach)), High = Rounded(Math.Exp(change.Mean + reach)),
                };
            }

            yield return row;
        }
    }

    private IEnumerable<ulong> SeedsOf(string side) => UsedRunsOf(side).Select(run => run.Manifest.Seed);
}
