using Testbed.Checker;

namespace Testbed.Results;

/// <summary>Relates outages to the faults and the lost writes of their run.</summary>
public static class OutageCauses
{
    /// <summary>A node that rejoins can cause an outage for this long after its fault was healed.</summary>
    public const long AfterHealNanos = 5_000_000_000;

    /// <summary>
    /// Returns the faults that were active during an outage. If there is none, it returns the fault that was healed
    /// last, provided that this was shortly before.
    /// </summary>
    public static IReadOnlyList<int> FaultIds(Outage outage, IReadOnlyList<FaultRow> faults)
    {
        var near = faults
            .Where(fault => fault.AppliedNs < outage.EndNs && !(fault.HealedNs + AfterHealNanos < outage.StartNs))
            .ToList();
        var active = near.FindAll(fault => !(fault.HealedNs < outage.StartNs));
        var causes = active.Count > 0 ? active : near.OrderBy(fault => fault.HealedNs).TakeLast(1);
        return [.. causes.Select(fault => fault.Id)];
    }

    /// <summary>
    /// Returns true if dropped requests may have filled a connection pool. No other request then reaches the store
    /// until they time out, so the outage lasts about a multiple of the timeout.
    /// </summary>
    public static bool MayBeFullPool(Outage outage, long timeoutNanos, long connections)
    {
        var timeouts = (double)outage.LengthNs / timeoutNanos;
        return outage.HasEnded && outage.Failed >= connections / 2
            && Math.Abs(timeouts - Math.Max(1, Math.Round(timeouts))) < 0.05;
    }

    /// <summary>
    /// Attributes each lost write to the outage in whose time it vanished. If there are several, the first counts it
    /// separately.
    /// </summary>
    /// <param name="lostWrites">The run's total, or null if it is not known.</param>
    public static IReadOnlyList<Outage> WithLosses(
        IReadOnlyList<Outage> outages, IReadOnlyList<AnomalyRow> anomalies,
        IReadOnlyDictionary<LossPeriod, long> losses, long? lostWrites)
    {
        var certain = new long[outages.Count];
        var ambiguous = new long[outages.Count];
        foreach (var (period, count) in losses)
        {
            var suspects = Enumerable.Range(0, outages.Count)
                .Where(i => outages[i].EndNs > period.FromNanos && outages[i].StartNs < period.UntilNanos)
                .Take(2).ToList();
            if (suspects is [var only])
            {
                certain[only] += count;
            }
            else if (suspects is [var first, _])
            {
                ambiguous[first] += count;
            }
        }

        // The checker does not date the losses of transactions, or those that a cluster declares.
        var areDated = losses.Values.Sum() == lostWrites;
        return [.. outages.Select((outage, i) => outage with
        {
            LostWrites = areDated ? certain[i] : null,
            LostHereOrLater = ambiguous[i],
            StaleReads = StaleFrom(i) - StaleFrom(i + 1),
        })];

        long StaleFrom(int i) => i == outages.Count ? 0
            : anomalies.Where(row => row.TNs >= outages[i].StartNs).Sum(row => row.StaleReads);
    }
}
