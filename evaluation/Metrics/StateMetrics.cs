using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>A state through which a round with kills passes.</summary>
/// <param name="Key">The prefix of its metrics' keys.</param>
internal sealed record OutageState(string Key, string Words, string Phase)
{
    public static OutageState Healthy { get; } = new("before_kills", "before the kills", PhaseNames.Steady);

    public static OutageState NodesDown { get; } = new("nodes_down", "nodes down", PhaseNames.Degraded);

    public static OutageState Rebuilding { get; } = new("rebuilding", "rebuilding", PhaseNames.Recovery);

    public static IReadOnlyList<OutageState> All { get; } = [Healthy, NodesDown, Rebuilding];
}

/// <summary>The metrics that say what a failure costs in each <see cref="OutageState"/>.</summary>
internal static class StateMetrics
{
    /// <summary>A state is measured only in a run whose nodes stayed down for longer than the kills' effect.</summary>
    private const long ShortestOutageNanos = 2_000_000_000;

    public static IEnumerable<Metric> Of(RoundRuns round)
    {
        IEnumerable<Metric> ofClients = Metrics.For(round.Runs).Where(metric =>
            metric.Key == Metrics.Goodput || (metric.IsPrimary && metric.Latency?.Point == LatencyPoint.P99));
        return
            from metric in ofClients.Append(Metrics.Get(Metrics.StoredTotal))
            from state in OutageState.All
            let inState = In(state, metric)
            where round.Runs.Any(run => inState.Value(run) is not null)
            select inState;
    }

    private static Metric In(OutageState state, Metric metric)
    {
        return new Metric($"{state.Key}_{metric.Key}", $"{metric.Label}, {state.Words}", metric.Direction, Value, metric.Format)
        {
            Parent = metric, State = state, AlphaWeight = 0.5,
        };

        double? Value(RunAnalysis run)
        {
            if (!run.Run.PlannedFaults.Any(fault => fault.HealAtNanos - fault.AtNanos >= ShortestOutageNanos))
            {
                return null;
            }

            return metric.Key == Metrics.StoredTotal ? StoredPerByte(run.Run, state)
                : metric.Limit!.Of(run.Run.Summary, state.Phase).Value;
        }
    }

    /// <summary>
    /// Returns what the running nodes store per byte of data at the end of a state. A rebuild is complete only in the
    /// first sample after it.
    /// </summary>
    private static double? StoredPerByte(RunData run, OutageState state)
    {
        if (run.Summary.Phases.LastOrDefault(phase => phase.Name == state.Phase) is not { } span)
        {
            return null;
        }

        NodeRow?[] samples =
        [
            .. run.Nodes.GroupBy(row => row.Node).Select(node => state == OutageState.Rebuilding
                ? node.FirstOrDefault(row => row.TNs >= span.EndNs) : node.LastOrDefault(row => row.TNs < span.EndNs)),
        ];

        NodeRow?[] running = state == OutageState.NodesDown
            ? Array.FindAll(samples, row => row?.State != NodeRow.Down) : samples;
        bool isKnown = running.Length > 0 && running.All(row => row?.StoreUsedBytes is not null);
        return isKnown && run.Summary.Bytes.LogicalBytes is > 0 and long logical
            ? (double?)running.Sum(row => row!.StoreUsedBytes) / logical : null;
    }
}
