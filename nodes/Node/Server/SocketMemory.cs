using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections.Features;

namespace Testbed.Node.Server;

/// <summary>
/// A buffer pool for HTTP connections that can be emptied on demand. Kestrel's own pools release only one or five
/// percent every ten seconds, so they would keep the memory of unread responses for many minutes.
/// </summary>
internal sealed class SocketMemory : MemoryPool<byte>, IMemoryPoolFeature
{
    private const int BlockBytes = 4096;

    private readonly ConcurrentQueue<Block> _free = new();

    public override int MaxBufferSize => BlockBytes;

    MemoryPool<byte> IMemoryPoolFeature.MemoryPool => this;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(minBufferSize, BlockBytes);
        return _free.TryDequeue(out var block) ? block : new Block(_free);
    }

    /// <summary>Drops all free blocks so that the garbage collector can reclaim them.</summary>
    public void GiveBack() => _free.Clear();

    protected override void Dispose(bool disposing) => GiveBack();

    /// <summary>A pooled buffer, pinned so that the garbage collector does not move it.</summary>
    private sealed class Block(ConcurrentQueue<Block> free) : IMemoryOwner<byte>
    {
        public Memory<byte> Memory { get; } = MemoryMarshal.CreateFromPinnedArray(
            GC.AllocateUninitializedArray<byte>(BlockBytes, pinned: true), 0, BlockBytes);

        public void Dispose() => free.Enqueue(this);
    }
}
