using System.Globalization;
using Testbed.Evaluation;
using Testbed.Faults;

namespace Testbed.Harness.Options;

/// <summary>
/// The performance thresholds that a run must meet. A null value means no limit. A violated threshold results in exit
/// code 1.
/// </summary>
internal sealed record Thresholds
{
    /// <summary>The maximum allowed p99 read latency during the measurement phase.</summary>
    public long? MaxReadP99Nanos { get; init; }

    /// <summary>The maximum allowed p99 write latency during the measurement phase.</summary>
    public long? MaxWriteP99Nanos { get; init; }

    /// <summary>The minimum required goodput (successful operations per second) during the measurement phase.</summary>
    public double? MinGoodput { get; init; }

    public IReadOnlyList<Threshold> Limits { get; init; } = [];

    /// <summary>The file that the thresholds were loaded from. Null if there was no file or more than one.</summary>
    public string? LimitsFile { get; init; }

    public bool IsEmpty => All.Count == 0;

    /// <summary>All thresholds, including the three shorthands above.</summary>
    public IReadOnlyList<Threshold> All =>
    [
        .. Short("reads.p99", "<=", MaxReadP99Nanos / 1e3, MaxReadP99Nanos),
        .. Short("writes.p99", "<=", MaxWriteP99Nanos / 1e3, MaxWriteP99Nanos),
        .. Short("goodput", ">=", MinGoodput, null),
        .. Limits,
    ];

    private static IEnumerable<Threshold> Short(string metric, string comparison, double? bound, long? nanos)
    {
        if (bound is not { } value)
        {
            return [];
        }

        var shown = nanos is { } time
            ? DurationText.Format(time) : value.ToString(CultureInfo.InvariantCulture);
        return [Threshold.Of(metric, comparison, value, shown)];
    }

    public static Thresholds Of(RunSpec spec) => new()
    {
        MaxReadP99Nanos = spec.Find(Flags.MaxReadP99),
        MaxWriteP99Nanos = spec.Find(Flags.MaxWriteP99),
        MinGoodput = spec.Find(Flags.MinGoodput),
        Limits = spec.Get(Flags.Threshold),
        LimitsFile = spec.Get(Flags.ThresholdFiles) is [var file] ? file : null,
    };
}
