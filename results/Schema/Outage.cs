namespace Testbed.Results;

/// <summary>A period of the measurement in which the store did not serve requests, whatever the cause.</summary>
/// <param name="ReadNs">How long reads were affected, or 0 if they were not.</param>
/// <param name="WriteNs">How long writes were affected, or 0 if they were not.</param>
public sealed record Outage(long StartNs, long EndNs, long ReadNs, long WriteNs)
{
    /// <summary>An outage is certainly over once no request has been affected for this long.</summary>
    public const long CalmNanos = 1_000_000_000;

    /// <summary>The failover time.</summary>
    public long LengthNs => Math.Max(ReadNs, WriteNs);

    public DateTime StartUtc { get; init; }

    /// <summary>False if it lasted until the end of the measurement.</summary>
    public bool HasEnded { get; init; }

    /// <summary>True if other requests of the same kind succeeded meanwhile, as when one shard is down.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The time at its end in which no request was sent. It may have ended that much earlier.</summary>
    public long UnobservedNs { get; init; }

    /// <summary>The number of operations that failed, have an unknown outcome or were shed.</summary>
    public long Failed { get; init; }

    /// <summary>The writes that vanished while there was no other outage. Null if unknown.</summary>
    public long? LostWrites { get; init; }

    /// <summary>Further lost writes, last seen before this outage and not read again before the next.</summary>
    public long LostHereOrLater { get; init; }

    /// <summary>The stale reads until the next outage: the only trace of a lost write that was overwritten.</summary>
    public long StaleReads { get; init; }

    /// <summary>The nodes that did not answer their status probe.</summary>
    public IReadOnlyList<string> Nodes { get => field ?? []; init; }

    /// <summary>The injected faults that may have caused it.</summary>
    public IReadOnlyList<int> FaultIds { get => field ?? []; init; }

    public long LengthOf(bool isRead) => isRead ? ReadNs : WriteNs;
}

/// <summary>
/// The latency of one operation type before, between or after the outages. A percentile is null if too many failed.
/// </summary>
public sealed record CalmLatency(string When, string Operation, long Sent, double? P50Us, double? P99Us);
