using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>
/// Pairs the runs of a baseline and a candidate, and derives the samples and verdicts of each metric.
/// </summary>
internal sealed class PairedRuns
{
    private readonly ILookup<string, RunPair> pairs;
    private readonly RoundKind[] kinds;
    private readonly IReadOnlyList<MetricOutcome> withMixtures;

    /// <param name="labels">The names of the sides in a planned series, or null to derive them from the runs.</param>
    /// <param name="planned">The series' kinds of rounds. Null stands for those of a comparison.</param>
    public PairedRuns(
        IReadOnlyList<RunData> baseline, IReadOnlyList<RunData> candidate, ComparisonRules rules,
        (string Baseline, string Candidate)? labels = null, IReadOnlyList<RoundKind>? planned = null)
    {
        ILookup<string, RunAnalysis> left = ByRound(baseline);
        ILookup<string, RunAnalysis> right = ByRound(candidate);
        kinds = [.. RoundKinds.WithAllOthers(planned ?? RoundKinds.OfComparison)];
        pairs = left.SelectMany(runs => runs.Zip(right[runs.Key], (b, c) => (runs.Key, Pair: new RunPair(b, c))))
            .ToLookup(each => each.Key, each => each.Pair);
        Baseline = [.. left[RoundShare.Main]];
        Candidate = [.. right[RoundShare.Main]];
        Comparability = Comparability.Of(
            [.. Baseline.Select(f => f.Run)], [.. Candidate.Select(f => f.Run)], areChosen: labels is not null);
        Rules = rules;
        Pairs = Math.Min(Baseline.Count, Candidate.Count);
        (BaselineLabel, CandidateLabel) = labels ?? Labels(baseline, candidate);
        AllOfBaseline = [.. left.SelectMany(runs => runs)];
        AllOfCandidate = [.. right.SelectMany(runs => runs)];
        Metrics = RoundMetrics.Of(
            from kind in kinds
            where pairs.Contains(kind.Name)
            let runs = new RoundRuns([.. left[kind.Name], .. right[kind.Name]], rules.FailOn, HasKillRounds)
            select (kind, runs, pairs[kind.Name].ToArray()));
        Metrics = [.. Metrics.Where(metric => metric.Key != Evaluation.Metrics.DataMemory || !HasUnequalData)];
        withMixtures = Compare(Metrics);
        Outcomes = [.. withMixtures.Where(outcome => !MetricOf(outcome).IsMixture)];
        Fails = [.. rules.FailOn.Select(Judge)];
    }

    /// <summary>
    /// The baseline runs. Like <see cref="Candidate"/> and <see cref="Pairs"/>, this covers only the main rounds.
    /// </summary>
    public IReadOnlyList<RunAnalysis> Baseline { get; }

    public IReadOnlyList<RunAnalysis> Candidate { get; }

    public Comparability Comparability { get; }

    public ComparisonRules Rules { get; }

    public int Pairs { get; }

    /// <summary>The baseline's display name. Defaults to the store's title if the sides use different stores.</summary>
    public string BaselineLabel { get; }

    public string CandidateLabel { get; }

    public IReadOnlyList<Metric> Metrics { get; }

    public IReadOnlyList<MetricOutcome> Outcomes { get; }

    /// <summary>
    /// The number of pairs needed to decide every inconclusive metric that appears to have changed, or null if there is
    /// no such metric.
    /// </summary>
    public int? PairsNeeded => Outcomes.Where(o => MetricOf(o).Round.IsMain).Max(o => o.PairsNeeded);

    public IReadOnlyList<RuleOutcome> Fails { get; }

    public IReadOnlyList<MetricOutcome> Compare(IEnumerable<Metric> metrics) =>
        PairedComparison.Compare([.. metrics.Select(Paired)], Rules);

    public IEnumerable<RunPair> Soaks => PairsFor(CheckScope.Soak);

    /// <summary>The samples that <see cref="SeriesJudge"/> uses to choose the next round.</summary>
    public PairedSamples Samples => new(
        [.. withMixtures.Select(outcome => outcome.Metric)], [.. Fails.Select(f => f.Check).OfType<PairedCheck>()]);

    /// <summary>
    /// Collects a check's samples. A check for an event returns a separate result for each kind of round.
    /// </summary>
    public IEnumerable<CheckOutcome> FindingsOf(Metric check, double margin)
    {
        string soak = KindFor(CheckScope.Soak).Name;
        IEnumerable<RunPair> leaks =
            kinds.Where(kind => kind.Load.Length == RoundLength.Leak).SelectMany(kind => pairs[kind.Name]);
        return check.Check!.Scope switch
        {
            CheckScope.EachKind => pairs.Select(kind => In(kind.Key)),
            CheckScope.AllRounds => [new(check, margin, RoundShare.Main, pairs.SelectMany(kind => kind))],
            CheckScope.FollowerKill when !HasKillRounds => [In(RoundShare.Main)],
            CheckScope.Soak when Rules.HasBudget || Soaks.Any() => [new(check, margin, soak, Soaks, leaks)],

            // If the user supplied the runs, they substitute for soak rounds.
            CheckScope.Soak => [new(check, margin, soak, MainPairs.Where(pair => !pair.IsSliced))],
            CheckScope scope => [In(KindFor(scope).Name)],
        };

        CheckOutcome In(string kind) => new(check, margin, kind, pairs[kind]);
    }

    public Metric MetricOf(MetricOutcome outcome) => Metrics.First(m => m.Key == outcome.Metric.Key);

    public MetricOutcome? Find(string key) => Outcomes.FirstOrDefault(outcome => outcome.Metric.Key == key);

    /// <summary>Returns the outcome of a metric that only files show.</summary>
    public MetricOutcome? FindOfFile(Metric metric) =>
        withMixtures.FirstOrDefault(outcome => outcome.Metric.Key == metric.Key);

    public IEnumerable<RunPair> MainPairs => pairs[RoundShare.Main];

    public bool HasKillRounds => KillRounds > 0;

    public int KillRounds => PairsFor(CheckScope.FollowerKill).Count();

    /// <summary>True if the faster side inserted more, so that the memory for the data cannot be compared.</summary>
    public bool HasUnequalData => 2 * MainPairs.Count(PerByteMetrics.HoldUnequalData) > Pairs;

    public bool IsSliced => MainPairs.First().IsSliced;

    /// <summary>The stalls of all operations. If they are split by victim, the leader comes first.</summary>
    public IReadOnlyList<MetricOutcome> Stalls => [.. Outcomes.Where(outcome => MetricOf(outcome).IsStall)];

    public IEnumerable<RunPair> PairsOf(Metric metric)
    {
        // A primary that is restarted as soon as it has a successor leaves only the election in the degraded phase.
        bool lacksPrimaryKills = metric is { Latency.Phase: PhaseNames.Degraded, Round.MeasuresFailover: true };
        return pairs[metric.Round.Name].Where(pair => lacksPrimaryKills ? pair.KillsLeader != true
            : metric.KillsLeader is null || pair.KillsLeader == metric.KillsLeader);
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

    /// <summary>The baseline's runs of all kinds of rounds.</summary>
    public IReadOnlyList<RunAnalysis> AllOfBaseline { get; }

    public IReadOnlyList<RunAnalysis> AllOfCandidate { get; }

    public IEnumerable<RunAnalysis> Runs => AllOfBaseline.Concat(AllOfCandidate);

    /// <summary>Returns the kind of round that measures these checks.</summary>
    public RoundKind KindFor(CheckScope checks) => kinds.First(kind => kind.Checks == checks);

    private IEnumerable<RunPair> PairsFor(CheckScope checks) => pairs[KindFor(checks).Name];

    /// <summary>Groups runs by kind of round. If there is no main round, all runs are treated as main rounds.</summary>
    private static ILookup<string, RunAnalysis> ByRound(IReadOnlyList<RunData> runs)
    {
        bool hasMain = runs.Any(run => run.Round.IsMain);
        return runs.ToLookup(run => hasMain ? run.Round.Name : RoundShare.Main, run => new RunAnalysis(run));
    }

    private PairedMetric Paired(Metric metric)
    {
        RunPair[] own = [.. PairsOf(metric)];
        double?[] baseline = ValuesOf(metric, pair => pair.Baseline);
        double?[] candidate = ValuesOf(metric, pair => pair.Candidate);
        bool isSliced = own.All(pair => pair.IsSliced);
        double? noise = !isSliced && NoiseFloor.Of(baseline) is double b && NoiseFloor.Of(candidate) is double c
            ? Math.Max(b, c) : null;
        bool? decides = metric.Round.Decides?.Invoke(metric, Baseline[0]);
        return new PairedMetric(metric.Key, metric.Label, metric.Direction, baseline, candidate, noise)
        {
            IsCounted = metric.IsCounted, IsPrimary = decides ?? metric.IsPrimary, Precision = metric.Precision,
            IsTail = metric.IsTail, IsSliced = isSliced,
            IsSteady = metric.Precision == Evaluation.Metrics.SteadyPrecision,
            AlphaWeight = decides == true ? 1 : metric.AlphaWeight, Round = metric.Round.Name,
            FailOn = [.. Rules.FailOn.Where(rule => MetricOf(rule)?.Key == metric.Key)],
            Seeds = [.. own.Select(pair => pair.Baseline.Run.Manifest.Seed)],
            Pooled = Rules.IsJudgedOnce ? Pool(metric, own) : null,
            IsJudgedOnce = Rules.IsJudgedOnce && (metric.IsTail || metric.Round.HasKills || decides == true),
        };
    }

    /// <summary>
    /// Returns one side's value in each pair. To a store without a primary all kills are one event, so its values are
    /// scaled to the mean of them all, and to their spread if that is wider.
    /// </summary>
    private double?[] ValuesOf(Metric metric, Func<RunPair, RunAnalysis> side)
    {
        double?[] own = [.. PairsOf(metric).Select(side).Select(metric.Value)];
        RunAnalysis[] all = [.. pairs[metric.Round.Name].Select(side)];
        if (metric is not { KillsLeader: not null, StallNanos: not null } || !Rules.IsJudgedOnce
            || all.Any(run => run.Run.Manifest.SystemFacts.HasLeader))
        {
            return own;
        }

        (double Mean, double Spread) ofOwn = Logs(own);
        (double Mean, double Spread) ofAll = Logs(all.Select(metric.Value));

        // Equal values have only rounding errors to stretch.
        double stretch = ofOwn.Spread > 1e-9 ? Math.Max(1, ofAll.Spread / ofOwn.Spread) : 1;
        return Array.ConvertAll(own, value =>
            value > 0 ? Math.Exp(ofAll.Mean + (stretch * (Math.Log(value.Value) - ofOwn.Mean))) : value);

        static (double Mean, double Spread) Logs(IEnumerable<double?> values)
        {
            double[] logs = [.. values.Where(value => value > 0).Select(value => Math.Log(value!.Value))];
            double mean = logs.Sum() / logs.Length;
            return (mean, Math.Sqrt(logs.Sum(log => (log - mean) * (log - mean)) / (logs.Length - 1)));
        }
    }

    /// <summary>
    /// Pools a tail percentile across runs. Returns null if the metric is not a tail, there are too few pairs, or a run
    /// has no histogram.
    /// </summary>
    private static PooledTail? Pool(Metric metric, RunPair[] own)
    {
        OperationLatency? latency = metric switch
        {
            { IsTail: true } => metric.Latency,
            { State: { } state, Parent: { IsTail: true, Latency: { } whole } } => whole with { Phase = state.Phase },
            _ => null,
        };
        if (latency is null)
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

        LatencyDistribution[] Distributions(Func<RunPair, RunAnalysis> side) =>
        [
            .. measured.Select(side).Where(run => metric.Value(run) > 0)
                .Select(run => LatencyDistribution.Of(run.Run.Latencies, run.Of(latency.Phase, latency.Operation)!))
                .OfType<LatencyDistribution>(),
        ];
    }

    /// <inheritdoc cref="Summary.IncompleteResources"/>
    public string? IncompleteResources =>
        Runs.Select(run => run.Run.Summary.IncompleteResources).FirstOrDefault(why => why is not null);

    private RuleOutcome Judge(FailRule rule)
    {
        Metric? metric = MetricOf(rule) ?? Evaluation.Metrics.Find(rule.Metric);
        RuleOutcome finding = metric?.Check is not null
            ? RuleOutcome.Of(rule, FindingsOf(GateChecks.AsRule(metric), Math.Abs(rule.Change)).Single())
            : RuleOutcome.Of(rule, withMixtures.FirstOrDefault(o => o.Metric.FailOn.Contains(rule)), PairsNeeded);
        bool isOfProcesses = metric is { IsOfProcesses: true };
        return finding.State == FailState.Kept && isOfProcesses && IncompleteResources is { } why
            ? new RuleOutcome(rule, FailState.Open, $"{rule} is not decided: {why}")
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
