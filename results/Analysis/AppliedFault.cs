namespace Testbed.Results;

/// <summary>A fault that took effect.</summary>
/// <param name="HealedNs">Null if the fault was never healed.</param>
/// <param name="RejoinedNs">The time at which the cluster was complete again, if the run waited for that.</param>
public sealed record AppliedFault(int Id, long StartNs, long? HealedNs, long? RejoinedNs)
{
    public string Kind { get; init; } = "";

    /// <summary>A fault may act from this time on, although it is confirmed only at its start.</summary>
    public long RequestedNs { get; init; } = StartNs;

    public long? HealRequestedNs { get; init; } = HealedNs;

    /// <summary>True if the healing is a part of the fault, as for a restart.</summary>
    public bool EndsAtOnce { get; init; }

    /// <summary>The time until which the cluster had no replacement for the primary that the fault hit, or 0.</summary>
    public long UnreplacedUntilNs { get; init; }

    /// <summary>The fault's time, until the cluster was complete again.</summary>
    public Period Time => new(StartNs, Math.Max(HealedNs ?? long.MaxValue / 2, RejoinedNs ?? 0));

    /// <summary>The time at which its healing began, if that was a step of its own.</summary>
    public long? UndoNs => EndsAtOnce ? null : HealRequestedNs;

    /// <summary>Returns true if an outage began more than a second before the fault was requested.</summary>
    public bool CameDuring(Period outage) => outage.From + Outage.CalmNanos < RequestedNs;

    /// <summary>
    /// Returns the time from which new symptoms belong to a later step, which is another fault or any healing. A step
    /// that comes within a second of this fault, or before its primary has a successor, shares the symptoms instead.
    /// </summary>
    public long BlamedUntil(IReadOnlyList<AppliedFault> faults)
    {
        var settled = Math.Max(StartNs + Outage.CalmNanos, UnreplacedUntilNs);
        var starts = faults.Where(other => other.StartNs > settled)
            .Select(other => (long?)Math.Max(other.RequestedNs, settled));
        var healings = faults.Select(other => other.UndoNs).Where(undo => undo > settled);

        // A step also affects the requests that are in flight.
        return (starts.Concat(healings).Min() - ServiceLog.WindowNanos) ?? long.MaxValue;
    }

    public static List<AppliedFault> AllOf(IEnumerable<FaultRow> rows, IReadOnlyList<Failover> failovers) =>
    [
        .. from row in rows
           where row.AppliedNs is not null
           let failover = failovers.FirstOrDefault(each => each.FaultId == row.Id)
           select new AppliedFault(row.Id, row.AppliedNs!.Value, row.HealedNs, failover?.RejoinedNs)
           {
               Kind = row.Kind, RequestedNs = row.RequestedNs, HealRequestedNs = row.HealRequestedNs,
               EndsAtOnce = row.HealRequestedNs <= row.ObservedNs,
               UnreplacedUntilNs = failover is null ? 0 : failover.TakeoverNs ?? row.HealedNs ?? long.MaxValue,
           },
    ];
}
