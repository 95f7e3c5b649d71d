using Testbed.Results;

namespace Testbed.Reports;

/// <summary>
/// Everything a comparison's text, charts and page state; computed once so that they agree.
/// </summary>
internal sealed class ComparisonModel
{
    /// <param name="labels">Of sides that were made to be compared; null: the runs tell.</param>
    public ComparisonModel(IReadOnlyList<RunData> baseline, IReadOnlyList<RunData> candidate,
        ComparisonRules rules, (string Baseline, string Candidate)? labels = null)
    {
        Baseline = [.. baseline.Select(r => new Findings(r))];
        Candidate = [.. candidate.Select(r => new Findings(r))];
        Comparability = Comparability.Of(baseline, candidate, areChosen: labels is not null);
        Rules = rules;
        Pairs = Math.Min(baseline.Count, candidate.Count);
        (BaselineLabel, CandidateLabel) = labels ?? Labels(baseline, candidate);
        Metrics = Testbed.Reports.Metrics.For([.. Baseline, .. Candidate]);
        Outcomes = Compare(Metrics);
        Fails = [.. rules.FailOn.Select(rule => new FailFinding(rule, OutcomeOf(rule), PairsNeeded))];
    }

    public IReadOnlyList<Findings> Baseline { get; }

    public IReadOnlyList<Findings> Candidate { get; }

    public Comparability Comparability { get; }

    public ComparisonRules Rules { get; }

    public int Pairs { get; }

    /// <summary>What the baseline is called: its strategy when that tells the two apart.</summary>
    public string BaselineLabel { get; }

    public string CandidateLabel { get; }
    public IReadOnlyList<Metric> Metrics { get; }

    public IReadOnlyList<MetricOutcome> Outcomes { get; }

    /// <summary>
    /// Pairs that would decide every metric that looks changed and is inconclusive; null where none is.
    /// </summary>
    public int? PairsNeeded => Outcomes.Max(o => o.PairsNeeded);

    /// <summary>Those that decide, and what is counted: what a reader should see first.</summary>
    public IReadOnlyList<MetricOutcome> FirstSight =>
        [.. Outcomes.Where(o => o.Metric.IsPrimary || o.Metric.IsCounted)];

    public IReadOnlyList<FailFinding> Fails { get; }

    public IReadOnlyList<MetricOutcome> Compare(IEnumerable<Metric> metrics) =>
        PairedComparison.Compare([.. metrics.Select(Paired)], Rules);

    public Metric MetricOf(MetricOutcome outcome) => Metrics.First(m => m.Key == outcome.Metric.Key);

    /// <summary>
    /// Word and look of the page's banner. A comparison is no news by itself, good or bad, so one that was
    /// made has no colour: its rows have.
    /// </summary>
    public (string Word, Look? Look) Banner =>
        Spoiled([this], Runs)
        ?? (Fails.Any(f => f.State == FailState.Failed) ? ("FAILED", Look.Bad)
            : Fails.Any(f => f.State == FailState.Open)
                || Outcomes.All(o => o.Verdict == MetricVerdict.Inconclusive) ? ("INCONCLUSIVE", Look.Open)
            : ("COMPARED", null));

    /// <summary>The banner of runs that should not be compared, or not be trusted; else null.</summary>
    public static (string Word, Look? Look)? Spoiled(IEnumerable<ComparisonModel> models, IEnumerable<Findings> runs)
    {
        Look[] looks = [.. runs.Select(r => r.Standing.Look)];
        return models.Any(m => m.Comparability.Refusals.Count > 0) ? ("FORCED", Look.Bad)
            : looks.Contains(Look.Bad) ? ("A RUN IS INVALID", Look.Bad)
            : looks.Any(l => l != Look.Good) ? ("NOT ALL RUNS ARE GOOD", Look.Open)
            : null;
    }

    public IEnumerable<Findings> Runs => Baseline.Concat(Candidate);

    public IEnumerable<(string Side, Findings Run)> Sides =>
        [.. Baseline.Select(run => (BaselineLabel, run)), .. Candidate.Select(run => (CandidateLabel, run))];

    public string IntervalNote => Pairs switch
    {
        <= 1 => "one pair: no interval. Run more pairs (compare --repeat 4) for a verdict on what is timed; "
            + "stored bytes are counted, and pairs that agree decide.",
        < PairedComparison.MinPairs =>
            $"{Pairs} pairs: the range of their ratios stands in place of an interval. A verdict on what "
            + $"is timed takes {PairedComparison.MinPairs} pairs, better 4 (compare --repeat 4); stored "
            + "bytes are counted, and pairs that agree decide.",
        _ => $"{Pairs} pairs: mean ratio with its 95 % interval. Changes below "
            + $"{Units.Percent(Rules.MinimumEffect)} do not matter. You may add pairs and look again as "
            + "often as you like; verdicts allow for it."
            + (Pairs < Outliers.MinPairs ? "" : " A run whose CPU is far from that of all others of its "
                + "side counts only as far as they reach."),
    };

    public string NoiseNote => Pairs < 2
        ? "noise floor: unknown, it needs two runs of the same configuration."
        : "noise floor: any two runs of the noisier side differ by less than this ratio in 95 % of cases.";

    private PairedMetric Paired(Metric metric)
    {
        double?[] baseline = [.. Baseline.Select(metric.Value)];
        double?[] candidate = [.. Candidate.Select(metric.Value)];
        double? noise = NoiseFloor.Of(baseline) is double b && NoiseFloor.Of(candidate) is double c
            ? Math.Max(b, c) : null;
        return new PairedMetric(metric.Key, metric.Label, metric.Direction, baseline, candidate, noise)
        {
            IsCounted = metric.IsCounted, HasOutliers = metric.HasOutliers, IsPrimary = metric.IsPrimary,
            Stake = metric.Stake,
            Seeds = [.. Baseline.Take(Pairs).Select(f => f.Run.Manifest.Seed)],
        };
    }

    private MetricOutcome? OutcomeOf(FailRule rule)
    {
        Metric? metric = Metrics.FirstOrDefault(m => m.Name == rule.Metric)
            ?? Metrics.FirstOrDefault(m => FailRule.NameOf(m.Key) == rule.Metric);
        return Outcomes.FirstOrDefault(o => o.Metric.Key == metric?.Key);
    }

    private static string[] Titles(IReadOnlyList<RunData> runs) =>
        [.. runs.Select(r => r.Manifest.SystemFacts.Title).Distinct(StringComparer.Ordinal)];

    public static (string Baseline, string Candidate) Labels(
        IReadOnlyList<RunData> baseline, IReadOnlyList<RunData> candidate)
    {
        string[] left = Titles(baseline);
        string[] right = Titles(candidate);
        return left.Length == 1 && right.Length == 1 && left[0] != right[0]
            ? (left[0], right[0])
            : ("baseline", "candidate");
    }
}
