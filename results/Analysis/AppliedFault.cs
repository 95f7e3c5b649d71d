namespace Testbed.Results;

/// <summary>A fault that took effect.</summary>
/// <param name="HealedNs">Null if the fault was never healed.</param>
/// <param name="RejoinedNs">The time at which the cluster was complete again, if the run waited for that.</param>
public sealed record AppliedFault(int Id, long StartNs, long? HealedNs, long? RejoinedNs)
{
    public string Kind { get; init; } = "";

    /// <summary>A fault may act from this time on, although it is confirmed only at its start.</summary>
    public long RequestedNs { get; init; } = StartNs;

    public long? HealRequestedNs { get; init; }

    /// <summary>If the fault took a primary away, the time at which a probe first saw a successor.</summary>
    public long? TakeoverNs { get; init; }

    /// <summary>The fault's time, until the cluster was complete again.</summary>
    public Period Time => new(StartNs, Math.Max(HealedNs ?? long.MaxValue / 2, RejoinedNs ?? 0));

    /// <summary>Returns true if an outage began more than a second before the fault was requested.</summary>
    public bool CameDuring(Period outage) => outage.From + Outage.CalmNanos < RequestedNs;

    /// <summary>
    /// Returns true from the start to the healing. Requests in flight at the start count too. A primary that has been
    /// replaced causes nothing while it stays away, so its fault is not active while it is quiet.
    /// </summary>
    public bool IsActiveAt(long nanos) => nanos >= StartNs - ServiceLog.WindowNanos && !(HealedNs < nanos)
        && (TakeoverNs is null || !IsQuietAt(nanos));

    /// <summary>Returns true if the start or takeover is long past, and the node is not returning.</summary>
    public bool IsQuietAt(long nanos)
    {
        var isReturning = nanos >= (HealRequestedNs ?? HealedNs) && nanos <= Time.Until + Incident.AfterHealNanos;
        return nanos > (TakeoverNs ?? StartNs) + Incident.AfterHealNanos && !isReturning;
    }

    /// <summary>Returns true while the cluster is still reacting: until a second after the start or takeover.</summary>
    public bool IsFreshAt(long nanos) => IsActiveAt(nanos) && nanos <= (TakeoverNs ?? StartNs) + Outage.CalmNanos;

    public static List<AppliedFault> AllOf(IEnumerable<FaultRow> rows, IReadOnlyList<Failover> failovers) =>
    [
        .. from row in rows
           where row.AppliedNs is not null
           let failover = failovers.FirstOrDefault(each => each.FaultId == row.Id)
           select new AppliedFault(row.Id, row.AppliedNs!.Value, row.HealedNs, failover?.RejoinedNs)
           {
               Kind = row.Kind, RequestedNs = row.RequestedNs, HealRequestedNs = row.HealRequestedNs,
               TakeoverNs = failover?.TakeoverNs,
           },
    ];
}
