using Testbed.Raft.Snapshots;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Writes checkpoints at the durability levels that keep a log. A checkpoint is a snapshot written to the log in
/// chunks, so that earlier records can be released. The chunks are ordinary records, and recovery ignores an incomplete
/// checkpoint.
/// </summary>
internal sealed class Checkpoints(
    RaftOptions options, RaftProtocol raft, SnapshotMaker maker, SnapshotBacklog backlog, Traffic traffic)
{
    /// <summary>The maximum number of record bytes that one element of <c>_marks</c> covers.</summary>
    private const int MarkBytes = 64 * 1024;

    /// <summary>
    /// The minimum number of entries in the sparse index <c>_marks</c> per checkpoint interval. This keeps the index
    /// fine-grained when the checkpoint threshold is small.
    /// </summary>
    private const int FewestMarks = 32;

    /// <summary>
    /// A sparse index of the log. Each mark holds the first sequence number and the last entry index of a range of
    /// records. The queue is bounded, because a checkpoint is taken once the log has grown by its limit.
    /// </summary>
    private readonly RingQueue<(long Sequence, ulong LastIndex)> _marks = new(256);

    private SnapshotSource? _source;
    private uint _pieces;
    private LogSequence _sequence;

    /// <summary>
    /// The sequence number up to which the log can be released after this batch is written, or 0 if no release is
    /// pending.
    /// </summary>
    private long _release;

    /// <summary>The bytes logged since the last checkpoint began, excluding the checkpoint itself.</summary>
    private long _loggedBytes;
    private long _writtenBefore;
    private long _markedAtBytes;

    public long Completed { get; private set; }

    public long BytesWritten { get; private set; }

    public bool IsUnderWay => _source is not null;

    /// <summary>
    /// True if the next checkpoint chunk may be written. Writing pauses while the disk has a backlog, unless the
    /// checkpoint has written less than a quarter of the bytes logged since it began. Without that minimum rate, the
    /// log could grow to many times the store's size.
    /// </summary>
    private bool MayGoOn => !backlog.IsLong || 4 * (BytesWritten - _writtenBefore) < _loggedBytes;

    /// <summary>True if the log has grown enough to need a checkpoint.</summary>
    public bool IsDue => !options.Volatile && raft.Applied > 0
        && _loggedBytes > long.Max(options.CheckpointBytes, options.CheckpointStoreTimes * maker.Bytes);

    /// <summary>Counts bytes that were appended to the log.</summary>
    public void Logged(long bytes) => _loggedBytes += bytes;

    /// <summary>Resets the count of logged bytes when recovery finds a complete snapshot.</summary>
    public void FoundSnapshot() => _loggedBytes = 0;

    /// <summary>
    /// Updates the sparse index after the entries up to <c>lastIndex</c> were written in records starting at
    /// <c>sequence</c>.
    /// </summary>
    public void Mark(long sequence, ulong lastIndex)
    {
        if (_marks.Count > 0 && _loggedBytes >= _markedAtBytes
            && _loggedBytes - _markedAtBytes < long.Min(MarkBytes, options.CheckpointBytes / FewestMarks))
        {
            ref var last = ref _marks[_marks.Count - 1];
            last.LastIndex = ulong.Max(last.LastIndex, lastIndex);
            return;
        }

        _markedAtBytes = _loggedBytes;
        _marks.Add() = (sequence, lastIndex);
    }

    /// <summary>Starts a checkpoint if one is due. Returns true if it started one.</summary>
    public bool TryBegin()
    {
        if (IsUnderWay || !IsDue)
        {
            return false;
        }

        (_source, _pieces, _loggedBytes) = (maker.Begin(), 0, 0);
        (_markedAtBytes, _writtenBefore) = (-MarkBytes, BytesWritten);
        return true;
    }

    /// <summary>Writes as many chunks as the batch limit and the disk backlog allow.</summary>
    public void Write(ICoreOutput output)
    {
        for (var bytes = 0; _source is { } source && bytes < options.CheckpointBatchBytes && MayGoOn;)
        {
            var piece = source.Next(out var isLast);
            var sequence = RaftRecords.AppendSnapshot(source.Index, source.Term, _pieces, piece, output);
            backlog.Add(sequence, piece.Length);
            _sequence = _pieces == 0 ? sequence : _sequence;
            _pieces++;
            traffic.Records++;
            BytesWritten += piece.Length;
            bytes += piece.Length;
            if (isLast)
            {
                _source = null;
                Completed++;
            }

            if (isLast || options.IsPlanted(RaftMutants.ReleaseBeforeCheckpoint))
            {
                ReleaseBefore(_sequence, source.Index);
            }
        }
    }

    /// <summary>Cancels the checkpoint in progress.</summary>
    public void Cancel()
    {
        _source?.Cancel();
        _source = null;
    }

    /// <summary>
    /// Schedules the release of the records that a logged snapshot makes obsolete. The snapshot and the entries after
    /// its index are kept, and the term and vote are written again.
    /// </summary>
    public void ReleaseBefore(LogSequence snapshot, ulong index)
    {
        while (_marks.Count > 0 && _marks[0].LastIndex <= index)
        {
            _marks.RemoveFront();
        }

        _release = _marks.Count > 0 ? long.Min(_marks[0].Sequence, snapshot.Value) - 1 : snapshot.Value - 1;
        raft.Election.MarkDirty();
    }

    /// <summary>Releases obsolete log records. Must be called after this batch's records are appended.</summary>
    public void Release(ICoreOutput output)
    {
        if (_release > 0)
        {
            output.Release(new LogSequence(_release));
            _release = 0;
        }
    }
}
