using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>
/// Defines the gate's checks for resource use, recovery, stalls, incorrect responses and soak performance.
/// </summary>
public static class GateChecks
{
    /// <summary>The name under which result files hold the time to catch up at the end of a soak round.</summary>
    public const string Recovery = "recovery";

    /// <summary>The name that help and messages use for <see cref="Recovery"/>.</summary>
    public const string SoakCatchUp = "soak-catch-up";

    public const string Failed = "failed";
    public const string Stall = "stall";
    public const string LeaderStall = "leader-stall";

    internal const string Speed = "speed in real time";

    private const string LostShare = "lost-share";
    private const string Returned = "speed after a node's return";

    /// <summary>
    /// The number of pairs needed to confirm a regression in memory, disk space or handles, which vary little between
    /// runs.
    /// </summary>
    private const int Amount = 3;

    /// <summary>
    /// The number of pairs needed to confirm a regression in a metric that one stall or compaction can distort.
    /// </summary>
    private const int Timing = 4;

    /// <summary>
    /// The number of pairs needed to confirm a regression in a duration that depends on random elections and retries.
    /// </summary>
    private const int Erratic = 5;

    /// <summary>The medians of equal builds differ by up to a third if they run one after the other.</summary>
    private const double MedianMargin = 0.35;

    private const double MiB = 1 << 20;

    /// <summary>
    /// Allows for the few segments that an allocator or garbage collector acquires and releases unpredictably.
    /// </summary>
    private const double MemoryFloorPerNode = 4 * MiB;

    internal static IReadOnlyList<Metric> All { get; } =
    [
        Event("wrong-answers", "wrong answers", run => run.Causes.Any(cause => cause.Kind == CauseKind.AllowedAnomaly)),
        Event("lost-writes", "lost writes", run => RunAnalysis.LostWritesOf(run) is long lost ? lost > 0 : null),
        Check(LostShare, "share of writes lost", "lost writes", Units.Percent,
            run => PhaseValues.Lost(run.Run.Summary).Value,
            new(Margin: 1, Erratic, (_, _) => 0.01) { Scope = CheckScope.EachKind }) with { Follows = ["lost-writes"] },
        Memory("memory", "memory after loading", run => run.Footprint?.LoadedRssBytes,
            new(Margin: 0.2, Amount, LoadedFloor)),

        // Much of the baseline's growth may be a heap that warms up, so a margin on it would hide a leak. But such a
        // heap also varies, so a difference that is small beside it only prevents a pass.
        Memory("memory-growth", "memory growth under load", AtFixedRate(run => run.MemoryGrowth),
            new(Margin: 0, Amount, GrowthFloor)
                { MarginToFail = 0.25, BoundsLeak = true, Credit = Saved, Writes = run => run.WritesUntilLate }),
        Memory("memory-peak", "peak memory", AtFixedRate(run => Max(run.Memory)),
            new(Margin: 0.5, Timing, PerNode(4 * MemoryFloorPerNode))),
        Check("disk-written", "bytes written to disk", "disk use", Units.Bytes, AtFixedRate(run => Max(run.DiskWritten)),
            new(Margin: 0.25, Amount, WrittenFloor, run => run.DiskWritten)
                { Writes = run => run.Run.Summary.Check.AcknowledgedWrites }),
        Check("disk-kept", "bytes kept on disk", "disk use", Units.Bytes,
            AtFixedRate(run => run.DiskKept.Average(size => (double?)size.Value)),
            new(Margin: 0.25, Amount, PerNode(MiB), run => run.DiskKept)),
        Check("descriptors", "open file descriptors", "descriptors", Count, run => run.LateHandles(at => at.Descriptors),
            new(Margin: 0.5, Amount, PerNode(16), run => run.Descriptors)
                { Scope = CheckScope.EachKind, IsLeak = true }),
        Check("threads", "threads", "threads", Count, run => run.LateHandles(at => at.Threads),
            new(Margin: 0.5, Amount, PerNode(8), run => run.Threads)
                { Scope = CheckScope.EachKind, IsLeak = true }),
        Check(Failed, "failed operations", "failures", Units.Percent, run => run.FailedShare,
            new(Margin: 0.5, Timing, (baseline, _) => Math.Max(2e-4, 5.0 / baseline.Offered), run => run.FailedShares)),
        Check("start", "time to start", "startup", Units.Micros, run => run.Footprint?.StartNs / 1e3,
            new(Margin: 0.25, Erratic + 1, Millis(250)) { Scope = CheckScope.AllRounds }),
        Check(Recovery, "time to catch up after the soak", "time to catch up", Units.Micros,
            AtFixedRate(run => run.RecoveryMicros), new(Margin: 0.5, Timing, Millis(250))) with { Alias = SoakCatchUp },
        StallAtKill("follower-stall", "a replica", "the stall at a replica's kill or return",
            new(Margin: 0.5, Erratic, Millis(50)) { Scope = CheckScope.FollowerKill }),
        Degraded("degraded-failed", "failed operations after a kill", "failures", Units.Percent, run => run.NotOkShare,
            new(Margin: 1, Erratic, (baseline, _) => Math.Max(0.005, 10.0 / baseline.Attempted))),
        Degraded("degraded-p99", "p99 with a node down", "degraded p99", Units.Micros,
            run => run.Latency(LatencyPoint.P99, PhaseNames.Degraded), new(Margin: 1, Erratic, Millis(10))),
        OfPeriod("degraded-cpu", "node CPU per operation with a node down", "degraded CPU time", Units.Micros,
            DegradedCpuMicros, new(Margin: 0.5, Erratic, Millis(0.01)))
            with { Follows = [MetricOptions.Degraded] },
        Check("catch-up", "time to catch up under load", "time to catch up", Units.Micros, AtFixedRate(run => run.RecoveryMicros),
            new(Margin: 1, Erratic, Millis(250)) { Scope = CheckScope.FollowerKill }) with { Follows = [Recovery] },
        OfPeriod("recovered-p50", "p50 after a node's return", Returned, Units.Micros, run => run.AfterRecovery?.MedianMicros,
            new(MedianMargin, Erratic, Millis(0.1))) with { Follows = ["read-p50", "write-p50"] },
        OfPeriod("recovered-cpu", "node CPU per operation after a node's return", Returned, Units.Micros,
            run => run.AfterRecovery?.CpuMicros, new(Margin: 0.5, Erratic, Millis(0.01)))
            with { IsOfProcesses = true, Follows = ["node-cpu"] },
        OfPeriod("kill-memory", "memory growth after a kill", "memory after a kill", Units.Bytes, AtFixedRate(GrowthAfterKill),
            new(Margin: 0.5, Erratic, KillGrowthFloor) { LabelIn = GrowthLabel })
            with { IsOfProcesses = true, Follows = ["memory-growth"] },
        StallAtKill(LeaderStall, "the primary", "failover",
            new(Margin: 0.5, Erratic, Millis(100)) { Scope = CheckScope.LeaderKill }),
        Check("failover-p50", "p50 under a new primary", "failover", Units.Micros,
            run => run.Latency(LatencyPoint.P50, PhaseNames.Degraded),
            new(Margin: 1, Erratic, Millis(0.2)) { Scope = CheckScope.LeaderKill })
            with { Follows = [MetricOptions.Degraded] },
        Check(Stall, "longest stall", Speed, Units.Micros, run => Max(run.StallMicros),
            new(Margin: 0.5, Timing, Millis(50), run => run.StallMicros)),
        Check("soak-p99", "p99 in real time", Speed, Units.Micros, run => run.Latency(LatencyPoint.P99),
            new(Margin: 1, Timing, Millis(5), run => run.P99Micros)),
        Check("soak-read-p50", "late read p50", Speed, Units.Micros, run => run.LateMedian(run.ReadP50Micros),
            new(MedianMargin, Timing, Millis(0.1), run => run.ReadP50Micros)) with { Follows = ["read-p50"] },
        Check("soak-write-p50", "late write p50", Speed, Units.Micros, run => run.LateMedian(run.WriteP50Micros),
            new(MedianMargin, Timing, Millis(0.1), run => run.WriteP50Micros)) with { Follows = ["write-p50"] },
        Check("soak-cpu", "late node CPU per operation", Speed, Units.Micros, AtFixedRate(run => run.LateCpuMicros),
            new(Margin: 0.25, Timing, Millis(0.01), run => run.CpuMicros))
            with { IsOfProcesses = true, Follows = ["node-cpu"] },
        Check("soak-goodput", "top goodput in real time", Speed, Units.Rate,
            run => run.HasFixedRate ? run.Footprint?.PreconditionPerSecond : run.Goodput,
            new(Margin: 0.35, Timing, (_, _) => 10)) with { Direction = Direction.HigherIsBetter, Follows = ["goodput"] },
    ];

    public static IReadOnlyList<string> Names { get; } = [.. All.Select(check => check.Name)];

    /// <summary>The checks that <c>--fail-on</c> accepts. The others are available only in a gate.</summary>
    public static IReadOnlyList<string> OfRules { get; } =
    [
        .. from each in All
           where each.Check is { IsEvent: false, Scope: not (CheckScope.FollowerKill or CheckScope.LeaderKill) }
           where each.Name != LostShare
           select each.Name,
    ];

    /// <summary>
    /// Adapts a check to <c>--fail-on</c>, where a rule has a single outcome and three pairs must suffice to break it.
    /// The user chose its limit, so it holds however close the values come.
    /// </summary>
    internal static Metric AsRule(Metric check)
    {
        CheckScope scope = check.Check!.Scope == CheckScope.EachKind ? CheckScope.Soak : check.Check.Scope;
        return check with
        {
            Check = check.Check with { Repeats = Amount, Scope = scope, RepeatsNearLimit = false, BoundsLeak = false },
        };
    }

    private static Metric Check(
        string name, string label, string topic, Func<double?, string> format, Func<SoakRun, double?> value,
        CheckSpec spec) =>
        new(name, label, Direction.LowerIsBetter, f => value(new SoakRun(f)), format) { Topic = topic, Check = spec };

    private static Metric Memory(string name, string label, Func<SoakRun, double?> value, CheckSpec spec) =>
        Check(name, label, "memory", Units.Bytes, value, spec with { Curve = run => run.Memory })
            with { IsOfProcesses = true };

    private static Metric Degraded(
        string name, string label, string topic, Func<double?, string> format, Func<SoakRun, double?> value,
        CheckSpec spec) =>
        Check(name, label, topic, format, run => run.Run.Faults.Count > 0 ? value(run) : null,
            spec with { Scope = CheckScope.FollowerKill }) with { Follows = [MetricOptions.Degraded] };

    /// <summary>
    /// Declares a check of a <see cref="RunPeriod"/>. A pair gives no sample if the period was too short on either
    /// side. A late catch-up, which shortens it, has its own check.
    /// </summary>
    private static Metric OfPeriod(
        string name, string label, string topic, Func<double?, string> format, Func<SoakRun, double?> value,
        CheckSpec spec)
    {
        return Check(name, label, topic, format, value, spec with { Scope = CheckScope.FollowerKill, Floor = Floor });

        double? Floor(SoakRun baseline, SoakRun candidate) =>
            value(candidate) is null ? null : spec.Floor(baseline, candidate);
    }

    private static Metric StallAtKill(string name, string victim, string topic, CheckSpec spec) => Check(
        name, $"stall when {victim} dies or returns", topic, Units.Micros, run => run.FaultStallMicros,
        spec with { LabelIn = run => $"stall when {victim} {(run.StallsAtReturn ? "returns" : "dies")}" });

    private static Metric Event(string name, string label, Func<Summary, bool?> occurred) => Check(
        name, label, label, Units.Percent, run => occurred(run.Run.Summary) switch { true => 1, false => 0, _ => null },
        new(Margin: 0, EventCount.Repeats, (_, _) => 0) { Scope = CheckScope.EachKind, IsEvent = true });

    private static string Count(double? value) => value is double count ? Units.Count((long)count) : Units.None;

    /// <summary>
    /// Returns the absolute tolerance for bytes written to disk. Returns null if data files exist but neither run
    /// recorded a write, because Linux does not count writes to an in-memory file system.
    /// </summary>
    private static double? WrittenFloor(SoakRun baseline, SoakRun candidate)
    {
        bool hasWrites = Max(baseline.DiskWritten.Concat(candidate.DiskWritten)) > 0;
        bool hasFiles = Max(baseline.DiskKept.Concat(candidate.DiskKept)) > 0;
        return hasFiles && !hasWrites ? null : MiB * baseline.Run.Manifest.Nodes;
    }

    /// <summary>
    /// Computes the floor for memory after loading. The candidate may allocate up front what the baseline allocates
    /// later, such as replica buffers.
    /// </summary>
    private static double? LoadedFloor(SoakRun baseline, SoakRun candidate)
    {
        double takenLater = baseline.MemoryGrowth - candidate.MemoryGrowth ?? 0;
        return (MemoryFloorPerNode * baseline.Run.Manifest.Nodes) + Math.Max(0, takenLater);
    }

    /// <summary>
    /// Computes the floor for memory growth. It scales with the memory after loading, but not with later growth. A
    /// candidate that starts smaller may also grow by the amount it saved.
    /// </summary>
    private static double? GrowthFloor(SoakRun baseline, SoakRun candidate)
    {
        double ofHeap = baseline.Footprint?.LoadedRssBytes / 10.0 ?? 0;
        return Math.Max(ofHeap, MemoryFloorPerNode * baseline.Run.Manifest.Nodes) + Saved(baseline, candidate);
    }

    private static double Saved(SoakRun baseline, SoakRun candidate) =>
        Math.Max(0, baseline.Footprint?.LoadedRssBytes - candidate.Footprint?.LoadedRssBytes ?? 0);

    /// <summary>Uses the whole run if the node was down too briefly to be sampled twice.</summary>
    private static double? DegradedCpuMicros(SoakRun run) =>
        run.WhileDown is { Seconds: < 0.75 } ? run.Run.Summary.Bytes.CpuMicrosPerOperation : run.WhileDown?.CpuMicros;

    private static double? GrowthAfterKill(SoakRun run) =>
        run.WhileDown?.MemoryGrowth is double down && run.AfterRecovery?.MemoryGrowth is double back
            ? Math.Max(down, back) : null;

    private static string GrowthLabel(SoakRun run) => 2 * run.WhileDown?.MemoryGrowth >= GrowthAfterKill(run)
        ? "memory growth while a node is down" : "memory growth after a node's return";

    /// <summary>
    /// Computes the equivalent of <see cref="GrowthFloor"/> for a single node. A young garbage-collected heap, such as
    /// etcd's, grows by a fifth within seconds.
    /// </summary>
    private static double? KillGrowthFloor(SoakRun baseline, SoakRun candidate)
    {
        double before = baseline.WhileDown?.MemoryBeforeFault ?? 0;
        double saved = before - candidate.WhileDown?.MemoryBeforeFault ?? 0;
        return Math.Max(before / 5, MemoryFloorPerNode) + Math.Max(0, saved);
    }

    private static double? Max(IEnumerable<TimedValue> values) => values.Max(each => (double?)each.Value);

    private static Func<SoakRun, double?> AtFixedRate(Func<SoakRun, double?> value) =>
        run => run.HasFixedRate ? value(run) : null;

    private static Func<SoakRun, SoakRun, double?> PerNode(double amount) =>
        (baseline, _) => amount * baseline.Run.Manifest.Nodes;

    private static Func<SoakRun, SoakRun, double?> Millis(double millis) => (_, _) => millis * 1e3;
}
