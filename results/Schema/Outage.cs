using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>
/// A period in which the store did not serve requests, whatever the cause. It may have begun in the warm-up.
/// </summary>
/// <param name="ReadNs">How long reads were affected, or 0 if they were not.</param>
/// <param name="WriteNs">How long writes were affected, or 0 if they were not.</param>
public sealed record Outage(long StartNs, long EndNs, long ReadNs, long WriteNs)
{
    /// <summary>An outage is certainly over once no request has been affected for this long.</summary>
    public const long CalmNanos = 1_000_000_000;

    /// <summary>The time from the start to the end. Release 0.6.0 stored the longer of the two kinds' times.</summary>
    public long LengthNs { get => field > 0 ? field : EndNs - StartNs; init; }

    /// <summary>
    /// The sum of all parts in which writes were affected, of which <see cref="WriteNs"/> is the longest. It is known
    /// only while the summary is made.
    /// </summary>
    [JsonIgnore]
    public long WriteTotalNs { get => Math.Max(field, WriteNs); init; }

    /// <summary>The shortest length that explains the requests. Null in runs before 0.7.0.</summary>
    public long? MinLengthNs { get; init; }

    /// <summary>The longest length that explains the requests. Null if they give no limit.</summary>
    public long? MaxLengthNs { get; init; }

    public DateTime StartUtc { get; init; }

    /// <summary>True if no request succeeded before it, so that it may have begun before the load.</summary>
    public bool WasUnderWay { get; init; }

    /// <summary>False if it lasted until the end of the measurement.</summary>
    public bool HasEnded { get; init; }

    /// <summary>True if other requests of the same kind succeeded meanwhile, as when one shard is down.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The time at its end in which no request was sent. It may have ended that much earlier.</summary>
    public long UnobservedNs { get; init; }

    /// <summary>
    /// The time just before and after it in which the harness or its relay paused. It may have been that much longer.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long HiddenNs { get; init; }

    /// <summary>True if the run did not see all of it.</summary>
    [JsonIgnore]
    public bool IsLowerBound => !HasEnded || HiddenNs > 0;

    /// <summary>The number of operations that failed, have an unknown outcome or were shed.</summary>
    public long Failed { get; init; }

    /// <summary>The lost writes for which there is no other suspect. Null if unknown.</summary>
    public long? LostWrites { get; init; }

    /// <summary>Further lost writes, which vanished in this outage or at another time.</summary>
    public long LostHereOrLater { get; init; }

    /// <summary>The stale reads until the next outage: the only trace of a lost write that was overwritten.</summary>
    public long StaleReads { get; init; }

    /// <summary>The nodes that did not answer their status probe.</summary>
    public IReadOnlyList<string> Nodes { get => field ?? []; init; }

    /// <summary>The injected faults that may have caused it.</summary>
    public IReadOnlyList<int> FaultIds { get => field ?? []; init; }

    /// <summary>
    /// True if requests only waited, each for less than its timeout. Reports then speak of a stall, and do not say that
    /// the store was down.
    /// </summary>
    [JsonIgnore]
    public bool IsStall => Failed == 0;

    public long LengthOf(bool isRead) => isRead ? ReadNs : WriteNs;
}

/// <summary>A period in which the harness could not see the store, which may have been up or down.</summary>
public sealed record BlindPeriod(long StartNs, long EndNs)
{
    [JsonIgnore]
    public long LengthNs => EndNs - StartNs;
}

/// <summary>
/// The latency of one operation type before, between or after the outages. A percentile is null if too many failed.
/// </summary>
public sealed record CalmLatency(string When, string Operation, long Sent, double? P50Us, double? P99Us)
{
    public const string Before = "before";
    public const string Between = "between";
    public const string After = "after";
}
