namespace Testbed.Transport;

/// <summary>
/// Pools buffers for outgoing frames in five size classes. One thread rents and others return, a pattern that the
/// shared array pool's per-thread caches handle poorly. Larger buffers are not pooled.
/// </summary>
internal sealed class FrameBuffers
{
    private const int SmallestBytes = 4 * 1024;
    private const int Classes = 5;
    private const int LargestBytes = SmallestBytes << (2 * (Classes - 1));

    // Limits for 4 KiB, 16 KiB, 64 KiB, 256 KiB and 1 MiB buffers. The pool holds at most 17 MiB.
    private static readonly int[] MaxKept = [256, 128, 96, 16, 4];

    private readonly Stack<byte[]>[] _kept =
        [.. Enumerable.Range(0, Classes).Select(_ => new Stack<byte[]>())];

    /// <summary>
    /// Returns false if the buffer is too large to be pooled, in which case slices of it may safely be retained.
    /// </summary>
    public static bool IsRentedAgain(byte[] buffer) => buffer.Length <= LargestBytes;

    /// <summary>Returns an uncleared buffer of at least the given size.</summary>
    public byte[] Rent(int bytes)
    {
        var size = SmallestBytes;
        for (var i = 0; i < Classes; i++, size *= 4)
        {
            if (bytes > size)
            {
                continue;
            }

            var kept = _kept[i];
            lock (kept)
            {
                if (kept.TryPop(out var buffer))
                {
                    return buffer;
                }
            }

            return GC.AllocateUninitializedArray<byte>(size);
        }

        return GC.AllocateUninitializedArray<byte>(bytes);
    }

    /// <summary>Returns a buffer to the pool. It must not be used afterwards.</summary>
    public void Return(byte[] buffer)
    {
        var size = SmallestBytes;
        for (var i = 0; i < Classes; i++, size *= 4)
        {
            if (buffer.Length != size)
            {
                continue;
            }

            var kept = _kept[i];
            lock (kept)
            {
                if (kept.Count < MaxKept[i])
                {
                    kept.Push(buffer);
                }
            }

            return;
        }
    }
}
