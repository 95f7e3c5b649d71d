namespace Testbed.Results;

/// <summary>
/// The outages, the successor and the losses that followed from a fault, or from faults that overlap.
/// <see cref="Incidents"/> builds them.
/// </summary>
/// <param name="Outages">The database's outages.</param>
public sealed record Incident(long StartNs, IReadOnlyList<AppliedFault> Faults, IReadOnlyList<Outage> Outages)
{
    /// <summary>A node that rejoins can cause an outage for this long after its fault was healed.</summary>
    public const long AfterHealNanos = 5_000_000_000;

    /// <summary>How the application of <c>--app</c> fared. Null without one.</summary>
    public AppRecovery? App { get; init; }

    /// <summary>The fault that began it. Null if there was none, or if a failover's row is missing.</summary>
    public AppliedFault? Fault => Faults is [var first, ..] ? first : null;

    /// <summary>The outages that make up a failover's downtime, longest first.</summary>
    public IReadOnlyList<Outage> WriteOutages { get; init; } = [];

    /// <summary>The number of the failover in its series.</summary>
    public int Number => Failover?.FaultId ?? 0;

    /// <summary>Null if no primary was taken away.</summary>
    public FailoverOutcome? Outcome => Failover?.Outcome;

    public bool IsCompletedFailover => Failover is { IsCompleted: true };

    public string Primary => Failover?.Primary ?? "";

    /// <summary>The node that took over, even if it did so late.</summary>
    public string? Successor => Failover?.Successor ?? Failover?.LateSuccessor;

    /// <summary>The time at which a probe first saw the successor.</summary>
    public long? TakeoverNs => Failover?.TakeoverNs ?? Failover?.LateTakeoverNs;

    /// <summary>True if the successor came only after the wait had expired, or the old primary had returned.</summary>
    public bool IsLate => Failover?.LateSuccessor is not null;

    /// <summary>If no successor was seen in time, the nodes that could not be asked.</summary>
    public IReadOnlyList<string> Unasked => Failover?.Unasked ?? [];

    /// <inheritdoc cref="Failover.RejoinedNs"/>
    public long? RejoinedNs => Failover?.RejoinedNs;

    /// <inheritdoc cref="Failover.WritesDownNs"/>
    public long? WritesDownNs => Failover?.WritesDownNs;

    /// <summary>How long an outage had already lasted when the fault came. Null if all was well until then.</summary>
    public long? DownBeforeNs => WriteOutages.Where(outage => Fault?.CameDuring(Period.Of(outage)) == true)
        .Max(outage => Fault?.RequestedNs - outage.StartNs);

    /// <inheritdoc cref="Failover.LostWrites"/>
    public long? LostWrites => Failover?.LostWrites;

    /// <summary>True if the run did not see all of a failover's downtime.</summary>
    public bool IsLowerBound => HiddenNs > 0 || WriteOutages.Any(outage => outage.IsLowerBound);

    /// <summary>The blind periods of a failover. Those inside an outage count as part of it.</summary>
    public IReadOnlyList<Period> Blind { get; init; } = [];

    /// <summary>How much longer the store may have been down while the harness or its relay paused.</summary>
    public long HiddenNs
    {
        get
        {
            var known = Period.Union(WriteOutages.Select(Period.Of));
            var beside = Blind.Sum(period => period.Length - period.CoveredBy(known));
            return Math.Max(beside, WriteOutages.Sum(outage => outage.HiddenNs));
        }
    }

    /// <summary>The greatest value that <see cref="WritesDownNs"/> may really have.</summary>
    public long MaxWritesDownNs =>
        WriteOutages.All(outage => outage.HasEnded) ? (WritesDownNs ?? 0) + HiddenNs : long.MaxValue;

    /// <summary>True if no request failed, so that a failover's downtime is only a wait.</summary>
    public bool IsStall => WriteOutages.All(outage => outage.IsStall);

    /// <summary>The application's outages, from which <see cref="AppJudge"/> computes <see cref="App"/>.</summary>
    internal IReadOnlyList<AppOutage> AppOutages { get; init; } = [];

    /// <summary>The form in which a failover is stored.</summary>
    internal Failover? Failover { get; init; }
}
