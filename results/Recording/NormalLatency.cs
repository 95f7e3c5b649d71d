using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// Learns how quickly each node answers reads and writes when nothing is queued, so that distance is not mistaken for
/// a stall or a backlog. Not thread-safe.
/// </summary>
/// <remarks>It stops learning early in the measurement, and at its first fault at the latest. Otherwise a successor
/// whose first answers come from a backlog would count as distant.</remarks>
internal sealed class NormalLatency
{
    private const int FewestAnswers = 100;
    private const long DistantNanos = 20_000_000;

    /// <summary>A distant node may need several round trips, of which its quickest answer shows only one.</summary>
    private const int MaxRoundTrips = 3;

    private readonly WindowWaits _waits = new();
    private Lowest _reads = new();
    private Lowest _writes = new();

    /// <summary>The start of the measurement, or null until it is known.</summary>
    public long? OriginNanos { get; set; }

    /// <summary>The time of the measurement's first fault, or null until there is one.</summary>
    public long? FaultNanos { get; set; }

    /// <summary>The number of answers that were not held up by a backlog.</summary>
    public long PromptAnswers { get; private set; }

    /// <inheritdoc cref="RunConditions.Waits"/>
    public WindowWaits? Waits => _reads.IsAnyDistant || _writes.IsAnyDistant ? _waits : null;

    /// <summary>Returns true if the distance of a node with the given normal latency explains a latency.</summary>
    public static bool Explains(long normalNanos, long tookNanos) => tookNanos < MaxRoundTrips * normalNanos;

    public void Forget()
    {
        _reads = new Lowest();
        _writes = new Lowest();
    }

    /// <summary>Adds a completed operation. Returns the normal latency of its kind at its node, or 0.</summary>
    public long Add(in CompletedOperation operation, long latencyNanos, long serviceNanos)
    {
        var isRead = OperationNames.IsRead(operation.Type);
        var kind = isRead ? _reads : _writes;
        var isLearning = kind.Count < FewestAnswers
            || !(operation.IntendedNanos >= OriginNanos + RecoveryMetrics.MinBaselineNanos);
        var isAfterFault = operation.EndNanos > FaultNanos;
        if (isLearning && !isAfterFault && operation.Outcome.IsAnswer())
        {
            kind.Add(operation.Node, serviceNanos);
        }

        // Loading the records has shown the writes' latency, even if the very first reads meet a stall.
        var known = kind.Count == 0 && isAfterFault ? _writes : kind;
        var normal = known.Of(operation.Node) ?? known.OfAny;
        normal = Math.Min(normal, _writes.Of(operation.Node) ?? normal);
        if (operation.Outcome.IsAnswer())
        {
            _waits.Add(isRead, operation.IntendedNanos, latencyNanos - normal);
            PromptAnswers += latencyNanos < ServiceLog.StuckNanos || Explains(normal, latencyNanos) ? 1 : 0;
        }

        return normal;
    }

    /// <summary>The lowest service time of one kind of operation at each node.</summary>
    private sealed class Lowest
    {
        // The last entry is for answers whose node is unknown.
        private readonly long?[] _nanos = new long?[byte.MaxValue + 1];

        public long Count { get; private set; }

        public long OfAny { get; private set; }

        public bool IsAnyDistant => Array.Exists(_nanos, nanos => nanos >= DistantNanos);

        public long? Of(byte? node) => _nanos[node ?? byte.MaxValue];

        public void Add(byte? node, long nanos)
        {
            _nanos[node ?? byte.MaxValue] = Math.Min(nanos, Of(node) ?? nanos);
            OfAny = Count == 0 ? nanos : Math.Min(OfAny, nanos);
            Count++;
        }
    }
}
