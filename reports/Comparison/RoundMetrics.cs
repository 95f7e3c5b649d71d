using Testbed.Faults;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>A baseline run and its matching candidate run.</summary>
internal sealed record RunPair(Findings Baseline, Findings Candidate)
{
    /// <summary>
    /// Whether a kill hit the leader. Null if neither side has a known leader, nothing was killed, or the sides differ.
    /// </summary>
    public bool? KillsLeader { get; } =
        new[] { LeaderKills.AreIn(Baseline.Run), LeaderKills.AreIn(Candidate.Run) }.OfType<bool>().Distinct().ToList()
            is [var same] ? same : null;

    public bool IsSliced => Baseline.Run.Summary.Slices is not null && Candidate.Run.Summary.Slices is not null;

    /// <summary>Returns true if the fault with this id killed the leader of either side.</summary>
    public bool IsLeaderKill(int id) =>
        LeaderKills.Of(Baseline.Run).Concat(LeaderKills.Of(Candidate.Run)).Any(kill => kill.Id == id);
}

/// <summary>Defines the additional metrics measured in kill rounds and saturation rounds.</summary>
internal static class RoundMetrics
{
    public const string CatchUp = "catch_up_us";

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

    /// <summary>Appends the saturation and kill metrics to the metrics of the main rounds.</summary>
    public static IReadOnlyList<Metric> Extend(
        IReadOnlyList<Metric> main, ILookup<RoundKind, RunPair> pairs, ComparisonRules rules)
    {
        List<Metric> all =
        [
            .. main,
            .. AtSaturation(pairs, RoundKind.Saturation, "saturated", "saturated"),

            // These rounds use many threads and are noisy, so do not require a narrow confidence interval.
            .. AtSaturation(pairs, RoundKind.Connections, MetricOptions.Connections, "many connections")
                .Select(metric => metric with { Precision = null }),
            .. WithKills(pairs[RoundKind.Kill]),
        ];

        RoundKind ofKills = pairs.Contains(RoundKind.Kill) ? RoundKind.Kill : RoundKind.Main;
        all.AddRange(
            from metric in OfFaults
            where RunsOf(pairs[ofKills]).Any(run => metric.Value(run) is not null)
            select metric with { Round = ofKills, AlphaWeight = ofKills == RoundKind.Kill ? KillAlphaWeight : 1 });

        // With --duration or thresholds, a gate's kills are in its main rounds.
        if (rules.IsGate && pairs[RoundKind.Main].Any(pair => pair.Baseline.Faults.Count > 0))
        {
            all.AddRange(
                from metric in main
                where metric.IsPrimary && metric.Latency?.Point == LatencyPoint.P50 && !pairs.Contains(RoundKind.Kill)
                select Degraded(metric) with { Precision = null });
        }

        all = [.. all.SelectMany(metric => ByVictim(metric, pairs[metric.Round]))];
        if (!rules.IsGate)
        {
            FavourFailover(all);
        }

        return all;
    }

    /// <summary>
    /// Gives the stall that the kill rounds are made for half of the secondary metrics' alpha, and a target precision.
    /// </summary>
    private static void FavourFailover(List<Metric> all)
    {
        int place = all.FindIndex(metric =>
            metric is { Round: RoundKind.Kill, IsMixture: false } && (metric.Parent ?? metric).Key == Stall);
        if (place >= 0)
        {
            double others = all.Where((m, i) => i != place && !m.IsPrimary && !m.IsCounted).Sum(m => m.AlphaWeight);
            all[place] = all[place] with { AlphaWeight = others, Precision = Metrics.TailPrecision };
        }
    }

    /// <summary>
    /// Returns the variants of a metric for the CSV file. Scripts expect unprefixed keys to describe runs with the
    /// kills they requested, so kill rounds keep the plain key and main rounds get a prefix.
    /// </summary>
    public static IEnumerable<Metric> WithAndWithoutKills(Metric metric)
    {
        if (metric.Round != RoundKind.Main)
        {
            return [metric];
        }

        return [metric with { Round = RoundKind.Kill }, Variant(metric, "healthy", "healthy")];
    }

    private static Findings[] RunsOf(IEnumerable<RunPair> pairs) =>
        [.. pairs.SelectMany(pair => new[] { pair.Baseline, pair.Candidate })];

    private static IEnumerable<Metric> AtSaturation(
        ILookup<RoundKind, RunPair> pairs, RoundKind kind, string prefix, string label) =>
        from metric in Metrics.For(RunsOf(pairs[kind]))
        where metric.Key is Metrics.NodeCpu or Metrics.Goodput
        let brief = metric.Key == Metrics.NodeCpu ? metric with { Label = "node CPU" } : metric
        select Variant(brief, prefix, label) with { Round = kind, AlphaWeight = metric.AlphaWeight / 2 };

    private static IEnumerable<Metric> WithKills(IEnumerable<RunPair> pairs)
    {
        Findings[] runs = RunsOf(pairs);
        IReadOnlyList<Metric> all = Metrics.For(runs);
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
        return metrics.Select(metric => metric with { Round = RoundKind.Kill, Precision = null, AlphaWeight = 0.5 });
    }

    private static Metric Degraded(Metric metric)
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
        bool isSplit = victims.Length > 1 || (metric.Round == RoundKind.Kill && victims is [not null]);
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
        if (metric is not { Round: RoundKind.Kill, StallNanos: { } stall }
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
    private static double? StallMicros(Findings run)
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
    private static double? CatchUpMicros(Findings findings)
    {
        KillWave[] waves = [.. KillWave.Of(findings.Run)];
        bool isKnown = !findings.Run.Manifest.SystemFacts.HidesCatchUp && waves.SelectMany(wave => wave.Kills)
            .All(kill => kill.Kind == FaultKinds.Kill.Name && Nanos(kill) > 0);
        return isKnown ? GeometricMean.Of(waves.Select(wave => wave.Kills.Max(Nanos)!.Value / 1e3)) : null;

        // The time includes the node's start, because some stores catch up before they report that they are ready.
        long? Nanos(FaultMetrics kill) =>
            kill.CaughtUpNs - findings.Run.Faults.FirstOrDefault(row => row.Id == kill.Id)?.HealRequestedNs;
    }

    private static Metric Variant(Metric metric, string prefix, string label) => metric with
    {
        Key = $"{prefix}_{metric.Key}", Name = $"{prefix}-{metric.Name}", Label = $"{metric.Label}, {label}",
        Parent = metric, Limit = null,
    };
}
