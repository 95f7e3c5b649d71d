using Testbed.Node.Server;
using Testbed.Wire;

namespace Testbed.Node.Disk;

/// <summary>
/// The log for durability level <c>memory</c>. It assigns sequence numbers to records but does not store them, so the
/// node's state is lost when the process exits.
/// </summary>
internal sealed class VolatileLog : INodeLog
{
    private long _appended;

    public bool IsVolatile => true;

    public LogSequence Appended => new(_appended);

    public LogSequence Durable => new(Volatile.Read(ref _appended));

    public bool IsFull => false;

    public bool IsKeptWaiting => false;

    public long LogBytes => 0;

    public TimeBuckets WriteTimes { get; } = new();

    public LogSequence Append(byte recordType, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body)
    {
        Volatile.Write(ref _appended, _appended + 1);
        return new LogSequence(_appended);
    }

    public void Release(LogSequence upTo)
    {
        // No records are stored, so there is nothing to release.
    }

    public void HandOver()
    {
        // There is nothing to write.
    }

    public void Stop()
    {
        // There are no pending writes.
    }
}
