using Testbed.Faults;

namespace Testbed.Injectors;

/// <summary>
/// Keeps the number of unavailable nodes within the cluster's fault tolerance. A node that restarted without its data
/// counts as unavailable until it has caught up, because another fault in that period could destroy the last copy of a
/// record. A fixed schedule cannot prevent this, since catch-up time is not known in advance.
/// </summary>
/// <param name="tolerance">The number of nodes that may be down or missing data at the same time.</param>
/// <param name="restartsEmpty">True if every node loses its data when it restarts.</param>
/// <param name="hasCaughtUp">Given a fault id, returns true if the affected node has caught up since that fault was
/// healed.</param>
public sealed class ToleranceGuard(int tolerance, bool restartsEmpty, Func<int, bool> hasCaughtUp)
{
    private readonly Lock _lock = new();

    /// <summary>The admitted faults, oldest first, with one entry per affected node.</summary>
    private readonly List<Admitted> _admitted = [];

    private readonly record struct Admitted(int FaultId, int Node, bool Empties, FaultState State);

    /// <summary>
    /// Returns true if the cluster can also tolerate losing these nodes, and then counts them as unavailable.
    /// </summary>
    public bool TryAdmit(PlannedFault fault, params int[] nodes)
    {
        if (!fault.Kind.TakesAway)
        {
            return true;
        }

        lock (_lock)
        {
            var others = _admitted.Select(each => each.Node).Distinct().Except(nodes);
            if (others.Count(Lacks) + nodes.Length > tolerance)
            {
                return false;
            }

            var empties = fault.Kind.Empties || fault.Corruption is not null || (restartsEmpty && fault.Kind.EndsNode);
            _admitted.AddRange(
                nodes.Select(node => new Admitted(fault.Id, node, empties, FaultState.Requested)));
            return true;
        }
    }

    public void Updated(FaultRecord record)
    {
        lock (_lock)
        {
            for (var place = 0; place < _admitted.Count; place++)
            {
                if (_admitted[place].FaultId == record.Fault.Id)
                {
                    _admitted[place] = _admitted[place] with { State = record.State };
                }
            }
        }
    }

    // Returns true if the node has an active fault, or has lost its data and not yet caught up. Further faults may
    // interrupt its recovery, so catching up after any later fault also counts. Faults that were not applied are
    // ignored.
    private bool Lacks(int node)
    {
        var met = _admitted.FindAll(each => each.Node == node && each.State != FaultState.NotApplied);
        var emptied = met.FindLastIndex(each => each.Empties);
        return met.Exists(each => each.State != FaultState.Healed)
            || (emptied >= 0 && !met.Skip(emptied).Any(each => hasCaughtUp(each.FaultId)));
    }
}
