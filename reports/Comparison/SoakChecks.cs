using Testbed.Results;

namespace Testbed.Reports;

/// <summary>The category of a soak check. Summaries list categories instead of individual checks.</summary>
internal enum SoakTopic
{
    Memory,
    Disk,
    Failures,
    Start,
    Recovery,
    Speed,
}

/// <summary>A metric of soak rounds, which <see cref="RepeatRule"/> judges.</summary>
/// <param name="Name">The name used with <c>--allow</c> and <c>--fail-on</c>.</param>
/// <param name="Margin">The default allowed regression, as a fraction of the baseline.</param>
internal sealed record SoakCheck(string Name, string Label, SoakTopic Topic, double Margin)
{
    public required Func<SoakRun, double?> Value { get; init; }

    /// <summary>
    /// Computes the largest absolute difference that is always ignored, given the baseline and candidate runs.
    /// </summary>
    public required Func<SoakRun, SoakRun, double> Floor { get; init; }

    public Func<double?, string> Format { get; init; } = Units.Micros;

    /// <summary>Gets the time series to chart. Null if the metric has only one value per run.</summary>
    public Func<SoakRun, IEnumerable<TimedValue>>? Curve { get; init; }

    public Direction Direction { get; init; }

    /// <summary>True if the metric is summed over processes and may therefore be incomplete.</summary>
    public bool IsOfProcesses { get; init; } = Topic == SoakTopic.Memory;
}

/// <summary>The checks of resources, recovery, and speed in real time.</summary>
public static class SoakChecks
{
    public const string Recovery = "recovery";
    public const string Failed = "failed";
    public const string Stall = "stall";

    private const double MiB = 1 << 20;

    /// <summary>
    /// Allows for the few segments that an allocator or garbage collector acquires and releases unpredictably.
    /// </summary>
    private const double MemoryFloorPerNode = 4 * MiB;

    internal static IReadOnlyList<SoakCheck> All { get; } =
    [
        new("memory", "memory after loading", SoakTopic.Memory, Margin: 0.2)
        {
            Value = run => run.Footprint?.LoadedRssBytes,
            Floor = LoadedFloor, Format = Units.Bytes, Curve = run => run.Memory,
        },
        new("memory-growth", "memory growth under load", SoakTopic.Memory, Margin: 0.5)
        {
            Value = AtFixedRate(MemoryGrowth), Floor = GrowthFloor, Format = Units.Bytes, Curve = run => run.Memory,
        },
        new("memory-peak", "peak memory", SoakTopic.Memory, Margin: 0.5)
        {
            Value = AtFixedRate(run => Max(run.Memory)),
            Floor = PerNode(4 * MemoryFloorPerNode), Format = Units.Bytes, Curve = run => run.Memory,
        },
        new("disk-written", "bytes written to disk", SoakTopic.Disk, Margin: 0.25)
        {
            Value = AtFixedRate(run => Max(run.DiskWritten)),
            Floor = PerNode(MiB), Format = Units.Bytes, Curve = run => run.DiskWritten,
        },
        new("disk-kept", "bytes kept on disk", SoakTopic.Disk, Margin: 0.25)
        {
            Value = AtFixedRate(run => run.DiskKept.Average(size => (double?)size.Value)),
            Floor = PerNode(MiB), Format = Units.Bytes, Curve = run => run.DiskKept,
        },
        new(Failed, "failed operations", SoakTopic.Failures, Margin: 0.5)
        {
            Value = run => run.FailedShare, Floor = (baseline, _) => Math.Max(0.0002, 5.0 / baseline.Offered),
            Format = Units.Percent, Curve = run => run.FailedShares,
        },
        new("start", "time to start", SoakTopic.Start, Margin: 0.25)
        {
            Value = run => run.Footprint?.StartNs / 1e3, Floor = Millis(250),
        },
        new(Recovery, "time to recover", SoakTopic.Recovery, Margin: 0.5)
        {
            Value = AtFixedRate(run => run.RecoveryMicros), Floor = Millis(250),
        },
        new(Stall, "longest stall", SoakTopic.Speed, Margin: 0.5)
        {
            Value = run => Max(run.StallMicros), Floor = Millis(50), Curve = run => run.StallMicros,
        },
        new("soak-p99", "p99 in real time", SoakTopic.Speed, Margin: 1)
        {
            Value = run => run.Latency(LatencyPoint.P99), Floor = Millis(5), Curve = run => run.P99Micros,
        },
        new("soak-read-p50", "late read p50", SoakTopic.Speed, Margin: 0.25)
        {
            Value = run => run.LateMedian(run.ReadP50Micros), Floor = Millis(0.1), Curve = run => run.ReadP50Micros,
        },
        new("soak-write-p50", "late write p50", SoakTopic.Speed, Margin: 0.25)
        {
            Value = run => run.LateMedian(run.WriteP50Micros), Floor = Millis(0.1), Curve = run => run.WriteP50Micros,
        },
        new("soak-cpu", "late node CPU per operation", SoakTopic.Speed, Margin: 0.25)
        {
            Value = AtFixedRate(run => run.LateCpuMicros), Floor = Millis(0.01), Curve = run => run.CpuMicros,
            IsOfProcesses = true,
        },
        new("soak-goodput", "top goodput in real time", SoakTopic.Speed, Margin: 0.35)
        {
            Value = run => run.HasFixedRate ? run.Footprint?.PreconditionPerSecond : run.Goodput,
            Floor = (_, _) => 10, Format = Units.Rate, Direction = Direction.HigherIsBetter,
        },
    ];

    public static IReadOnlyList<string> Names { get; } = [.. All.Select(check => check.Name)];

    /// <summary>
    /// Returns the check that a rule names, or null if there is none or the rule limits an improvement.
    /// </summary>
    internal static SoakCheck? Find(FailRule rule) => All.FirstOrDefault(check =>
        check.Name == rule.Metric && rule.IsRise == (check.Direction == Direction.LowerIsBetter));

    private static double? MemoryGrowth(SoakRun run) =>
        run.LateMedian(run.Memory) - run.Footprint?.LoadedRssBytes is double grown ? Math.Max(0, grown) : null;

    /// <summary>
    /// Computes the floor for memory after loading. The candidate may allocate up front what the baseline allocates
    /// later, such as replica buffers.
    /// </summary>
    private static double LoadedFloor(SoakRun baseline, SoakRun candidate)
    {
        double takenLater = MemoryGrowth(baseline) - MemoryGrowth(candidate) ?? 0;
        return (MemoryFloorPerNode * baseline.Run.Manifest.Nodes) + Math.Max(0, takenLater);
    }

    /// <summary>
    /// Computes the floor for memory growth. It scales with heap size, and a candidate that starts smaller may also
    /// grow by the amount it saved.
    /// </summary>
    private static double GrowthFloor(SoakRun baseline, SoakRun candidate)
    {
        double ofHeap = baseline.LateMedian(baseline.Memory) / 10 ?? 0;
        double saved = baseline.Footprint?.LoadedRssBytes - candidate.Footprint?.LoadedRssBytes ?? 0;
        return Math.Max(ofHeap, MemoryFloorPerNode * baseline.Run.Manifest.Nodes) + Math.Max(0, saved);
    }

    private static double? Max(IEnumerable<TimedValue> values) => values.Max(each => (double?)each.Value);

    private static Func<SoakRun, double?> AtFixedRate(Func<SoakRun, double?> value) =>
        run => run.HasFixedRate ? value(run) : null;

    private static Func<SoakRun, SoakRun, double> PerNode(double bytes) =>
        (baseline, _) => bytes * baseline.Run.Manifest.Nodes;

    private static Func<SoakRun, SoakRun, double> Millis(double millis) => (_, _) => millis * 1e3;
}
