using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections.Features;

namespace Testbed.Node.Server;

/// <summary>
/// Blocks for what is on its way between sockets and HTTP. The server's own pools would keep what clients had
/// left unread for many minutes: they give back one or five percent every ten seconds.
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

    /// <summary>Leaves all blocks that nobody uses to the next collection of garbage.</summary>
    public void GiveBack() => _free.Clear();

    protected override void Dispose(bool disposing) => GiveBack();

    /// <summary>Pinned, so that the collector does not move it about.</summary>
    private sealed class Block(ConcurrentQueue<Block> free) : IMemoryOwner<byte>
    {
        public Memory<byte> Memory { get; } = MemoryMarshal.CreateFromPinnedArray(
            GC.AllocateUninitializedArray<byte>(BlockBytes, pinned: true), 0, BlockBytes);

        public void Dispose() => free.Enqueue(this);
    }
}
