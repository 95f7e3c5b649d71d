using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>The results of a comparison. They are computed once so that text, charts and HTML agree.</summary>
internal sealed class ComparisonModel
{
    private readonly ILookup<RoundKind, RunPair> pairs;
    private readonly IReadOnlyList<MetricOutcome> withMixtures;

    /// <param name="labels">The names of the sides in a planned comparison, or null to derive them from the
    /// runs.</param>
    public ComparisonModel(IReadOnlyList<RunData> baseline, IReadOnlyList<RunData> candidate,
        ComparisonRules rules, (string Baseline, string Candidate)? labels = null)
    {
        ILookup<RoundKind, Findings> left = ByRound(baseline);
        ILookup<RoundKind, Findings> right = ByRound(candidate);
        pairs = left.SelectMany(runs => runs.Zip(right[runs.Key], (b, c) => (runs.Key, Pair: new RunPair(b, c))))
            .ToLookup(each => each.Key, each => each.Pair);
        Baseline = [.. left[RoundKind.Main]];
        Candidate = [.. right[RoundKind.Main]];
        Comparability = Comparability.Of(
            [.. Baseline.Select(f => f.Run)], [.. Candidate.Select(f => f.Run)],
            areChosen: labels is not null || rules.IsGate);
        Rules = rules;
        Pairs = Math.Min(Baseline.Count, Candidate.Count);
        (BaselineLabel, CandidateLabel) = labels ?? Labels(baseline, candidate);
        Sides =
        [
            .. left.SelectMany(runs => runs).Select(run => (BaselineLabel, run)),
            .. right.SelectMany(runs => runs).Select(run => (CandidateLabel, run)),
        ];
        Metrics = RoundMetrics.Extend(Reports.Metrics.For([.. Baseline, .. Candidate], rules.FailOn), pairs, rules);
        withMixtures = Compare(Metrics);
        Outcomes = [.. withMixtures.Where(outcome => !MetricOf(outcome).IsMixture)];
        Fails = [.. rules.FailOn.Select(Judge)];
    }

    /// <summary>
    /// The baseline runs. Like <see cref="Candidate"/> and <see cref="Pairs"/>, this covers only the main rounds.
    /// </summary>
    public IReadOnlyList<Findings> Baseline { get; }

    public IReadOnlyList<Findings> Candidate { get; }

    public Comparability Comparability { get; }

    public ComparisonRules Rules { get; }

    public int Pairs { get; }

    /// <summary>The baseline's display name. Defaults to the store's title if the sides use different stores.</summary>
    public string BaselineLabel { get; }

    public string CandidateLabel { get; }

    public IReadOnlyList<Metric> Metrics { get; }

    /// <summary>The metrics as <c>compare.csv</c> names them.</summary>
    public IEnumerable<Metric> MetricsOfFile =>
        HasKillRounds ? Metrics.SelectMany(RoundMetrics.WithAndWithoutKills) : Metrics;

    public IReadOnlyList<MetricOutcome> Outcomes { get; }

    /// <summary>
    /// The number of pairs needed to decide every inconclusive metric that appears to have changed, or null if there is
    /// no such metric.
    /// </summary>
    public int? PairsNeeded => Outcomes.Where(o => MetricOf(o).Round == RoundKind.Main).Max(o => o.PairsNeeded);

    /// <summary>The outcomes shown first: primary metrics and exact counts.</summary>
    public IReadOnlyList<MetricOutcome> FirstSight =>
        [.. Outcomes.Where(o => o.Metric.IsPrimary || o.Metric.IsCounted)];

    public IReadOnlyList<FailFinding> Fails { get; }

    public IReadOnlyList<MetricOutcome> Compare(IEnumerable<Metric> metrics) =>
        PairedComparison.Compare([.. metrics.Select(Paired)], Rules);

    public IEnumerable<RunPair> Soaks => pairs[RoundKind.Soak];

    /// <summary>The samples that <see cref="SeriesJudge"/> uses to choose the next round.</summary>
    public PairedSamples Samples => new(
        [.. withMixtures.Select(outcome => outcome.Metric)], [.. Fails.Select(f => f.Check).OfType<PairedCheck>()]);

    /// <summary>
    /// Collects a check's samples. A check for an event returns a separate result for each kind of round.
    /// </summary>
    public IEnumerable<CheckFinding> FindingsOf(Metric check, double margin)
    {
        return check.Check!.Scope switch
        {
            CheckScope.EachKind => pairs.Select(kind => In(kind.Key)),
            CheckScope.AllRounds => [new(check, margin, RoundKind.Main, pairs.SelectMany(kind => kind))],
            CheckScope.FollowerKill => [In(HasKillRounds ? RoundKind.Kill : RoundKind.Main)],
            CheckScope.LeaderKill => [In(RoundKind.LeaderKill)],
            _ when Rules.HasBudget || Soaks.Any() =>
                [new(check, margin, RoundKind.Soak, Soaks, pairs[RoundKind.Leak])],

            // If the user supplied the runs, they substitute for soak rounds.
            _ => [new(check, margin, RoundKind.Soak, pairs[RoundKind.Main].Where(pair => !pair.IsSliced))],
        };

        CheckFinding In(RoundKind kind) => new(check, margin, kind, pairs[kind]);
    }

    public Metric MetricOf(MetricOutcome outcome) => Metrics.First(m => m.Key == outcome.Metric.Key);

    public MetricOutcome? Find(string key) => Outcomes.FirstOrDefault(outcome => outcome.Metric.Key == key);

    /// <summary>Returns the variant of a metric that covers only the kills of a primary, or null.</summary>
    public Metric? AtPrimaryKill(Metric metric) =>
        Metrics.FirstOrDefault(each => each.KillsLeader == true && each.Parent?.Key == metric.Key);

    /// <summary>Returns the outcome of a metric that only files show.</summary>
    public MetricOutcome? FindOfFile(Metric metric) =>
        withMixtures.FirstOrDefault(outcome => outcome.Metric.Key == (AtPrimaryKill(metric) ?? metric).Key);

    public IEnumerable<RunPair> MainPairs => pairs[RoundKind.Main];

    public bool HasKillRounds => pairs.Contains(RoundKind.Kill);

    public bool IsSliced => MainPairs.First().IsSliced;

    /// <summary>The stalls of all operations. If they are split by victim, the leader comes first.</summary>
    public IReadOnlyList<MetricOutcome> Stalls =>
        [.. Outcomes.Where(o => (MetricOf(o).Parent ?? MetricOf(o)).Key == RoundMetrics.Stall)];

    /// <summary>The numbers of pairs, in the words that all outputs use.</summary>
    public string PairCount => Units.Count(Pairs, "pair") + " of runs"
        + (HasKillRounds ? $", and {pairs[RoundKind.Kill].Count()} more with kills" : "");

    public IEnumerable<RunPair> PairsOf(Metric metric)
    {
        // A comparison restarts a leader as soon as it has a successor, so its degraded phase is only the election.
        if (metric is { Latency.Phase: PhaseNames.Degraded, Round: RoundKind.Kill } && !Rules.IsGate)
        {
            return pairs[metric.Round].Where(pair => pair.KillsLeader != true);
        }

        return pairs[metric.Round].Where(pair => metric.KillsLeader is null || pair.KillsLeader == metric.KillsLeader);
    }

    /// <summary>
    /// Estimates how many more operations per side the metric needs to reach its target precision. Returns null if it
    /// has reached the target, has no target, or has no interval.
    /// </summary>
    public long? OperationsLacking(MetricOutcome outcome)
    {
        Metric metric = MetricOf(outcome);
        if (metric is not { Precision: double precision, IsOfFaults: false }
            || outcome.PairsLacking(precision) is not int lacking)
        {
            return null;
        }

        double perRun = PairsOf(metric).Average(pair => metric.Latency is { } latency
            ? pair.Baseline.Of(PhaseNames.Measured, latency.Operation)?.Offered ?? 0 : pair.Baseline.Attempted);
        return (long)Math.Ceiling(lacking * perRun / 100) * 100;
    }

    /// <summary>
    /// Suggests how to get more pairs. With a budget, <c>--repeat</c> is unsuitable because it would replace rounds
    /// with whole runs.
    /// </summary>
    public string HowToGet(int? count) => Rules.HasBudget ? "a longer --budget" : $"compare --repeat {count}";

    /// <summary>
    /// The text and style of the page's banner. A completed comparison is neither good nor bad, so its banner is
    /// neutral and has no word, and only the rows are coloured.
    /// </summary>
    public (string Word, Look? Look) Banner =>
        Spoiled([this], Runs)
        ?? (Fails.Any(f => f.State == FailState.Failed) ? ("FAILED", Look.Bad)
            : Fails.Any(f => f.State == FailState.Open)
                || Outcomes.All(o => o.Verdict == MetricVerdict.Inconclusive) ? ("INCONCLUSIVE", Look.Open)
            : ("", null));

    /// <summary>Returns the banner for incomparable or unreliable runs, or null if there are none.</summary>
    public static (string Word, Look? Look)? Spoiled(IEnumerable<ComparisonModel> models, IEnumerable<Findings> runs)
    {
        Look[] looks = [.. runs.Select(r => r.Standing.Look)];
        return models.Any(m => m.Comparability.Refusals.Count > 0) ? ("FORCED", Look.Bad)
            : looks.Contains(Look.Bad) ? ("A RUN IS INVALID", Look.Bad)
            : looks.Any(l => l != Look.Good) ? ("NOT ALL RUNS ARE GOOD", Look.Open)
            : null;
    }

    public IEnumerable<Findings> Runs => Sides.Select(side => side.Run);

    public IReadOnlyList<(string Side, Findings Run)> Sides { get; }

    public string IntervalNote => Pairs switch
    {
        < PairedComparison.MinPairs when HasKillRounds =>
            $"rows without kills have only {Units.Count(Pairs, "pair")}, and a verdict needs "
            + $"{PairedComparison.MinPairs}; use a longer --budget, or leave out --kill.",
        <= 1 => $"one pair: no interval. Run more pairs ({HowToGet(4)}) for a verdict on timings; "
            + "stored bytes are exact and get a verdict if all pairs agree.",
        < PairedComparison.MinPairs =>
            $"{Pairs} pairs: no interval. A verdict on "
            + $"timings needs {PairedComparison.MinPairs} pairs, preferably 4 ({HowToGet(4)}); stored "
            + "bytes are exact and get a verdict if all pairs agree.",
        _ => $"{PairCount}: values and ratios are geometric means. A metric is better or worse if its interval "
            + $"excludes 1 and its ratio is beyond {Units.Percent(Rules.MinimumEffect)}, and equivalent if its interval "
            + "is within that margin. Intervals are at 95 %; an end that must prove a change is widened for the "
            + "number of metrics. "
            + (Rules.IsJudgedOnce ? "Tails are pooled over the rounds."
                : "Verdicts remain valid however often you add pairs and check again."),
    };

    public string NoiseNote => Pairs < 2
        ? "noise floor: unknown, it needs two runs of the same configuration."
        : "noise floor: any two runs of the noisier side differ by less than this ratio in 95 % of cases.";

    /// <summary>Groups runs by kind of round. If there is no main round, all runs are treated as main rounds.</summary>
    private static ILookup<RoundKind, Findings> ByRound(IReadOnlyList<RunData> runs)
    {
        bool hasMain = runs.Any(run => run.Manifest.Round == RoundKind.Main);
        return runs.ToLookup(run => hasMain ? run.Manifest.Round : RoundKind.Main, run => new Findings(run));
    }

    private PairedMetric Paired(Metric metric)
    {
        RunPair[] own = [.. PairsOf(metric)];
        double?[] baseline = [.. own.Select(pair => metric.Value(pair.Baseline))];
        double?[] candidate = [.. own.Select(pair => metric.Value(pair.Candidate))];
        bool isSliced = own.All(pair => pair.IsSliced);
        double? noise = !isSliced && NoiseFloor.Of(baseline) is double b && NoiseFloor.Of(candidate) is double c
            ? Math.Max(b, c) : null;
        bool isInOverview = Rules.IsOverview && OverviewRow.Of(metric, this) is not null;
        return new PairedMetric(metric.Key, metric.Label, metric.Direction, baseline, candidate, noise)
        {
            IsCounted = metric.IsCounted, IsPrimary = Rules.IsOverview ? isInOverview : metric.IsPrimary,
            IsTail = metric.IsTail, IsSliced = isSliced, IsSteady = metric.Precision == Reports.Metrics.SteadyPrecision,
            AlphaWeight = isInOverview ? 1 : metric.AlphaWeight, Round = metric.Round, Precision = metric.Precision,
            FailOn = [.. Rules.FailOn.Where(rule => MetricOf(rule)?.Key == metric.Key)],
            Seeds = [.. own.Select(pair => pair.Baseline.Run.Manifest.Seed)],
            Pooled = Rules.IsJudgedOnce ? Pool(metric, own) : null,
            IsJudgedOnce = Rules.IsJudgedOnce && (metric.IsTail || metric.Round == RoundKind.Kill || isInOverview),
        };
    }

    /// <summary>
    /// Pools a tail percentile across runs. Returns null if the metric is not a tail, there are too few pairs, or a run
    /// has no histogram or too many failures.
    /// </summary>
    private static PooledTail? Pool(Metric metric, RunPair[] own)
    {
        if (metric is not { IsTail: true, Latency: { } latency })
        {
            return null;
        }

        RunPair[] measured = Array.FindAll(own, pair => metric.Value(pair.Baseline) + metric.Value(pair.Candidate) > 0);
        LatencyDistribution[] baseline = Distributions(pair => pair.Baseline);
        LatencyDistribution[] candidate = Distributions(pair => pair.Candidate);
        bool areAllThere = baseline.Length == measured.Length && candidate.Length == measured.Length;
        return areAllThere && measured.Length >= PairedComparison.MinPairs
            ? TailPooling.Of(baseline, candidate, latency.Point.PerMille)
            : null;

        LatencyDistribution[] Distributions(Func<RunPair, Findings> side) =>
        [
            .. measured.Select(side).Where(run => metric.Value(run) is > 0 and < double.PositiveInfinity)
                .Select(run => LatencyDistribution.Of(run.Run.Latencies, run.Of(latency.Phase, latency.Operation)!))
                .OfType<LatencyDistribution>(),
        ];
    }

    /// <inheritdoc cref="Summary.IncompleteResources"/>
    public string? IncompleteResources =>
        Runs.Select(run => run.Run.Summary.IncompleteResources).FirstOrDefault(why => why is not null);

    private FailFinding Judge(FailRule rule)
    {
        Metric? metric = MetricOf(rule) ?? Reports.Metrics.Find(rule.Metric);
        FailFinding finding = metric?.Check is not null
            ? FailFinding.Of(rule, FindingsOf(GateChecks.AsRule(metric), Math.Abs(rule.Change)).Single())
            : FailFinding.Of(rule, withMixtures.FirstOrDefault(o => o.Metric.FailOn.Contains(rule)), PairsNeeded);
        bool isOfProcesses = metric is { IsOfProcesses: true };
        return finding.State == FailState.Kept && isOfProcesses && IncompleteResources is { } why
            ? new FailFinding(rule, FailState.Open, $"{rule} is not decided: {why}")
            : finding;
    }

    private Metric? MetricOf(FailRule rule) => Metrics.FirstOrDefault(metric => metric.Name == rule.Metric)
        ?? Metrics.FirstOrDefault(metric => metric.Names.Contains(rule.Metric));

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
