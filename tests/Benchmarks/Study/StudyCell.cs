using System.Globalization;
using Testbed.Judging;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Benchmarks.Study;

/// <summary>The runs of one comparison that <c>study.sh</c> made, by the label of their side, oldest first.</summary>
internal sealed record StudyCell(string Name, ILookup<string, RunData> Sides)
{
    private static readonly (string Candidate, string Baseline)[] Compared =
    [
        ("ecc", "raft"), ("ecc", "raft-lease"), ("ecc", "raft-3"), ("ecc-3", "raft-3"), ("ecc-copies", "raft"),
        ("ecc", "ecc-copies"), ("raft-grpc", "raft"), ("ecc-grpc", "raft-grpc"),
    ];

    private string Workload => Name.Split('-')[1];

    /// <summary>It gives curves, where the other cells give ratios.</summary>
    private bool VariesRate => Sides.First().DistinctBy(run => run.Manifest.OfferedRate).Count() > 1;

    public static StudyCell Load(string directory)
    {
        // A run's name begins with its date. Trial rounds and replaced runs lie in the comparison's own directory.
        var runs = Directory.GetDirectories(directory, "2*").Order(StringComparer.Ordinal).Select(RunData.Load);
        return new StudyCell(Path.GetFileName(directory), runs.ToLookup(run => run.Manifest.Labels[0]));
    }

    public IEnumerable<RatioRow> Ratios() => Compared
        .Where(pair => !VariesRate && Sides.Contains(pair.Candidate) && Sides.Contains(pair.Baseline))
        .SelectMany(pair => Compare(pair.Candidate, pair.Baseline));

    public IEnumerable<StudyRunRow> Runs() =>
        from side in Sides
        from run in side
        let findings = new Findings(run)
        select new StudyRunRow(
            Name, side.Key, run.Manifest.StartedUtc, (long)run.Manifest.Seed, run.Summary.Slices is not null,
            findings.Disturbed.Count > 0, run.Summary.Disturbance?.StolenCpus, findings.Attempted,
            findings.Attempted - findings.Good, run.Summary.Verdict.ToString().ToUpperInvariant());

    public IEnumerable<CurveRow> Rates() =>
        from side in Sides
        where VariesRate
        from rate in side.GroupBy(run => run.Manifest.OfferedRate!.Value).OrderBy(runs => runs.Key)
        select RowOf(side.Key, rate);

    public Findings FirstRunOf(string side) => new(Sides[side].First());

    private CurveRow RowOf(string side, IGrouping<double, RunData> rate)
    {
        var valid = rate.Where(run => run.Summary.Verdict == VerdictKind.Valid).ToList();
        var isSustained = 2 * valid.Count > rate.Count();
        double? Median(string operation, LatencyPoint point)
        {
            var values = valid.Select(run => point.Of(new Findings(run).Of(PhaseNames.Measured, operation)!));
            return isSustained ? Rounded(Quantiles.Median([.. values.OfType<double>()])) : null;
        }

        return new CurveRow(
            Workload, side, rate.Key, isSustained, Median("read", LatencyPoint.P50), Median("read", LatencyPoint.P99),
            Median("update", LatencyPoint.P50), Median("update", LatencyPoint.P99));
    }

    private IEnumerable<RatioRow> Compare(string candidate, string baseline)
    {
        if (!SeedsOf(candidate).SequenceEqual(SeedsOf(baseline)))
        {
            throw new InvalidOperationException($"the runs of {Name} do not pair up; remove it and measure it again");
        }

        var comparison = new ComparisonModel(
            [.. Sides[baseline]], [.. Sides[candidate]], new ComparisonRules(), (baseline, candidate));
        foreach (var outcome in comparison.Compare(StudyMetrics.For(comparison)))
        {
            if (outcome is not { Ratio: not null, CandidateMedian: { } ofCandidate, BaselineMedian: { } ofBaseline })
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

    private IEnumerable<ulong> SeedsOf(string side) => Sides[side].Select(run => run.Manifest.Seed);

    private static double Rounded(double value) =>
        double.Parse(value.ToString("G4", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);
}
