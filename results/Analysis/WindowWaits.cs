using System.Runtime.InteropServices;

namespace Testbed.Results;

/// <summary>For each window, the longest time by which a read or a write exceeded its node's normal latency.</summary>
public sealed class WindowWaits
{
    private readonly List<long> _readNanos = [];
    private readonly List<long> _writeNanos = [];

    internal void Add(bool isRead, long intendedNanos, long waitNanos)
    {
        var waits = isRead ? _readNanos : _writeNanos;
        var index = (int)(Math.Max(0, intendedNanos) / WindowRow.LengthNanos);
        while (waits.Count <= index)
        {
            waits.Add(0);
        }

        ref var longest = ref CollectionsMarshal.AsSpan(waits)[index];
        longest = Math.Max(longest, waitNanos);
    }

    internal long NanosAt(bool isRead, long index) =>
        (isRead ? _readNanos : _writeNanos).ElementAtOrDefault((int)index);
}
