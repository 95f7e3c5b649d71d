using Testbed.Faults;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>A baseline run and its matching candidate run.</summary>
internal sealed record RunPair(RunAnalysis Baseline, RunAnalysis Candidate)
{
    /// <summary>
    /// Whether a kill hit the leader. Null if neither side has a known leader, nothing was killed, or the sides differ.
    /// </summary>
    public bool? KillsLeader { get; } =
        new[] { LeaderKills.AreIn(Baseline.Run), LeaderKills.AreIn(Candidate.Run) }.OfType<bool>().Distinct().ToList()
            is [var same] ? same : null;

    public bool IsSliced => Baseline.Run.Summary.Slices is not null && Candidate.Run.Summary.Slices is not null;
}

/// <summary>The runs of one kind of round, of both sides.</summary>
/// <param name="Rules">The <c>--fail-on</c> rules, whose metrics are measured in any case.</param>
/// <param name="HasKillRounds">True if the series has separate rounds for its kills.</param>
internal sealed record RoundRuns(IReadOnlyList<RunAnalysis> Runs, IReadOnlyList<FailRule> Rules, bool HasKillRounds);

/// <summary>Defines the metrics that each kind of round measures.</summary>
internal static class RoundMetrics
{
    public const string CatchUp = "catch_up_us";

    public const string BestGoodput = "best_goodput_per_s";

    public const string BestGoodputDown = "nodes_down_best_goodput_per_s";

    public const string CatchUpCrossSite = "catch_up_cross_site_bytes";

    /// <summary>The longer of the read and the write stall. A rare kind of operation alone misses part of it.</summary>
    public const string Stall = "stall_us";

    /// <summary>
    /// The share of alpha of the stall and the catch-up, relative to other secondary metrics. Kill rounds are made to
    /// measure them, and are few.
    /// </summary>
    private const double KillAlphaWeight = 3;

    private static readonly Metric[] OfFaults =
    [
        new(Stall, "stall", Direction.LowerIsBetter, StallMicros, Units.Micros)
        {
            IsOfFaults = true, StallNanos = fault => fault.StallNs,
        },
        new(CatchUp, "time to catch up", Direction.LowerIsBetter, CatchUpMicros, Units.Micros),
        new(CatchUpCrossSite, "bytes between sites per catch-up", Direction.LowerIsBetter,
            run => run.Run.Summary.Network?.CatchUps.Average(each => (double?)each.CrossSiteBytes), Units.Bytes),
    ];

    public static IEnumerable<Metric> OfMain(RoundRuns round) =>
        Metrics.For(round.Runs, round.Rules).Concat(round.HasKillRounds ? [] : OfFaultsIn(round));

    /// <param name="goodput">The label of the goodput, or null for the usual one.</param>
    public static IEnumerable<Metric> AtPeak(RoundRuns round, string prefix, string label, string? goodput = null) =>
        from metric in Metrics.For(round.Runs)
        where metric.Key is Metrics.NodeCpu or Metrics.Goodput
        let own = metric.Key == Metrics.NodeCpu ? $"node CPU, {label}" : goodput ?? $"goodput, {label}"
        select Variant(metric, prefix, label) with { Label = own, AlphaWeight = metric.AlphaWeight / 2 };

    /// <summary>Names the peak so that the machine's limit does not pass for the store's.</summary>
    public static string PeakLabel(RoundRuns round) =>
        round.Runs.Any(CpuSharing.SetsGoodput) ? "peak throughput on shared CPUs" : "peak throughput";

    public static IEnumerable<Metric> OfCurve(RoundRuns round)
    {
        Metric[] metrics = [Best(BestGoodput, "", isDown: false), Best(BestGoodputDown, ", nodes down", isDown: true)];
        return metrics.Where(metric => round.Runs.Any(run => metric.Value(run) is not null));

        static Metric Best(string key, string state, bool isDown) => new(
            key, "best goodput at rising rates" + state, Direction.HigherIsBetter,
            run => CurveStage.Of(run.Run).Where(stage => stage.NodesDown > 0 == isDown)
                .Max(stage => (double?)stage.Row.GoodputPerSecond),
            Units.Rate) { AlphaWeight = 0.5 };
    }

    public static IEnumerable<Metric> WithKills(RoundRuns round)
    {
        IReadOnlyList<Metric> all = Metrics.For(round.Runs);
        IEnumerable<Metric> metrics =
        [
            .. all.Where(metric => metric.Key is Metrics.Goodput or Metrics.NotOk)
                .Select(metric => Variant(metric, "kills", "with kills")),
            .. all.Where(metric => metric is { IsPrimary: true, Latency: not null }).Select(Degraded),

            // Latency measured while nodes are down includes both the stall at the kill and the degraded state after
            // it.
            .. all.Where(metric => metric.IsOfFaults)
                .Select(metric => metric with { IsMixture = metric.Latency is not null }),
        ];

        // Kill rounds are few, so their metrics have no target precision.
        return metrics.Select(metric => metric with { Precision = null, AlphaWeight = 0.5 })
            .Concat(OfFaultsIn(round).Select(metric => metric with { AlphaWeight = KillAlphaWeight }));
    }

    /// <summary>
    /// Returns true for the figures by which people choose a store. They are selected by the kind of metric, and never
    /// by its result.
    /// </summary>
    public static bool ChoosesStore(Metric metric, RunAnalysis run) => metric switch
    {
        { Round.Load.IsAtPeak: true, Parent.Key: Metrics.Goodput } => true,
        { State: { } state, Parent.Key: var key } =>
            (key == Metrics.Goodput && state == OutageState.Rebuilding)
            || (key == Metrics.StoredTotal && state == OutageState.NodesDown),
        { Key: Metrics.Goodput } => !run.Run.Manifest.Load.IsPaced,
        { Key: Metrics.TotalCpu or Metrics.StoredTotal or Metrics.DataMemory or Metrics.Memory } => true,
        { Key: Metrics.BusiestNodeCpu } => run.Run.Manifest.Nodes > 1,
        { Key: CatchUp } => true,
        { IsStall: true } => metric is not { Parent: null, IsMixture: true },
        _ => metric is { IsPrimary: true, IsDegraded: false, Latency: not null },
    };

    /// <summary>Returns the metrics of all kinds of rounds, with those of the kills last.</summary>
    public static IReadOnlyList<Metric> Of(IEnumerable<(RoundKind Kind, RoundRuns Runs, RunPair[] Pairs)> rounds)
    {
        List<Metric> all =
        [
            .. from round in rounds.OrderBy(each => each.Kind.HasKills)
               from metric in round.Kind.Metrics(round.Runs)
               from split in ByVictim(metric with { Round = round.Kind }, round.Pairs)
               select split,
        ];
        FavourFailover(all);
        return all;
    }

    /// <summary>
    /// Gives the stall that the kill rounds are made for half of the secondary metrics' alpha, and a target precision.
    /// </summary>
    private static void FavourFailover(List<Metric> all)
    {
        int place =
            all.FindIndex(metric => metric is { Round.MeasuresFailover: true, IsMixture: false, IsStall: true });
        if (place >= 0)
        {
            double others = all.Where((m, i) => i != place && !m.IsPrimary && !m.IsCounted).Sum(m => m.AlphaWeight);
            all[place] = all[place] with { AlphaWeight = others, Precision = Metrics.TailPrecision };
        }
    }

    private static RunAnalysis[] RunsOf(IEnumerable<RunPair> pairs) =>
        [.. pairs.SelectMany(pair => new[] { pair.Baseline, pair.Candidate })];

    private static IEnumerable<Metric> OfFaultsIn(RoundRuns round) =>
        OfFaults.Where(metric => round.Runs.Any(run => metric.Value(run) is not null));

    /// <summary>Limits a latency to the time in which the cluster has adapted to the loss of nodes.</summary>
    public static Metric Degraded(Metric metric)
    {
        (string operation, LatencyPoint point) = metric.Latency!;
        return Variant(metric, PhaseNames.Degraded, PhaseNames.Degraded) with
        {
            Value = run => run.Of(PhaseNames.Degraded, operation) is { } metrics ? point.Of(metrics) : null,
            Latency = metric.Latency with { Phase = PhaseNames.Degraded },
            IsPrimary = point == LatencyPoint.P50,
        };
    }

    /// <summary>
    /// Splits a fault metric by whether the leader was killed. An election takes a thousand times as long as an
    /// operation, so a mean over both cases is meaningless.
    /// </summary>
    private static IEnumerable<Metric> ByVictim(Metric metric, IEnumerable<RunPair> pairs)
    {
        bool?[] victims = [.. pairs.Select(pair => pair.KillsLeader).Distinct()];
        bool isSplit = victims.Length > 1 || (metric.Round.HasKills && victims is [not null]);
        if (!metric.IsOfFaults || metric.IsMixture || !isSplit)
        {
            return [metric];
        }

        Metric split = AtKills(metric, pairs);
        string[] led =
        [
            .. RunsOf(pairs.Take(1)).Select(run => run.Run.Manifest.SystemFacts)
                .Where(store => store.HasLeader).Select(store => store.Title),
        ];
        string owner = led is [string only] ? only + "'s " : "";
        Metric[] byRole =
        [
            Variant(split, "leader", owner + "primary killed") with { KillsLeader = true },
            Variant(split, "follower", owner + "replica killed") with { KillsLeader = false },
        ];
        return [metric with { IsMixture = true }, .. byRole.Where(each => victims.Contains(each.KillsLeader))];
    }

    /// <summary>
    /// Restricts a stall metric to kills, because a run's longest stall may instead be caused by a restart or by the
    /// machine.
    /// </summary>
    private static Metric AtKills(Metric metric, IEnumerable<RunPair> pairs)
    {
        if (metric is not { Round.HasKills: true, StallNanos: { } stall }
            || !RunsOf(pairs).Any(run => MeanStallMicros(run.Run, stall) > 0))
        {
            return metric;
        }

        return metric with
        {
            Label = metric.Label.Replace("longest ", "", StringComparison.Ordinal),
            Value = run => MeanStallMicros(run.Run, stall),
        };
    }

    /// <summary>Returns the stall at a run's kills, or the longest stall if it has other faults.</summary>
    private static double? StallMicros(RunAnalysis run)
    {
        bool areKills = run.Faults.Count > 0 && run.Faults.All(fault => fault.Kind == FaultKinds.Kill.Name);
        double? atKills = areKills ? MeanStallMicros(run.Run, kill => kill.StallNs) : null;
        return atKills ?? new SoakRun(run).FaultStallMicros;
    }

    /// <summary>Computes the geometric mean of the longest stall in each wave of kills.</summary>
    private static double? MeanStallMicros(RunData run, Func<FaultMetrics, long?> stall) => GeometricMean.Of(
        from wave in KillWave.Of(run)
        where wave.Kills.All(kill => stall(kill) > 0)
        select wave.Kills.Max(stall)!.Value / 1e3);

    /// <summary>
    /// Computes the geometric mean of the longest catch-up in each wave of kills. Returns null if a node was not seen
    /// to catch up, because leaving it out would flatter the store.
    /// </summary>
    private static double? CatchUpMicros(RunAnalysis analysis)
    {
        KillWave[] waves = [.. KillWave.Of(analysis.Run)];
        bool isKnown = !analysis.Run.Manifest.SystemFacts.HidesCatchUp && waves.SelectMany(wave => wave.Kills)
            .All(kill => kill.Kind == FaultKinds.Kill.Name && Nanos(kill) > 0);
        return isKnown ? GeometricMean.Of(waves.Select(wave => wave.Kills.Max(Nanos)!.Value / 1e3)) : null;

        // The time includes the node's start, because some stores catch up before they report that they are ready.
        long? Nanos(FaultMetrics kill) =>
            kill.CaughtUpNs - analysis.Run.Faults.FirstOrDefault(row => row.Id == kill.Id)?.HealRequestedNs;
    }

    /// <summary>Derives the metric of another kind of round.</summary>
    public static Metric Variant(Metric metric, string prefix, string label) => metric with
    {
        Key = $"{prefix}_{metric.Key}", Name = $"{prefix}-{metric.Name}", Label = $"{metric.Label}, {label}",
        Parent = metric, Limit = null,
    };
}
