using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>The facts about a store, and the run's view of it, that limit what roles can prove.</summary>
public sealed record RoleRules
{
    /// <summary>False if several primaries are normal, as with shards or Galera, or if the store has none.</summary>
    public required bool HasOnePrimary { get; init; }

    /// <summary>True if a primary is known to commit without other nodes, so that a deposed one does harm.</summary>
    public required bool CommitsAlone { get; init; }

    /// <summary>
    /// True if the run sees the nodes' processes or containers. Otherwise two addresses may lead to one server.
    /// </summary>
    public required bool SeesNodes { get; init; }

    /// <summary>False if the store may have members that the run does not probe.</summary>
    public required bool KnowsAllMembers { get; init; }

    /// <summary>True if the store reports more members than the run probes, or is behind a single address.</summary>
    public bool HidesMembers { get; init; }
}

/// <summary>Decides which rivalries of primaries are split brains. In doubt, a rivalry is none.</summary>
public static class SplitBrains
{
    /// <summary>A manager may need a moment to demote a primary that wakes up. Without harm, that is no news.</summary>
    public const long MinLengthNanos = 1_000_000_000;

    /// <param name="history">The operations, partitioned by key. Empty if a missing key proves nothing.</param>
    public static IReadOnlyList<SplitBrain> Find(
        RoleTimeline roles, RoleRules rules, IEnumerable<IEnumerable<HistoryOperation>> history)
    {
        var rivalries = rules.HasOnePrimary ? roles.Rivalries() : [];
        if (rivalries.Count == 0)
        {
            return [];
        }

        var during = Period.Union(rivalries.SelectMany(rivalry => rivalry.Periods));
        var fates = history.SelectMany(part => FatesOf(part, during)).ToList();
        List<SplitBrain> found = [];
        foreach (var rivalry in rivalries)
        {
            var hasDiverged = HasDiverged(rivalry, fates);
            var areTwoServers = rules.SeesNodes || rivalry.AreIdentified;
            if (hasDiverged || (rules.CommitsAlone && areTwoServers && rivalry.LengthNs >= MinLengthNanos))
            {
                found.Add(new SplitBrain(
                    rivalry.Nodes, rivalry.Periods[0].From, rivalry.Periods[^1].Until, rivalry.LengthNs, hasDiverged));
            }
        }

        return found;
    }

    /// <summary>
    /// Returns when a node that was ready at the given time had caught up, or null if it never did. A second primary
    /// says that it is ready, but lacks the writes of the other until one of them becomes a replica.
    /// </summary>
    public static long? CaughtUpAt(string node, long? readyNanos, IEnumerable<SplitBrain> splits, RoleTimeline roles)
    {
        // The probe of the role may come a little later than that of the readiness.
        var split = splits.FirstOrDefault(each =>
            each.Nodes.Contains(node) && each.StartNs - MinLengthNanos <= readyNanos && readyNanos < each.EndNs);
        if (split is null)
        {
            return readyNanos;
        }

        return Demotion(split, roles)?.FirstNs;
    }

    /// <summary>
    /// Adds the times for which the deposed primary acknowledged writes that it later dropped, and for which it was
    /// deposed. These begin before the split brain if the node was cut off before it was replaced.
    /// </summary>
    /// <param name="anomalies">The windows in which lost writes were acknowledged.</param>
    public static SplitBrain WithHarm(
        SplitBrain split, RoleTimeline roles, RoleRules rules, IEnumerable<FaultRow> partitions,
        IEnumerable<AnomalyRow> anomalies)
    {
        if (Demotion(split, roles) is not { Node: var deposed } demotion)
        {
            return split;
        }

        // Writes that were lost before the node came back as a primary are those of its crash.
        var since = roles.Of(deposed).Where(span => span.FirstNs < split.StartNs)
            .LastOrDefault(span => span.Role is not (NodeRole.Primary or NodeRole.Unknown))?.LastNs ?? 0;
        var cut = partitions.Where(fault => fault.Node == deposed && !(fault.HealedNs < split.StartNs))
            .Min(fault => fault.AppliedNs);
        var from = Math.Min(cut ?? split.StartNs, split.StartNs);
        var losses = anomalies.Where(row => row.LostWrites > 0 && row.TNs >= since && row.TNs < demotion.FirstNs)
            .Select(row => row.TNs).OrderDescending();

        // Probes see a promotion late, so the losses that lead up to it without a gap belong to the split brain too.
        Period? dropped = null;
        foreach (var at in losses)
        {
            if (at < from - MinLengthNanos)
            {
                break;
            }

            dropped = new Period(at, dropped?.Until ?? at + WindowRow.LengthNanos);
            from = Math.Min(from, at);
        }

        var end = Math.Max(split.EndNs, dropped?.Until ?? 0);
        return split with
        {
            Deposed = deposed,
            AcknowledgedNs = dropped?.Length,
            ExposedNs = rules.CommitsAlone ? end - Math.Max(from, since) : null,
        };
    }

    private static RoleSpan? Demotion(SplitBrain split, RoleTimeline roles) => split.Nodes.SelectMany(roles.Of)
        .Where(span => span.Role == NodeRole.Replica && span.FirstNs > split.EndNs).MinBy(span => span.FirstNs);

    /// <summary>
    /// Returns true if a write was lost although a later one was kept. One primary can lose only the end of its log,
    /// so two primaries accepted these writes. Reads during the rivalry prove nothing, since either node may answer.
    /// </summary>
    private static bool HasDiverged(Rivalry rivalry, List<WriteFate> fates)
    {
        var own = fates.FindAll(fate => fate.ReadNs > rivalry.Periods[^1].Until
            && rivalry.Periods.Any(period => period.From <= fate.Write.From && fate.Write.Until <= period.Until));
        var firstLost = own.Where(fate => !fate.WasKept).Min(fate => (long?)fate.Write.Until);
        return own.Exists(fate => fate.WasKept && fate.Write.From > firstLost);
    }

    /// <summary>Judges the acknowledged writes of these periods, if nothing else changed their keys since.</summary>
    private static IEnumerable<WriteFate> FatesOf(IEnumerable<HistoryOperation> part, List<Period> during)
    {
        Dictionary<long, HistoryOperation> writes = [];
        foreach (var write in part.Where(each => each is { Kind: HistoryKind.Write, Outcome: Outcome.Ok }))
        {
            if (new Period(write.InvokeNanos, write.CompleteNanos).Among(during).Any())
            {
                writes[write.Key] = write;
            }
        }

        Dictionary<long, HistoryOperation> lastReads = [];
        foreach (var operation in part)
        {
            if (!writes.TryGetValue(operation.Key, out var write) || operation == write)
            {
                continue;
            }

            if (operation is { Kind: HistoryKind.Read, Outcome: Outcome.Ok })
            {
                lastReads[operation.Key] = operation;
            }
            else if (operation.Kind != HistoryKind.Read && MayReplace(operation, write))
            {
                writes.Remove(operation.Key);
            }
        }

        return
            from write in writes.Values
            where lastReads.ContainsKey(write.Key)
            let read = lastReads[write.Key]
            let period = new Period(write.InvokeNanos, write.CompleteNanos)
            select new WriteFate(period, read.InvokeNanos, WasKept: read.Value == write.Value);
    }

    private static bool MayReplace(HistoryOperation other, HistoryOperation write) =>
        other.Outcome == Outcome.Unknown || (other.Outcome == Outcome.Ok && other.CompleteNanos >= write.InvokeNanos);

    private readonly record struct WriteFate(Period Write, long ReadNs, bool WasKept);
}
