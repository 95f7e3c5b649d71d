using System.Globalization;
using Testbed.Reports;

namespace Testbed.Benchmarks.Study;

/// <summary>The runs of one comparison that <c>study.sh</c> made, by the label of their side, oldest first.</summary>
internal sealed record StudyCell(string Name, ILookup<string, RunData> Sides)
{
    private static readonly (string Candidate, string Baseline)[] Compared =
    [
        ("ecc", "raft"), ("ecc", "raft-lease"), ("ecc", "raft-3"), ("ecc-3", "raft-3"), ("ecc-copies", "raft"),
        ("ecc", "ecc-copies"), ("raft-grpc", "raft"), ("ecc-grpc", "raft-grpc"),
    ];

    public static StudyCell Load(string directory)
    {
        // A run's name begins with its date. Trial rounds and replaced runs lie in the comparison's own directory.
        var runs = Directory.GetDirectories(directory, "2*").Order(StringComparer.Ordinal).Select(RunData.Load);
        return new StudyCell(Path.GetFileName(directory), runs.ToLookup(run => run.Manifest.Labels[0]));
    }

    public IEnumerable<RatioRow> Ratios() => Compared
        .Where(pair => Sides.Contains(pair.Candidate) && Sides.Contains(pair.Baseline))
        .SelectMany(pair => Compare(pair.Candidate, pair.Baseline));

    public IEnumerable<StudyRunRow> Runs() =>
        from side in Sides
        from run in side
        let findings = new Findings(run)
        select new StudyRunRow(
            Name, side.Key, run.Manifest.StartedUtc, (long)run.Manifest.Seed, run.Summary.Slices is not null,
            findings.Disturbed.Count > 0, run.Summary.Disturbance?.StolenCpus, findings.Attempted,
            findings.Attempted - findings.Good, run.Summary.Verdict.ToString().ToUpperInvariant());

    public IEnumerable<MemoryRow> MemoryOfContainers() =>
        from side in Sides
        where side.First().Manifest.Cluster == "docker"
        let runs = side.Select(run => new Findings(run)).OrderBy(StudyMetrics.PeakWorkingSetBytes).ToList()
        from sample in StudyMetrics.WorkingSet(runs[runs.Count / 2])
        select new MemoryRow(Name, side.Key, Math.Round(sample.Seconds, 2), sample.Bytes);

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
            if (outcome is not { Ratio: { } ratio, CandidateMedian: { } ofCandidate, BaselineMedian: { } ofBaseline })
            {
                continue;
            }

            var row = new RatioRow(
                Name, outcome.Metric.Key, $"{candidate}/{baseline}", outcome.Pairs, Rounded(ofCandidate),
                Rounded(ofBaseline), Rounded(ratio), Low: null, High: null);

            // With too few pairs a comparison shows the range of their ratios, which is no interval.
            var hasInterval = outcome.Pairs >= PairedComparison.MinPairs && double.IsFinite(outcome.HalfWidth);
            if (hasInterval && outcome.RatioInterval is { } interval)
            {
                row = row with { Low = Rounded(interval.Low), High = Rounded(interval.High) };
            }

            yield return row;
        }
    }

    private IEnumerable<ulong> SeedsOf(string side) => Sides[side].Select(run => run.Manifest.Seed);

    private static double Rounded(double value) =>
        double.Parse(value.ToString("G4", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);
}
