using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Tracks the checkpoint and snapshot chunks that are not yet durable. Client writes queue behind them, so the producer
/// of the chunks pauses when the backlog is long. Without this backpressure, chunks would pile up on a slow disk until
/// the node stopped accepting messages, including heartbeats.
/// </summary>
internal sealed class SnapshotBacklog
{
    /// <summary>The backlog limit. A disk that writes 50 MB/s drains it in 80 ms.</summary>
    private const long MaxBytes = 4 * 1024 * 1024;

    private LogSequence _last;
    private long _bytes;

    /// <summary>True from the time the backlog reaches its limit until all chunks are durable.</summary>
    public bool IsLong => _bytes >= MaxBytes;

    /// <summary>Records that a chunk was appended to the log with the given sequence number.</summary>
    public void Add(LogSequence sequence, int bytes) => (_last, _bytes) = (sequence, _bytes + bytes);

    /// <summary>Clears the backlog if the last chunk is now durable.</summary>
    public void StorageDone(LogSequence upTo) => _bytes = upTo.Value >= _last.Value ? 0 : _bytes;
}
