using Testbed.Checker;

namespace Testbed.Results;

/// <summary>Relates outages to each other, and to the lost writes of their run.</summary>
public static class OutageCauses
{
    private const int FewestNearLosses = 5;

    /// <summary>Returns the outages of writes beside the load that the load's own outages do not account for.</summary>
    public static List<SideOutage> BeyondLoad(SideWriteMetrics? writes, Summary run)
    {
        var known = Period.Union((run.Outages ?? []).Where(each => each.WriteNs > 0).Select(Period.Of));
        return [.. (writes?.Outages ?? []).Where(
            each => each.LengthNs - Period.Of(each).CoveredBy(known) >= Outage.CalmNanos)];
    }

    /// <summary>
    /// Attributes lost writes to outages. A write vanished between its last sign and the first read that missed it. An
    /// outage in that time is only a suspect, since evictions, restores and quick failovers lose writes without one.
    /// </summary>
    /// <param name="lostWrites">The run's total, or null if it is not known.</param>
    public static IReadOnlyList<Outage> WithLosses(
        IReadOnlyList<Outage> outages, IReadOnlyList<AnomalyRow> anomalies,
        IReadOnlyDictionary<LossPeriod, long> losses, long? lostWrites)
    {
        var dated = losses.Select(loss => new Loss(new Period(loss.Key.FromNanos, loss.Key.UntilNanos), loss.Value))
            .OrderByDescending(loss => loss.Period.From).ToList();
        var down = outages.Select(Period.Of).ToList();
        var byFirstSuspect = dated.ToLookup(loss => loss.Period.Among(down).Cast<Period?>().FirstOrDefault());

        // A loss without any outage proves another cause, which may also explain the losses that overlap it.
        var otherCauses = Period.Union(byFirstSuspect[null].Select(loss => loss.Period));
        var suspected = Period.Union(dated.Select(loss => loss.Period));

        // The checker does not date the losses of transactions, or those that a cluster declares.
        var areDated = losses.Values.Sum() == lostWrites;
        return [.. outages.Select(Attribute)];

        Outage Attribute(Outage outage, int i)
        {
            var suspects = byFirstSuspect[down[i]].ToList();
            var certain = LeadingUpTo(outage, suspects)
                .Where(loss => !loss.Period.Among(down).Skip(1).Any() && !loss.Period.Among(otherCauses).Any())
                .Sum(loss => loss.Count);
            var isUnknown = !areDated || (suspects.Count == 0 && down[i].Among(suspected).Any());
            return outage with
            {
                LostWrites = isUnknown ? null : certain,
                LostHereOrLater = suspects.Sum(loss => loss.Count) - certain,
                StaleReads = StaleFrom(i) - StaleFrom(i + 1),
            };
        }

        long StaleFrom(int i) => i == outages.Count ? 0
            : anomalies.Where(row => row.TNs >= outages[i].StartNs).Sum(row => row.StaleReads);
    }

    /// <summary>
    /// Returns the losses whose last signs lead up to an outage without a gap. A failover or crash loses the newest
    /// writes, so losses that stop well before an outage have another cause. A few may be that near by chance, unless
    /// one of them was also missed right after the outage.
    /// </summary>
    /// <param name="losses">The losses, latest first.</param>
    private static IEnumerable<Loss> LeadingUpTo(Outage outage, List<Loss> losses)
    {
        var near = losses.FindAll(loss => loss.Period.From >= outage.StartNs - Outage.CalmNanos);
        var wasMissedAtOnce = near.Exists(loss => loss.Period.Until <= outage.EndNs + Outage.CalmNanos);
        if (!wasMissedAtOnce && near.Sum(loss => loss.Count) < FewestNearLosses)
        {
            yield break;
        }

        var reached = outage.StartNs;
        foreach (var loss in losses.TakeWhile(loss => loss.Period.From >= reached - Outage.CalmNanos))
        {
            reached = Math.Min(reached, loss.Period.From);
            yield return loss;
        }
    }

    private sealed record Loss(Period Period, long Count);
}
