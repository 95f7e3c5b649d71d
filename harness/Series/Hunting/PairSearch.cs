using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Results;
using static Testbed.Faults.FaultKinds;

namespace Testbed.Harness.Series.Hunting;

/// <summary>A fault that can be half of a pair: a kind and a role, such as <c>kill:leader</c>.</summary>
internal sealed record PairedFault(FaultKind Kind, string Target)
{
    public bool HitsAll => Target == "all";

    public override string ToString() => $"{Kind}:{Target}";
}

internal sealed record OrderedPair(PairedFault First, PairedFault Second, bool CanOverlap)
{
    /// <summary>The planned start times of the two faults, for each repetition in a run.</summary>
    public IReadOnlyList<(long FirstNanos, long SecondNanos)> Starts { get; init; } = [];

    public HuntPair Named(bool overlaps) => new(First.ToString(), Second.ToString(), overlaps);

    /// <summary>Returns the repetitions in which both faults took effect in order, as their records show.</summary>
    public IEnumerable<HuntPair> TriedIn(RunData run)
    {
        var whole = HuntRow.WholeFaults(run.Summary).Select(fault => fault.Id).ToHashSet();
        var rows = run.Faults.Where(row => whole.Contains(row.Id)).ToDictionary(row => row.Id);
        var planned = run.PlannedFaults.ToLookup(fault => (fault.Kind, fault.AtNanos), fault => fault.Id);
        return from start in Starts
               let first = Applied(First, start.FirstNanos)
               let second = Applied(Second, start.SecondNanos)
               where second?.AppliedNs > first?.AppliedNs
               let overlaps = second!.AppliedNs < (first!.HealRequestedNs ?? long.MaxValue)
               where !overlaps || first.Kind != second.Kind || first.Node != second.Node
               select Named(overlaps);

        // A fault of all nodes has one row per node. It counts from the last row, and only if all were down at once.
        FaultRow? Applied(PairedFault fault, long atNanos)
        {
            var parts = planned[(fault.Kind, atNanos)].Select(id => rows.GetValueOrDefault(id)).ToList();
            var last = parts.MaxBy(part => part?.AppliedNs);
            return parts.Exists(part => part is null || part.HealedNs < last!.AppliedNs) ? null : last;
        }
    }
}

/// <summary>Chooses pairs of faults, so that every pair gets a run before any gets another. Performs no I/O.</summary>
internal sealed class PairSearch(HuntCluster cluster)
{
    private static readonly PairedFault[] Faults =
    [
        new(Kill, "all"), new(Kill, "primary"), new(Partition, "primary"), new(Pause, "primary"),
        new(PowerOff, "all"), new(Kill, "replica"), new(Partition, "replica"),
    ];

    private readonly OrderedDictionary<OrderedPair, int> _runs =
        new(PairsOf(cluster).Select(pair => KeyValuePair.Create(pair, 0)));

    public IEnumerable<HuntPair> Names =>
        _runs.Keys.SelectMany(pair => new[] { pair.Named(pair.CanOverlap), pair.Named(false) }).Distinct();

    /// <summary>Returns the next pair whose kinds the schedule supports, or null if there is none.</summary>
    public OrderedPair? Next(Schedule schedule)
    {
        var due = _runs.Keys
            .Where(pair => schedule.Kinds.Contains(pair.First.Kind) && schedule.Kinds.Contains(pair.Second.Kind))
            .GroupBy(pair => _runs[pair]).MinBy(alike => alike.Key)?.ToList();
        if (due is null)
        {
            return null;
        }

        var next = due.Find(IsClassic) ?? schedule.Any(due);
        _runs[next]++;
        return next;
    }

    /// <summary>
    /// Returns true for the pairs that begin each round. A leader that is cut off accepts writes that no other node
    /// has. A restart of all nodes then tests what they stored, and the loss of its successor tests whom they elect.
    /// </summary>
    private static bool IsClassic(OrderedPair pair) =>
        pair is { First.Target: "primary", Second.Target: "primary" or "all" } && pair.First.Kind == Partition
        && (pair.Second.Kind == Kill || pair.Second.Kind == Partition);

    private static List<OrderedPair> PairsOf(HuntCluster cluster)
    {
        var faults = Faults.Where(fault => cluster.Limits.Tolerance > 0 && cluster.Kinds.Contains(fault.Kind))
            .Where(fault => cluster.SurvivesOutage || !fault.HitsAll)
            .Select(fault => cluster.Limits.HasLeader || fault.HitsAll ? fault : fault with { Target = "any" })
            .Distinct().ToList();
        return [.. faults.SelectMany(_ => faults, (one, next) => new OrderedPair(one, next, CanOverlap(one, next)))];

        // A node that is killed or paused cannot get a second fault, but one that is cut off can.
        bool CanOverlap(PairedFault first, PairedFault second) =>
            (cluster.SurvivesOutage || cluster.Limits.Tolerance > 1)
            && !first.HitsAll && (!second.HitsAll || first.Kind == Partition);
    }
}
