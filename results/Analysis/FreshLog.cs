using Testbed.Operations;

namespace Testbed.Results;

/// <summary>The measured writes over new connections, in the order of sending.</summary>
/// <param name="Addresses">The number of addresses among which the writes take turns.</param>
public sealed record FreshLog(IReadOnlyList<SideWrite> Writes, int Addresses)
{
    /// <summary>The most frequent error, with its count.</summary>
    public KeyValuePair<string, int> UsualError =>
        Failures().CountBy(write => write.Error!).MaxBy(each => each.Value);

    /// <summary>Finds the outages by the rules for the load's.</summary>
    /// <param name="pauses">The periods in which the harness could not see the store, disjoint and in order.</param>
    public List<SideOutage> Outages(List<Period> pauses)
    {
        var failures = Failures();
        if (failures.Count == 0)
        {
            return [];
        }

        var log = new ServiceLog();
        foreach (var write in failures)
        {
            log.Add(Outcome.Unknown, write.SentNanos, write.TookNanos, isUsual: false);
        }

        // A slow login is no outage, so every success counts as usual.
        var until = Writes[^1].SentNanos;
        foreach (var write in Writes.Where(write => write.Error is null))
        {
            log.Add(Outcome.Ok, write.SentNanos, write.TookNanos, isUsual: true);
            until = Math.Max(until, write.EndNanos);
        }

        // The finder ignores events at the very ends of its period.
        var within = new Period(Writes[0].SentNanos - 1, until + 1);
        var outages =
            from outage in OutageFinder.Find(log, pauses, within)
            let end = outage.EndNs - outage.UnobservedNs
            where end - outage.StartNs >= Outage.CalmNanos
            select new SideOutage(outage.StartNs, end, outage.Failed, outage.HasEnded) { HiddenNs = outage.HiddenNs };
        return [.. outages];
    }

    /// <summary>
    /// Returns the failures that say something about the store. Replicas always fail, also behind a balancer, so a
    /// streak counts only if it includes each address twice and lasts for a while.
    /// </summary>
    private List<SideWrite> Failures()
    {
        // The members of a streak all have the same number of successes before them.
        var streaks =
            from each in Writes.Index().Where(each => each.Item.Error is not null).Index()
            group each.Item.Item by each.Item.Index - each.Index into streak
            where streak.Count() >= 2 * Addresses
            where streak.Last().SentNanos - streak.First().SentNanos >= Outage.CalmNanos
            select streak;
        return [.. streaks.SelectMany(streak => streak)];
    }
}
