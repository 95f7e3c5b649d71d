namespace Testbed.Results;

/// <summary>Relates faults, outages and failovers to each other.</summary>
public static class Incidents
{
    /// <summary>
    /// Reads a run's incidents: its failovers, its other faults, and then whatever else its application went through.
    /// Faults that overlap may share an outage.
    /// </summary>
    public static List<Incident> Of(Summary run, IEnumerable<FaultRow> rows)
    {
        var failovers = run.Failovers?.Attempts ?? [];
        var faults = AppliedFault.AllOf(rows, failovers);
        var outages = run.Outages ?? [];
        var byFault = ByFault(outages);

        // The summary names the faults too, which helps if their rows could not be read.
        var summarized = from fault in run.Faults
                         where fault.AppliedNs is not null
                         select new AppliedFault(fault.Id, fault.AppliedNs!.Value, fault.HealedNs, null)
                         {
                             Kind = fault.Kind,
                         };
        var others = faults.Concat(summarized).ExceptBy(failovers.Select(each => each.FaultId), fault => fault.Id);
        List<Incident> ofFaults =
            [.. failovers.Select(OfFailover), .. others.Select(fault => OfFault(fault.Id, fault.StartNs, [fault]))];
        var faultless = (run.App?.Recoveries ?? []).Where(app => !ofFaults.Exists(each => each.App == app));
        return [.. ofFaults, .. faultless.Select(app => new Incident(app.StartNs, [], []) { App = app })];

        Incident OfFault(int id, long startNs, List<AppliedFault> own) =>
            new(startNs, own, [.. byFault[id]]) { App = run.App?.RecoveryFrom(id) };

        Incident OfFailover(Failover failover)
        {
            var healed = run.Faults.FirstOrDefault(fault => fault.Id == failover.FaultId)?.HealedNs;
            var own = faults.FindAll(fault => fault.Id == failover.FaultId);
            return OfFault(failover.FaultId, failover.StartNs, own) with
            {
                Failover = failover,
                WriteOutages = [.. failover.Outages.Select(index => outages[index])],
                Blind = BlindDuring(failover.StartNs, healed, failover.RejoinedNs, run.Blind ?? []),
            };
        }
    }

    /// <summary>
    /// Groups faults and outages. An outage joins its causes, or without any, whatever happened shortly before. A fault
    /// begins a new incident unless it comes during an outage, or while another fault is fresh. So does an outage that
    /// comes after the store has recovered, since a long fault would otherwise add up all outages of the run.
    /// </summary>
    /// <param name="leadNanos">An outage may begin this long before its fault, with a request in flight.</param>
    public static List<Incident> Group(
        IReadOnlyList<AppliedFault> faults, IEnumerable<Outage> outages, IEnumerable<AppOutage> ofApp, long leadNanos)
    {
        IEnumerable<Part> parts =
        [
            .. faults.Select(fault => new Part(fault.Time, fault)),
            .. outages.Select(outage => new Part(Period.Of(outage), outage)),
            .. ofApp.Select(outage => new Part(new Period(outage.StartNs, outage.EndNs), outage)),
        ];
        List<List<Part>> groups = [];
        foreach (var next in parts.OrderBy(part => part.Time.From + (part.Item is AppliedFault ? 0 : leadNanos)))
        {
            var causes = next.Item is AppliedFault ? [] : CausesOf(next.Time, faults);
            var related = groups.FindAll(group => group.Exists(earlier => Joins(next, causes, earlier)));
            if (next.Item is not AppliedFault && HasRecovered([.. related.SelectMany(group => group)], next.Time.From))
            {
                related.Clear();
            }

            groups.RemoveAll(related.Contains);
            groups.Add([.. related.OrderBy(group => group[0].Time.From).SelectMany(group => group), next]);
        }

        var incidents = groups.Select(group =>
            new Incident(group[0].Time.From, ItemsOf<AppliedFault>(group), ItemsOf<Outage>(group))
            {
                AppOutages = ItemsOf<AppOutage>(group),
            });
        return [.. incidents.OrderBy(incident => incident.StartNs)];

        static List<T> ItemsOf<T>(List<Part> group) => [.. group.Select(part => part.Item).OfType<T>()];
    }

    /// <summary>Returns the parts of the blind periods in which a fault may have caused an outage.</summary>
    public static List<Period> BlindDuring(
        long appliedNs, long? healedNs, long? rejoinedNs, IEnumerable<BlindPeriod> blind)
    {
        var calm = healedNs + Incident.AfterHealNanos ?? long.MaxValue;
        var time = new Period(appliedNs, Math.Max(calm, rejoinedNs ?? 0));
        var parts = blind.Select(period => new Period(period.StartNs, period.EndNs).Within(time));
        return [.. parts.Where(part => part.Length > 0)];
    }

    /// <summary>Gives each outage the faults that may have caused it.</summary>
    public static List<Outage> Attribute(IEnumerable<Outage> outages, IReadOnlyList<AppliedFault> faults) =>
        [.. outages.Select(outage => outage with { FaultIds = CausesOf(Period.Of(outage), faults) })];

    /// <summary>Returns the outages that <see cref="Attribute"/> gave to each fault.</summary>
    internal static ILookup<int, Outage> ByFault(IEnumerable<Outage> outages) => outages
        .SelectMany(outage => outage.FaultIds, (outage, id) => (Outage: outage, FaultId: id))
        .ToLookup(pair => pair.FaultId, pair => pair.Outage);

    /// <summary>
    /// Returns the faults that may have caused a symptom which begins at this time. A fresh fault explains it alone.
    /// Otherwise any active fault may have a delayed effect, and so may the return of the node that was healed last.
    /// </summary>
    internal static List<AppliedFault> SuspectsAt(long nanos, IReadOnlyList<AppliedFault> faults)
    {
        var active = faults.Where(fault => fault.IsActiveAt(nanos)).ToList();
        var fresh = active.FindAll(fault => fault.IsFreshAt(nanos));
        if (fresh.Count > 0)
        {
            return fresh;
        }

        var returning = faults.Where(fault => fault.HealedNs < nanos)
            .Where(fault => nanos <= fault.HealedNs + Incident.AfterHealNanos || nanos < fault.RejoinedNs);
        return [.. active, .. returning.OrderBy(fault => fault.HealedNs).TakeLast(1)];
    }

    /// <summary>Returns the suspects at an outage's start, and the faults that came while it lasted.</summary>
    private static int[] CausesOf(Period outage, IReadOnlyList<AppliedFault> faults)
    {
        var begun = faults.Where(fault => fault.StartNs < outage.Until).ToList();

        // A fault that came during an outage can only have prolonged it, and the rest must be an outage by itself.
        var later = begun.Where(fault => fault.StartNs > outage.From)
            .Where(fault => !fault.CameDuring(outage) || outage.Until - fault.StartNs >= ServiceLog.WindowNanos);
        return [.. SuspectsAt(outage.From, begun).Union(later).Select(fault => fault.Id).Order()];
    }

    /// <summary>Returns true if the parts include an outage, and none of them has had an effect lately.</summary>
    private static bool HasRecovered(List<Part> parts, long nanos) =>
        parts.Exists(part => part.Item is not AppliedFault) && parts.TrueForAll(part => part.Item is AppliedFault fault
            ? fault.IsQuietAt(nanos) : part.Time.Until + Incident.AfterHealNanos < nanos);

    /// <param name="causes">The causes of the next part, if that is an outage.</param>
    private static bool Joins(Part next, int[] causes, Part earlier)
    {
        if (next.Item is not AppliedFault && causes.Length == 0)
        {
            return earlier.Time.Until + Incident.AfterHealNanos >= next.Time.From;
        }

        if (earlier.Item is AppliedFault fault)
        {
            return causes.Contains(fault.Id) || fault.IsFreshAt(next.Time.From);
        }

        return earlier.Time.Until >= next.Time.From;
    }

    private sealed record Part(Period Time, object Item);
}
