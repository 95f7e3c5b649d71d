using System.Numerics;

namespace Testbed.Ecc;

/// <summary>
/// A single-owner pool of byte arrays in power-of-two sizes. The total size of the free arrays is bounded.
/// </summary>
internal sealed class BufferPool
{
    private const int SmallestLog2 = 6;
    private const int Classes = 20;
    private const long KeepBytes = 8L * 1024 * 1024;
    private readonly Stack<byte[]>[] _free = [.. Enumerable.Range(0, Classes).Select(_ => new Stack<byte[]>())];
    private long _freeBytes;

    /// <summary>The total size of the pool's arrays, both rented and free.</summary>
    internal long AllocatedBytes { get; private set; }

    internal byte[] Rent(int bytes)
    {
        var index = ClassOf(bytes);
        if (index < Classes && _free[index].TryPop(out var buffer))
        {
            _freeBytes -= buffer.Length;
            return buffer;
        }

        buffer = GC.AllocateUninitializedArray<byte>(index < Classes ? 1 << (index + SmallestLog2) : bytes);
        AllocatedBytes += buffer.Length;
        return buffer;
    }

    internal void Return(byte[] buffer)
    {
        var index = ClassOf(buffer.Length);
        if (index < Classes && buffer.Length == 1 << (index + SmallestLog2)
            && _freeBytes + buffer.Length <= KeepBytes)
        {
            _freeBytes += buffer.Length;
            _free[index].Push(buffer);
        }
        else
        {
            AllocatedBytes -= buffer.Length;
        }
    }

    private static int ClassOf(int bytes) =>
        Math.Max(0, BitOperations.Log2((uint)Math.Max(1, bytes - 1)) + 1 - SmallestLog2);
}
