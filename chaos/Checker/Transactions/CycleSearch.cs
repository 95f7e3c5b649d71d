using System.Runtime.InteropServices;

namespace Testbed.Checker;

/// <summary>The kinds of dependency that a cycle may contain. Each shape includes the previous ones.</summary>
internal enum CycleShape : byte
{
    Writes,
    WritesAndReads,
    NonadjacentAntiDependencies,
    Any,
}

internal readonly record struct CycleRule(CycleShape Shape, bool HasRealtime)
{
    public bool Allows(DependencyKind kind) => kind switch
    {
        DependencyKind.WriteRead => Shape >= CycleShape.WritesAndReads,
        DependencyKind.ReadWrite => Shape >= CycleShape.NonadjacentAntiDependencies,
        DependencyKind.Realtime => HasRealtime,
        _ => true,
    };
}

/// <summary>
/// Finds dependency cycles that match a rule. Tarjan's algorithm finds the strongly connected components in linear
/// time, and breadth-first search then finds a short cycle in each. A step limit applies only to the search for shorter
/// cycles, so detection is always complete.
/// </summary>
/// <remarks>
/// The search uses three states per node. The first is the node itself. The second is the node when reached through an
/// anti-dependency, if the rule forbids two in a row. The third is the node's start time, which has edges to the node
/// and to the next start time, and so encodes real-time order.
/// </remarks>
internal sealed class CycleSearch(DependencyGraph graph, CancellationToken cancel)
{
    private const int States = 3;
    private const int AfterAntiDependency = 1;
    private const int Moment = 2;
    private const int None = -1;
    private const int End = -2;
    private const long MaxShorteningSteps = 20_000_000;

    // Each state's mark in Tarjan's algorithm: 0 if unvisited, its low-link while it is on the stack, and finally the
    // bitwise complement of its component's root.
    private readonly int[] _marks = new int[graph.Count * States];
    private readonly List<int> _open = [];
    private readonly List<(int State, int Rank, int Next)> _path = [];
    private readonly List<(int State, int Parent, int Depth)> _queue = [];
    private readonly HashSet<int> _queued = [];
    private CycleRule _rule;
    private long _stepsLeft;

    /// <summary>Returns the nodes of a shortest cycle in each strongly connected component.</summary>
    public IEnumerable<List<int>> Cycles(CycleRule rule)
    {
        (_rule, _stepsLeft) = (rule, MaxShorteningSteps);
        Array.Clear(_marks);

        // Start at the last node. Most edges lead to later nodes, so this keeps the search stack shallow.
        for (var node = graph.Count - 1; node >= 0; node--)
        {
            cancel.ThrowIfCancellationRequested();
            if (_marks[node * States] == 0 && ComponentsFrom(node * States) is { } components)
            {
                foreach (var component in components)
                {
                    yield return Shortest(component);
                }
            }
        }
    }

    /// <summary>
    /// Returns a state's successor at the given index, <see cref="None"/> if the rule forbids that edge, or
    /// <see cref="End"/> if there are no more edges.
    /// </summary>
    private int Successor(int state, int index)
    {
        var (node, part) = Math.DivRem(state, States);
        if (part == Moment)
        {
            return index switch { 0 => node * States, 1 => MomentOf(node + 1), _ => End };
        }

        var degree = graph.Degree(node);
        if (index >= degree)
        {
            return index == degree && _rule.HasRealtime ? MomentOf(graph.FirstAfter(node)) : End;
        }

        var (to, kind) = graph.Edge(node, index);
        return !_rule.Allows(kind) ? None
            : kind != DependencyKind.ReadWrite || _rule.Shape == CycleShape.Any ? to * States
            : part == AfterAntiDependency ? None
            : (to * States) + AfterAntiDependency;
    }

    private int MomentOf(int node) => node < graph.Count ? (node * States) + Moment : End;

    /// <summary>
    /// Runs Tarjan's algorithm from a root. Returns the sorted node states of each component that has a cycle, or null
    /// if there is none.
    /// </summary>
    private List<int[]>? ComponentsFrom(int root)
    {
        List<int[]>? components = null;
        Enter(root);
        while (_path.Count > 0)
        {
            ref var top = ref CollectionsMarshal.AsSpan(_path)[^1];
            var (state, rank) = (top.State, top.Rank);
            var next = Successor(state, top.Next++);
            if (next >= 0 && _marks[next] == 0)
            {
                // Revisit this edge after returning from the successor.
                top.Next--;
                Enter(next);
            }
            else if (next >= 0 && _marks[next] > 0)
            {
                _marks[state] = Math.Min(_marks[state], _marks[next]);
            }
            else if (next == End)
            {
                _path.RemoveAt(_path.Count - 1);
                if (_marks[state] == rank)
                {
                    var members = CollectionsMarshal.AsSpan(_open)[(rank - 1)..];
                    foreach (var member in members)
                    {
                        _marks[member] = ~state;
                    }

                    if (members.Length > 1)
                    {
                        (components ??= []).Add([.. members.ToArray().Where(s => s % States == 0).Order()]);
                    }

                    CollectionsMarshal.SetCount(_open, rank - 1);
                }
            }
        }

        return components;

        void Enter(int state)
        {
            _open.Add(state);
            _marks[state] = _open.Count;
            _path.Add((state, _open.Count, 0));
        }
    }

    private List<int> Shortest(int[] component)
    {
        var best = ShortestThrough(component[0], component, int.MaxValue)!;
        for (var i = 1; i < component.Length && best.Count > 2 && _stepsLeft > 0; i++)
        {
            best = ShortestThrough(component[i], component, best.Count - 1) ?? best;
        }

        // Rotate the cycle so that it starts with the earliest transaction.
        best = WithoutLoops(best);
        var first = best.IndexOf(best.Min());
        return [.. best[first..].Concat(best[..first]).Select(state => state / States)];
    }

    /// <summary>
    /// Finds the shortest cycle through a state by breadth-first search. A real-time edge reaches any later node in a
    /// single step.
    /// </summary>
    private List<int>? ShortestThrough(int start, int[] component, int maxLength)
    {
        foreach (var (state, _, _) in _queue)
        {
            _queued.Remove(state);
        }

        _queue.Clear();
        _queue.Add((start, -1, 1));
        var later = component.Length;
        for (var at = 0; at < _queue.Count; at++)
        {
            var (state, _, depth) = _queue[at];
            for (var index = 0; Successor(state, index) is not End and var next; index++, _stepsLeft--)
            {
                var isMoment = next % States == Moment;
                if (isMoment ? start >= next - Moment : next == start)
                {
                    List<int> cycle = [];
                    for (var back = at; back >= 0; back = _queue[back].Parent)
                    {
                        cycle.Add(_queue[back].State);
                    }

                    cycle.Reverse();
                    return cycle;
                }

                if (depth == maxLength || next == None)
                {
                    continue;
                }

                for (; isMoment && later > 0 && component[later - 1] >= next - Moment; _stepsLeft--)
                {
                    Queue(component[--later], at, depth + 1);
                }

                if (!isMoment && _marks[next] == _marks[start])
                {
                    Queue(next, at, depth + 1);
                }
            }
        }

        return null;

        void Queue(int state, int parent, int depth)
        {
            if (_queued.Add(state))
            {
                _queue.Add((state, parent, depth));
            }
        }
    }

    /// <summary>
    /// Shortens a cycle that visits the same node twice, in two different states. The sub-cycle that starts at the
    /// state reached through an anti-dependency still satisfies the rule.
    /// </summary>
    private static List<int> WithoutLoops(List<int> cycle)
    {
        Dictionary<int, int> places = [];
        for (var second = 0; second < cycle.Count; second++)
        {
            if (!places.TryAdd(cycle[second] / States, second))
            {
                var first = places[cycle[second] / States];
                cycle = cycle[first] % States == AfterAntiDependency
                    ? cycle[first..second] : [.. cycle[second..], .. cycle[..first]];
                places.Clear();
                second = -1;
            }
        }

        return cycle;
    }
}
