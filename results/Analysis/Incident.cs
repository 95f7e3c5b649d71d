namespace Testbed.Results;

/// <summary>The times of a fault that took effect.</summary>
/// <param name="HealedNs">Null if the fault was never healed.</param>
/// <param name="RejoinedNs">The time at which the cluster was complete again, if the run waited for that.</param>
public sealed record FaultTimes(int Id, long StartNs, long? HealedNs, long? RejoinedNs)
{
    /// <summary>The fault's time, until the cluster was complete again.</summary>
    public Period Time => new(StartNs, Math.Max(HealedNs ?? long.MaxValue / 2, RejoinedNs ?? 0));

    public static List<FaultTimes> AllOf(IEnumerable<FaultRow> rows, IReadOnlyList<Failover> failovers) =>
    [
        .. from row in rows
           where row.AppliedNs is not null
           let rejoined = failovers.FirstOrDefault(each => each.FaultId == row.Id)?.RejoinedNs
           select new FaultTimes(row.Id, row.AppliedNs!.Value, row.HealedNs, rejoined),
    ];
}

/// <summary>
/// Faults that overlap, with the outages that follow them. An outage far from any fault is an incident of its own.
/// </summary>
public sealed record Incident(
    long StartNs, IReadOnlyList<FaultTimes> Faults, IReadOnlyList<Outage> Outages, IReadOnlyList<AppOutage> AppOutages)
{
    /// <summary>A node that rejoins can cause an outage for this long after its fault was healed.</summary>
    public const long AfterHealNanos = 5_000_000_000;

    /// <summary>
    /// Groups faults and outages. A fault begins a new incident unless something is still down, and an outage does so
    /// if all has been calm for a while.
    /// </summary>
    /// <param name="leadNanos">An outage may begin this long before its fault, with a request in flight.</param>
    public static List<Incident> Group(
        IEnumerable<FaultTimes> faults, IEnumerable<Outage> outages, IEnumerable<AppOutage> ofApp, long leadNanos)
    {
        IEnumerable<Part> parts =
        [
            .. faults.Select(fault => new Part(fault.Time, fault)),
            .. outages.Select(outage => new Part(Period.Of(outage), outage)),
            .. ofApp.Select(outage => new Part(new Period(outage.StartNs, outage.EndNs), outage)),
        ];
        List<List<Part>> groups = [];
        foreach (var next in parts.OrderBy(part => part.Time.From + (part.Item is FaultTimes ? 0 : leadNanos)))
        {
            var margin = next.Item is FaultTimes ? 0 : AfterHealNanos;
            if (groups is [.., var last] && last.Exists(part => part.Time.Until + margin >= next.Time.From))
            {
                last.Add(next);
            }
            else
            {
                groups.Add([next]);
            }
        }

        return groups.ConvertAll(group => new Incident(
            group[0].Time.From, ItemsOf<FaultTimes>(group), ItemsOf<Outage>(group), ItemsOf<AppOutage>(group)));

        static List<T> ItemsOf<T>(List<Part> group) => [.. group.Select(part => part.Item).OfType<T>()];
    }

    /// <summary>Gives each outage the faults that may have caused it.</summary>
    public static List<Outage> Attribute(IEnumerable<Outage> outages, IReadOnlyList<FaultTimes> faults) =>
        [.. outages.Select(outage => outage with { FaultIds = CausesOf(Period.Of(outage), faults) })];

    /// <summary>
    /// Returns the faults that were active during an outage. If there is none, it returns the fault that was healed
    /// last, provided that this was shortly before or that its node had not rejoined yet.
    /// </summary>
    private static int[] CausesOf(Period outage, IReadOnlyList<FaultTimes> faults)
    {
        var near = faults.Where(fault => fault.StartNs < outage.Until)
            .Where(fault => !(fault.HealedNs + AfterHealNanos < outage.From) || outage.From < fault.RejoinedNs)
            .ToList();
        var active = near.FindAll(fault => !(fault.HealedNs < outage.From));
        var causes = active.Count > 0 ? active : near.OrderBy(fault => fault.HealedNs).TakeLast(1);
        return [.. causes.Select(fault => fault.Id)];
    }

    private sealed record Part(Period Time, object Item);
}
