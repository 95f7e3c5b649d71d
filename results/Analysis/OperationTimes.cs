using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// When each operation was due and how long it took, in 8 bytes: faults begin and end at times that no
/// histogram knows in advance.
/// </summary>
public sealed class OperationTimes
{
    private readonly Dictionary<(bool IsRead, long Window), List<(int Offset, float Latency)>> _windows = [];

    /// <summary>
    /// What windows alone tell, for runs that kept no more: each operation is due when its window begins, and
    /// takes as long as the next percentile above it.
    /// </summary>
    public static OperationTimes Of(IEnumerable<WindowRow> windows)
    {
        var times = new OperationTimes();
        foreach (var row in windows)
        {
            var (isRead, isGood) = (OperationNames.IsRead(row.Operation), OutcomeNames.IsGood(row.Outcome));
            for (var rank = 1; rank <= Math.Min(row.Count, int.MaxValue - 1); rank++)
            {
                var micros = rank <= LatencyPoint.Rank(row.Count, 500) ? row.LatencyP50Us
                    : rank <= LatencyPoint.Rank(row.Count, 990) ? row.LatencyP99Us : row.LatencyMaxUs;
                times.Add(isRead, row.TNs, isGood ? (long)((micros ?? 0) * 1000) : null);
            }
        }

        return times;
    }

    /// <summary>Takes an operation, in any order; one that did not succeed has no latency.</summary>
    public void Add(bool isRead, long dueNanos, long? latencyNanos)
    {
        var (window, offset) = Math.DivRem(Math.Max(0, dueNanos), WindowRow.LengthNanos);
        if (!_windows.TryGetValue((isRead, window), out var operations))
        {
            _windows.Add((isRead, window), operations = []);
        }

        operations.Add(((int)offset, latencyNanos ?? float.PositiveInfinity));
    }

    /// <summary>The reads, or the writes, that were due in a stretch of time.</summary>
    public IEnumerable<(long DueNanos, double LatencyNanos)> Due(
        bool isRead, long fromNanos, long untilNanos) =>
        from window in _windows
        let start = window.Key.Window * WindowRow.LengthNanos
        where window.Key.IsRead == isRead && start + WindowRow.LengthNanos > fromNanos && start < untilNanos
        from operation in window.Value
        where start + operation.Offset >= fromNanos && start + operation.Offset < untilNanos
        select (start + operation.Offset, (double)operation.Latency);
}
