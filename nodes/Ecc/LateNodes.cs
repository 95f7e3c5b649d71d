namespace Testbed.Ecc;

/// <summary>Counts hedge timeouts per node to decide which nodes are suspected of having failed.</summary>
internal sealed class LateNodes(int nodes)
{
    private const int TimeoutsUntilSuspected = 3;

    private readonly int[] _timeouts = new int[nodes];
    private readonly long[] _lastTimeoutAt = new long[nodes];

    /// <summary>The nodes that have timed out three times since their last timely reply.</summary>
    internal uint Suspected { get; private set; }

    /// <summary>Records a timeout. At most one is counted per hedge period.</summary>
    internal void TimedOut(int node, long now, long periodMicros)
    {
        if (now - _lastTimeoutAt[node] < periodMicros)
        {
            return;
        }

        _lastTimeoutAt[node] = now;
        if (++_timeouts[node] >= TimeoutsUntilSuspected)
        {
            Suspected |= 1u << node;
        }
    }

    internal void Clear(int node)
    {
        _timeouts[node] = 0;
        Suspected &= ~(1u << node);
    }
}
