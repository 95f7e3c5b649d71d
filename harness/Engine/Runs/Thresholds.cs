using System.Globalization;
using Testbed.Faults;
using Testbed.Reports;

namespace Testbed.Harness.Runs;

/// <summary>The thresholds that a run must meet; null means no limit. Missing one results in exit code 1.</summary>
internal sealed record Thresholds
{
    /// <summary>Highest p99 latency of reads over the measured time.</summary>
    public long? MaxReadP99Nanos { get; init; }

    /// <summary>Highest p99 latency of writes over the measured time.</summary>
    public long? MaxWriteP99Nanos { get; init; }

    /// <summary>Lowest goodput (ok per second) over the measured time.</summary>
    public double? MinGoodput { get; init; }

    public IReadOnlyList<Threshold> Limits { get; init; } = [];

    /// <summary>The file that thresholds were loaded from, or null unless there was exactly one.</summary>
    public string? LimitsFile { get; init; }

    public bool IsEmpty => All.Count == 0;

    /// <summary>
    /// All thresholds, including the three shorthands above. Unlike full expressions, a shorthand passes if the run has
    /// no operations of its kind.
    /// </summary>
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
        return [Threshold.Of(metric, comparison, value, shown) with { MayLack = true }];
    }
}
