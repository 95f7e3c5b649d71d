using Testbed.Checker;

namespace Testbed.Results;

/// <summary>Finds the successors of killed primaries, and relates outages and lost writes to failovers.</summary>
public static class FailoverAnalysis
{
    /// <summary>In a series, writes succeed for this long before each failover, and after the last.</summary>
    public const long PauseNanos = 5_000_000_000;

    /// <summary>Finds the faults that hit a primary, and who took over before that primary resumed its role.</summary>
    public static IReadOnlyList<Failover> OfFaults(IEnumerable<FaultRow> faults, RoleTimeline roles)
    {
        List<Failover> found = [];
        foreach (var fault in faults.OrderBy(fault => fault.AppliedNs))
        {
            if (fault.AppliedNs is not { } start || !roles.WasPrimary(fault.Node, start))
            {
                continue;
            }

            var resumed = fault.HealedNs is { } healed ? roles.ResumedAt(fault.Node, healed) : null;
            var failover = new Failover(fault.Id, fault.Node, start, FailoverOutcome.NobodyTookOver);
            if (roles.SuccessorOf(fault.Node, start, resumed ?? long.MaxValue) is { } next)
            {
                failover = failover with
                {
                    Outcome = FailoverOutcome.TookOver, Successor = next.Node, TakeoverNs = next.FirstNs,
                };
            }

            found.Add(failover);
        }

        return found;
    }

    /// <summary>Names the members that could not be asked when the wait for a successor ended.</summary>
    /// <param name="hidesMembers">True if the store may have members whose addresses the run does not have.</param>
    public static Failover WithUnasked(Failover failover, RoleTimeline roles, long untilNanos, bool hidesMembers)
    {
        // The only address has been asked which server is behind it.
        var unheard = roles.Nodes.Count == 1 ? [] : roles.UnheardAt(untilNanos);
        List<string> unasked = [.. unheard.Except([failover.Primary])];
        unasked.AddRange(hidesMembers ? [Failover.OtherMembers] : []);
        return failover.Successor is null && unasked.Count > 0 ? failover with { Unasked = unasked } : failover;
    }

    /// <summary>Names the node that took over after an attempt had been given up, and before the next fault.</summary>
    public static Failover WithLateSuccessor(Failover failover, RoleTimeline roles, IEnumerable<FaultRow> faults)
    {
        if (failover.Outcome != FailoverOutcome.NobodyTookOver || !roles.Nodes.Contains(failover.Primary))
        {
            return failover;
        }

        var nextFault = faults.Where(fault => fault.Id != failover.FaultId && fault.AppliedNs > failover.StartNs)
            .Min(fault => fault.AppliedNs);
        var late = roles.SuccessorOf(failover.Primary, failover.StartNs, nextFault ?? long.MaxValue);
        return failover with { LateSuccessor = late?.Node, LateTakeoverNs = late?.FirstNs };
    }

    /// <summary>
    /// Gives a failover the outages that its fault may have caused until the takeover, and those after it that have no
    /// other suspect.
    /// </summary>
    public static Failover WithOutages(Failover failover, Summary run)
    {
        var own = (run.Outages ?? []).Index()
            .Where(each => each.Item.WriteNs > 0 && each.Item.FaultIds.Contains(failover.FaultId))
            .Where(each => !(each.Item.StartNs > failover.TakeoverNs) || each.Item.FaultIds.Count == 1)
            .OrderByDescending(each => each.Item.WriteNs).ToList();
        var wait = run.Faults.FirstOrDefault(fault => fault.Id == failover.FaultId)?.WriteStallNs;
        return failover with
        {
            Outages = [.. own.Select(each => each.Index)],
            WritesDownNs = own.Count > 0 ? WritesDown([.. own.Select(each => each.Item)], failover.TakeoverNs) : wait,
        };
    }

    /// <summary>
    /// Returns the time for which writes were down in all of the outages. Few requests reach one shard, so chance can
    /// split its outage into pieces. A shard stays down until it has a successor, so the gaps before that count too.
    /// </summary>
    public static long WritesDown(IReadOnlyList<Outage> outages, long? takeoverNs)
    {
        var total = outages.Sum(outage => outage.WriteTotalNs);
        var early = outages.Where(outage => outage.StartNs < takeoverNs && outage.Failed > 0).ToList();
        if (early.Count < 2 || !early.Exists(piece => piece.IsPartial))
        {
            return total;
        }

        var joined = early.Max(piece => piece.EndNs) - early.Min(piece => piece.StartNs);
        return total - early.Sum(piece => piece.WriteTotalNs) + joined;
    }

    /// <summary>
    /// Attributes lost writes to failovers that followed each other with a pause in between. A failover loses the
    /// newest writes, so a write belongs to the first failover that was not yet over at its last sign.
    /// </summary>
    public static IReadOnlyList<Failover> WithLosses(
        IReadOnlyList<Failover> failovers, IReadOnlyDictionary<LossPeriod, long> losses)
    {
        // A deposed primary may still acknowledge writes. If its return was not seen, it had time until the next pause.
        var pauses = failovers.Skip(1).Select(next => next.StartNs - PauseNanos).Append(long.MaxValue);
        var ends = failovers.Zip(pauses, (failover, pause) => failover.RejoinedNs ?? pause).ToList();
        var byFirstSuspect = losses.ToLookup(loss => ends.FindIndex(end => end > loss.Key.FromNanos));

        // A successor that lacks the whole pause, such as an empty one, also lacks the writes before it.
        var reachesBack = ends.Select((_, i) => i > 0
            && byFirstSuspect[i].Any(loss => loss.Key.FromNanos - ends[i - 1] < Outage.CalmNanos)).ToList();
        var counts = new long[failovers.Count];
        for (var first = 0; first < failovers.Count; first++)
        {
            foreach (var (period, count) in byFirstSuspect[first].Where(loss => WasMissedAfter(loss.Key, first)))
            {
                var owner = first;
                while (owner + 1 < failovers.Count && reachesBack[owner + 1] && WasMissedAfter(period, owner + 1))
                {
                    owner++;
                }

                counts[owner] += count;
            }
        }

        return [.. failovers.Select((failover, i) => failover with { LostWrites = counts[i] })];

        bool WasMissedAfter(LossPeriod period, int failover) => period.UntilNanos > failovers[failover].StartNs;
    }
}
