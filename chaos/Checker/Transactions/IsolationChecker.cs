using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// Finds the anomalies in a history of list-append transactions, and the isolation levels it satisfies.
/// </summary>
/// <remarks>
/// <para>Each read of a list reveals the order of the appends to it. The checker uses this to infer write-write,
/// write-read and read-write dependencies between transactions, adds real-time order, and searches the graph for
/// cycles. The kinds of edge in a cycle determine the anomaly, and thus the levels that it violates.</para>
/// <para>There are no false positives. The only violation that can be missed is, under snapshot isolation, two
/// concurrent appends to a list that no read observes. A final read of every list rules this case out.</para>
/// </remarks>
public static class IsolationChecker
{
    public static IsolationResult Check(TransactionHistory history, CancellationToken cancel = default)
    {
        ArgumentNullException.ThrowIfNull(history);
        SortedDictionary<AnomalyKind, AnomalyTally> found = [];
        var order = new ListOrder(history);
        var counts = new CheckCounts { Operations = history.Count, Keys = history.KeyCount };
        var graph = Infer(history, order, Report, ref counts, cancel);
        var search = new CycleSearch(graph, cancel);

        // If the most general rule finds no cycle, as with any correct store, skip the narrower rules.
        foreach (var hasRealtime in (bool[])[true, false])
        {
            if (!search.Cycles(new CycleRule(CycleShape.Any, hasRealtime)).Any())
            {
                break;
            }

            foreach (var rule in Enum.GetValues<CycleShape>().Select(shape => new CycleRule(shape, hasRealtime)))
            {
                foreach (var nodes in search.Cycles(rule))
                {
                    Dependency[] cycle =
                        [.. nodes.Select((node, i) => Between(graph, node, nodes[(i + 1) % nodes.Count], rule))];

                    // Count each cycle only under the narrowest rule that matches it.
                    if (Classify(cycle) is var (kind, narrowest) && narrowest == rule)
                    {
                        Report(new IsolationAnomaly(kind, [.. cycle.Select(edge => edge.From)]) { Cycle = cycle });
                    }
                }
            }
        }

        return new IsolationResult(
            [.. found.Values.Select(tally => tally with { Example = WithReasons(tally.Example, history, order) })],
            order.Undecided, counts);

        void Report(IsolationAnomaly anomaly) => found[anomaly.Kind] = found.TryGetValue(anomaly.Kind, out var tally)
            ? new(tally.Count + 1, Rank(anomaly).CompareTo(Rank(tally.Example)) < 0 ? anomaly : tally.Example)
            : new(1, anomaly);

        static (int, int) Rank(IsolationAnomaly anomaly) => (anomaly.Transactions.Count, anomaly.Transactions[0]);
    }

    private static DependencyGraph Infer(
        TransactionHistory history, ListOrder order, Action<IsolationAnomaly> report, ref CheckCounts counts,
        CancellationToken cancel)
    {
        List<(int, int)> edges = new(history.Steps.Length * 2);
        Action<Dependency> depend = edge => edges.Add((edge.From, DependencyGraph.Pack(edge.To, edge.Kind)));
        for (var key = 0; key < history.KeyCount; key++)
        {
            cancel.ThrowIfCancellationRequested();
            order.Infer(key, depend, report);
            order.Count(ref counts);
        }

        OrderTies(history, depend);
        return new DependencyGraph(history, edges);
    }

    /// <summary>
    /// Orders consecutive transactions of a process, even if a coarse clock shows no gap between them.
    /// </summary>
    private static void OrderTies(TransactionHistory history, Action<Dependency> depend)
    {
        Dictionary<int, int> latest = [];
        for (var number = 0; number < history.Count; number++)
        {
            var next = history[number];
            if (next.Outcome != Outcome.Ok)
            {
                continue;
            }

            if (latest.TryGetValue(next.Process, out var last) && history[last].CompleteNanos == next.InvokeNanos)
            {
                depend(new Dependency(last, number, DependencyKind.Realtime));
            }

            latest[next.Process] = number;
        }
    }

    /// <summary>Returns the edge between two nodes that yields the most severe anomaly.</summary>
    private static Dependency Between(DependencyGraph graph, int from, int to, CycleRule rule) => new(
        graph.TransactionAt(from), graph.TransactionAt(to),
        Enumerable.Range(0, graph.Degree(from)).Select(index => graph.Edge(from, index))
            .Where(edge => edge.To == to).Select(edge => edge.Kind)
            .Concat(to >= graph.FirstAfter(from) ? [DependencyKind.Realtime] : [])
            .Where(rule.Allows).Min());

    private static (AnomalyKind Kind, CycleRule Narrowest) Classify(Dependency[] cycle)
    {
        var antiDependencies = cycle.Count(edge => edge.Kind == DependencyKind.ReadWrite);
        var areAdjacent = cycle.Where((edge, i) =>
            edge.Kind == DependencyKind.ReadWrite && cycle[(i + 1) % cycle.Length].Kind == edge.Kind).Any();
        var (plain, realtime, shape) = antiDependencies switch
        {
            0 when cycle.Any(edge => edge.Kind == DependencyKind.WriteRead) =>
                (AnomalyKind.G1c, AnomalyKind.G1cRealtime, CycleShape.WritesAndReads),
            0 => (AnomalyKind.G0, AnomalyKind.G0Realtime, CycleShape.Writes),
            1 => (AnomalyKind.GSingle, AnomalyKind.GSingleRealtime, CycleShape.NonadjacentAntiDependencies),
            _ when areAdjacent => (AnomalyKind.G2Item, AnomalyKind.G2ItemRealtime, CycleShape.Any),
            _ => (AnomalyKind.GNonadjacent, AnomalyKind.GNonadjacentRealtime, CycleShape.NonadjacentAntiDependencies),
        };
        var hasRealtime = cycle.Any(edge => edge.Kind == DependencyKind.Realtime);
        return (hasRealtime ? realtime : plain, new CycleRule(shape, hasRealtime));
    }

    /// <summary>
    /// Fills in the keys and values of a reported cycle. The graph does not store them, so they are inferred again.
    /// </summary>
    private static IsolationAnomaly WithReasons(IsolationAnomaly anomaly, TransactionHistory history, ListOrder order)
    {
        var reasons = anomaly.Cycle.ToDictionary(edge => edge);
        var keys = anomaly.Cycle.SelectMany(edge => history.StepsOf(edge.From).ToArray()).Select(step => step.Key);
        foreach (var key in keys.Distinct())
        {
            order.Infer(key, Keep, _ => { });
        }

        return anomaly with { Cycle = [.. anomaly.Cycle.Select(edge => reasons[edge])] };

        void Keep(Dependency reason)
        {
            var edge = new Dependency(reason.From, reason.To, reason.Kind);
            if (reasons.ContainsKey(edge))
            {
                reasons[edge] = reason;
            }
        }
    }
}
