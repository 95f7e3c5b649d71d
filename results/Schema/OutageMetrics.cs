using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>
/// Metrics for the longest measured interval in which the number of nodes down or partitioned was at its peak.
/// </summary>
public sealed record WhileDownMetrics(
    int Nodes, long FromNs, long UntilNs, IReadOnlyList<SpanMetrics> Operations);

/// <summary>Metrics for the operations of one type that were scheduled in an interval.</summary>
/// <param name="Ok">The number of operations that succeeded before the interval ended.</param>
/// <param name="OfferedP99Us">The p99 latency over all the operations, or null if more than 1 % never
/// succeeded.</param>
public sealed record SpanMetrics(string Operation, long Offered, long Ok, double? OfferedP99Us)
{
    /// <summary>The number of operations that succeeded after the interval ended.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long OkLater { get; init; }
}

/// <summary>The longest outage of reads and the longest of writes, whether it affected all keys or only some.</summary>
public sealed record KeyOutageMetrics(long ReadNs, long WriteNs)
{
    /// <summary>Considers the outages that end after the given time.</summary>
    public static KeyOutageMetrics Of(IEnumerable<Outage> outages, long fromNanos)
    {
        var later = outages.Where(outage => outage.EndNs > fromNanos).ToList();
        return later.Count == 0 ? new(0, 0) : new(later.Max(each => each.ReadNs), later.Max(each => each.WriteNs));
    }
}

/// <summary>The fraction of keys that were available, computed for each second of the measurement phase.</summary>
/// <param name="Seconds">The seconds in which at least one key was unavailable.</param>
public sealed record KeyAvailability(double MeanShare, double LowestShare, IReadOnlyList<KeySecond> Seconds);

/// <param name="Keys">The number of distinct keys requested in this second.</param>
/// <param name="AvailableKeys">The number of those keys that had no operation with a failed or unknown outcome.</param>
public sealed record KeySecond(long TNs, int Keys, int AvailableKeys)
{
    public const long LengthNanos = 1_000_000_000;

    [JsonIgnore]
    public double Share => (double)AvailableKeys / Keys;
}
