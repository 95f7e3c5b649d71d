using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Pieces of checkpoints, and of snapshots from a leader, that are on their way to the disk, which client
/// writes wait for, too. Who writes or sends pieces pauses when there are many. Otherwise they pile up
/// wherever the disk is slower than their source, until this node takes no more messages, heartbeats neither.
/// </summary>
internal sealed class SnapshotBacklog
{
    /// <summary>A disk that writes 50 MB/s has taken them after 80 ms.</summary>
    private const long MaxBytes = 4 * 1024 * 1024;

    private LogSequence _last;
    private long _bytes;

    /// <summary>True from so many bytes on, until the disk has taken all pieces.</summary>
    public bool IsLong => _bytes >= MaxBytes;

    /// <summary>A piece was given to the log under this sequence.</summary>
    public void Add(LogSequence sequence, int bytes) => (_last, _bytes) = (sequence, _bytes + bytes);

    /// <summary>Records up to this sequence are durable.</summary>
    public void StorageDone(LogSequence upTo) => _bytes = upTo.Value >= _last.Value ? 0 : _bytes;
}
