using System.Runtime.InteropServices;

namespace Testbed.Results;

/// <summary>
/// Detects harness pauses from operations that are sent late, whether the cause is the GC, the JIT or the scheduler. A
/// <see cref="Heartbeat"/> of this resolution would preempt the load a thousand times per second.
/// </summary>
internal sealed class PauseMeter
{
    private readonly Dictionary<long, (long LongestNanos, long Operations)> _windows = [];

    public void Add(long intendedNanos, long sentNanos)
    {
        var lag = sentNanos - intendedNanos;
        if (lag < PauseRow.MinNanos)
        {
            return;
        }

        var start = intendedNanos - (intendedNanos % PauseRow.WindowNanos);
        ref var window = ref CollectionsMarshal.GetValueRefOrAddDefault(_windows, start, out _);
        window.LongestNanos = Math.Max(window.LongestNanos, lag);
        window.Operations++;
    }

    public IEnumerable<PauseRow> Rows() => _windows.OrderBy(window => window.Key)
        .Select(window => new PauseRow(window.Key, window.Value.LongestNanos, window.Value.Operations));
}
