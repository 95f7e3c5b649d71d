namespace Testbed.Node.Costs;

/// <summary>
/// A message in transit. In a cluster of n nodes, indices 0 to n - 1 are the nodes and index n is the client.
/// </summary>
internal readonly record struct Letter(int From, int To, ReadOnlyMemory<byte> Message);

/// <summary>
/// Queues and counts the messages of a <see cref="LockstepCluster"/>. Its own allocations are not charged to the cores.
/// </summary>
internal sealed class LockstepMail(int client)
{
    private readonly Queue<Letter> _letters = new();
    private byte[] _room = new byte[1024];
    private (int From, int To) _writing;
    private long _entered;
    private long _own;

    public int Client => client;

    public CostTally Tally { get; set; } = new();

    /// <summary>Starts measuring allocations before a call into a core.</summary>
    public void Enter() => (_own, _entered) = (0, GC.GetAllocatedBytesForCurrentThread());

    /// <summary>Charges the allocations since <c>Enter</c> to the core.</summary>
    public void Leave() =>
        Tally.AllocatedBytes += GC.GetAllocatedBytesForCurrentThread() - _entered - _own;

    public Span<byte> Begin(int from, int to, int maxBytes)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        _writing = (from, to);
        _room = _room.Length < maxBytes ? new byte[Math.Max(maxBytes, 2 * _room.Length)] : _room;
        _own += GC.GetAllocatedBytesForCurrentThread() - before;
        return _room.AsSpan(0, maxBytes);
    }

    /// <summary>Sends the current message, or discards it if the length is 0.</summary>
    public void End(int writtenBytes)
    {
        if (writtenBytes == 0)
        {
            return;
        }

        // Copy into a new array, because cores keep slices of received messages.
        var before = GC.GetAllocatedBytesForCurrentThread();
        _letters.Enqueue(new Letter(_writing.From, _writing.To, _room.AsSpan(0, writtenBytes).ToArray()));
        _own += GC.GetAllocatedBytesForCurrentThread() - before;
        Tally.Messages++;
        Tally.MessageBytes += writtenBytes;
    }

    /// <summary>Dequeues the oldest message. Returns false if there is none.</summary>
    public bool TryTake(out Letter letter) => _letters.TryDequeue(out letter);
}
