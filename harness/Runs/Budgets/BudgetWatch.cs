using Testbed.Faults;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Stores;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Runs.Budgets;

/// <summary>
/// Tracks the fault budget (how many more nodes may fail) at each sample. The start time of some faults, such as cut
/// links, becomes known only seconds later. The recorded budget is therefore computed with a delay, while the live view
/// shows a provisional value. External stores have no budget, since they do not report which data their nodes hold.
/// </summary>
/// <param name="statuses">Returns the node statuses from the latest sample.</param>
/// <param name="faults">Returns the current fault records.</param>
internal sealed class BudgetWatch(
    StoreSetup store, BuiltInNode builtIn, Func<IReadOnlyList<NodeStatus?>> statuses,
    Func<IReadOnlyList<FaultRecord>> faults)
{
    /// <summary>
    /// The number of samples (10 s) to wait before recording the budget. Confirming that a fault took effect takes at
    /// most half as long.
    /// </summary>
    private const int KnownAfter = 40;

    private readonly FaultBudget _shown = new(store.System, builtIn, store.Layout, IsVolatile(store));
    private readonly FaultBudget _kept = new(store.System, builtIn, store.Layout, IsVolatile(store));
    private readonly Queue<Sample> _waiting = [];
    private readonly List<BudgetRow> _rows = [];
    private volatile BudgetRow? _last;

    /// <summary>The latest provisional budget, or null before the first sample.</summary>
    public BudgetRow? Last => _last;

    public void Add(IReadOnlyList<NodeRow> sample)
    {
        var said = statuses();
        if (said.Count != store.Nodes || sample.Count != store.Nodes)
        {
            return;
        }

        var next = new Sample(sample[0].TNs, [.. sample.Select(node => node.State)], [.. said]);
        _last = Judge(_shown, next);
        _waiting.Enqueue(next);
        Settle(KnownAfter);
    }

    /// <summary>Returns all recorded rows. Call this after sampling has stopped.</summary>
    public IReadOnlyList<BudgetRow> Finish()
    {
        Settle(0);
        return _rows;
    }

    private void Settle(int waiting)
    {
        while (_waiting.Count > waiting)
        {
            _rows.Add(Judge(_kept, _waiting.Dequeue()));
        }
    }

    private BudgetRow Judge(FaultBudget budget, Sample sample)
    {
        var inForce = faults().Where(fault =>
            fault.AppliedNanos <= sample.TNs && !(fault.HealedNanos <= sample.TNs)).ToList();
        // The nodes that a ring partition isolates depend on the current leader, so ignore ring faults here and use the
        // status that each node reports.
        return budget.Next([.. sample.States.Select((state, node) => new SeenNode(
            state, sample.Said[node],
            inForce.Exists(f => f.Fault.Kind.TakesAway && f.Fault.Target.Kind != TargetKind.Ring
                && f.Away(store.Nodes).Contains(node)),
            inForce.Exists(f => f.Node == node && Empties(f.Fault.Kind))))]) with { TNs = sample.TNs };
    }

    private bool Empties(FaultKind kind) => kind.Empties || (IsVolatile(store) && kind.EndsNode);

    /// <summary>Returns true if a node loses all its data when it exits.</summary>
    private static bool IsVolatile(StoreSetup store) => store.Level == Durability.Memory;

    private sealed record Sample(
        long TNs, IReadOnlyList<string> States, IReadOnlyList<NodeStatus?> Said);
}
