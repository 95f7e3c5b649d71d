using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// When each operation was due and how long it took, in 8 bytes: faults begin and end at times that no
/// histogram knows in advance.
/// </summary>
public sealed class OperationTimes
{
    /// <summary>A million operations a second: a file that claims more was edited.</summary>
    private const int MaxPerRow = 100_000;

    private readonly Dictionary<(OperationType Type, long Window),
    List<(int Offset, float Latency)>> _windows =
        [];

    /// <summary>
    /// What windows alone tell, for runs that kept no more: each operation is due when its window begins, and
    /// takes as long as the next percentile above it.
    /// </summary>
    public static OperationTimes Of(IEnumerable<WindowRow> windows)
    {
        var times = new OperationTimes();
        foreach (var row in windows)
        {
            var isGood = OutcomeNames.IsAnswer(row.Outcome);
            var type = OperationNames.Find(row.Operation);
            for (var rank = 1; type is not null && rank <= Math.Min(row.Count, MaxPerRow); rank++)
            {
                var micros = rank <= LatencyPoint.Rank(row.Count, 500) ? row.LatencyP50Us
                    : rank <= LatencyPoint.Rank(row.Count, 990) ? row.LatencyP99Us : row.LatencyMaxUs;
                times.Add(type.Value, row.TNs, isGood ? (long)((micros ?? 0) * 1000) : null);
            }
        }

        return times;
    }

    /// <summary>Takes an operation, in any order; one that did not succeed has no latency.</summary>
    public void Add(OperationType type, long dueNanos, long? latencyNanos)
    {
        var (window, offset) = Math.DivRem(Math.Max(0, dueNanos), WindowRow.LengthNanos);
        if (!_windows.TryGetValue((type, window), out var operations))
        {
            _windows.Add((type, window), operations = []);
        }

        operations.Add(((int)offset, latencyNanos ?? float.PositiveInfinity));
    }

    /// <summary>What became of each kind of operation that was due in a stretch of time.</summary>
    public IReadOnlyList<SpanMetrics> Within(long fromNanos, long untilNanos)
    {
        var kinds = new List<SpanMetrics>();
        foreach (var type in Enum.GetValues<OperationType>())
        {
            var (latencies, answered) = (new List<float>(), 0L);
            foreach (var (due, latency) in Due(other => other == type, fromNanos, untilNanos))
            {
                latencies.Add(latency);
                answered += latency <= untilNanos - due ? 1 : 0;
            }

            if (latencies.Count > 0)
            {
                latencies.Sort();
                double p99 = latencies[(int)LatencyPoint.Rank(latencies.Count, 990) - 1];
                kinds.Add(new SpanMetrics(
                    OperationNames.Of(type), latencies.Count, answered,
                    double.IsFinite(p99) ? p99 / 1000 : null));
            }
        }

        return kinds;
    }

    /// <summary>
    /// When both a read and a write that were due in a stretch of time had succeeded, as far as any was due;
    /// null: never.
    /// </summary>
    public long? FirstSuccess(long fromNanos, long untilNanos)
    {
        double?[] ends = [First(isRead: true), First(isRead: false)];
        return ends.Max() is { } both && double.IsFinite(both) ? (long)both : null;

        double? First(bool isRead) =>
            Due(type => OperationNames.IsRead(type) == isRead, fromNanos, untilNanos)
            .Min(operation => (double?)operation.Due + operation.Latency);
    }

    private IEnumerable<(long Due, float Latency)> Due(
        Func<OperationType, bool> wanted, long fromNanos, long untilNanos) =>
        from window in _windows
        let start = window.Key.Window * WindowRow.LengthNanos
        where wanted(window.Key.Type) && start + WindowRow.LengthNanos > fromNanos && start < untilNanos
        from operation in window.Value
        where start + operation.Offset >= fromNanos && start + operation.Offset < untilNanos
        select (start + operation.Offset, operation.Latency);
}
