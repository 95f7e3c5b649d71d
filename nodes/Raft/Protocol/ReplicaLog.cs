using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// The Raft log with its written, durable, committed and applied indexes. Only this class modifies these indexes.
/// </summary>
internal sealed class ReplicaLog(RaftOptions options, ProtocolTime time)
{
    /// <summary>
    /// The log writes in flight, each with the last index that it makes durable. Truncation lowers these indexes.
    /// </summary>
    private readonly RingQueue<(long Sequence, ulong LastIndex)> _writing = new();

    /// <summary>The time at which the disk last completed a write, or received one while idle.</summary>
    private long _diskProgressMicros;

    /// <summary>How long the disk may make no progress before it counts as stuck.</summary>
    private long _diskTimeoutMicros;

    public EntryLog Entries { get; } = new(options.LogChunkBytes);

    /// <summary>The highest committed index in our log. It never decreases within a process (invariant R7).</summary>
    public ulong Commit { get; private set; }

    /// <summary>The highest index applied to the store. It never exceeds <see cref="Commit"/>.</summary>
    public ulong Applied { get; private set; }

    /// <summary>The highest durable index. It never exceeds the last index, and decreases only on truncation.</summary>
    public ulong Durable { get; private set; }

    /// <summary>The index of the first entry not yet submitted to the disk.</summary>
    public ulong Unwritten { get; private set; } = 1;

    /// <summary>The highest index known to be durable on every member. It never decreases.</summary>
    public ulong Trim { get; private set; }

    /// <summary>The highest commit index reported by any leader. It may be beyond the end of our log.</summary>
    public ulong KnownCommit { get; private set; }

    /// <summary>
    /// True if the state that precedes the first log entry is known. It is false during recovery of a compacted log,
    /// until the checkpoint has been read.
    /// </summary>
    public bool IsAnchored { get; private set; } = true;

    /// <summary>
    /// An upper bound on the index of the last membership entry in our log. It may refer to a truncated entry.
    /// </summary>
    public ulong LastConfiguration { get; private set; }

    /// <summary>The total size of the uncommitted entries, in bytes.</summary>
    public long UncommittedBytes =>
        Entries.BytesBetween(ulong.Max(Commit, Entries.BaseIndex), Entries.LastIndex);

    /// <summary>The total size of the unapplied entries, in bytes.</summary>
    public long UnappliedBytes =>
        Entries.BytesBetween(ulong.Max(Applied, Entries.BaseIndex), Entries.LastIndex);

    /// <summary>
    /// True if writes are pending and the disk has made no progress for an election timeout. The timeout is longer if
    /// the disk was already slow when this node was elected.
    /// </summary>
    public bool IsDiskStuck =>
        _writing.Count > 0 && time.Now - _diskProgressMicros > _diskTimeoutMicros;

    /// <summary>Replays entries during recovery. They replace all entries from their first index onward.</summary>
    public void Recover(ReadOnlySpan<byte> entries, ulong commitHint, ulong trimHint)
    {
        var first = true;
        while (!entries.IsEmpty)
        {
            var readable = RaftEntryCodec.TryRead(entries, out var entry);
            if (readable && (entry.Index > Entries.LastIndex + 1
                || (!IsAnchored && entry.Index <= Entries.BaseIndex)))
            {
                // The preceding records were released, and a later checkpoint holds their effects. The remaining log
                // may start with entries that were later overwritten.
                Entries.Restart(entry.Index - 1);
                IsAnchored = false;
            }

            Invariant.Holds(readable && entry.Index <= Entries.LastIndex + 1, "R3 log matching");
            NoteConfiguration(entry);
            if (first && entry.Index <= Entries.LastIndex)
            {
                Invariant.Holds(entry.Index > Commit, "R4 leader completeness");
                Entries.TruncateFrom(entry.Index);
            }

            Entries.AddCopy(entry.Term, entries[..entry.Bytes]);
            entries = entries[entry.Bytes..];
            first = false;
        }

        Durable = Entries.LastIndex;
        Unwritten = Entries.LastIndex + 1;
        Trim = ulong.Max(Trim, trimHint);
        Advance(ulong.Min(commitHint, Entries.LastIndex));
    }

    /// <summary>Finishes recovery.</summary>
    public void EndRecovery()
    {
        KnownCommit = Commit;
        Invariant.Holds(IsAnchored, "R3 log matching");
    }

    /// <summary>Appends a new entry as leader (section 5.3) and returns its index.</summary>
    public ulong Add(ulong term, in RaftCommand command)
    {
        var index = Entries.LastIndex + 1;
        var entry = Entries.Add(term, RaftEntryCodec.Bytes(command));
        RaftEntryCodec.Write(entry, index, term, command);
        LastConfiguration = command.Kind == RaftEntryKind.Configuration ? index : LastConfiguration;
        return index;
    }

    /// <summary>
    /// Appends the leader's entries after the matching index <c>previous</c>, truncating any conflicting entries.
    /// Returns the new last matching index.
    /// </summary>
    public ulong Accept(ReadOnlySpan<byte> entries, ulong previous)
    {
        var last = previous;
        while (!entries.IsEmpty)
        {
            RaftEntryCodec.TryRead(entries, out var entry);
            var bytes = entries[..entry.Bytes];
            entries = entries[entry.Bytes..];
            last = entry.Index;
            if (last <= Entries.BaseIndex)
            {
                continue;
            }

            if (last <= Entries.LastIndex)
            {
                if (Entries.Term(last) == entry.Term && !CutsAt(last))
                {
                    Invariant.Holds(Entries.Entry(last).SequenceEqual(bytes), "R3 log matching");
                    continue;
                }

                TruncateConflict(last);
            }

            Entries.AddCopy(entry.Term, bytes);
            NoteConfiguration(entry);
        }

        return last;
    }

    /// <summary>Advances the commit index. A lower value is ignored.</summary>
    public void Advance(ulong commit)
    {
        if (commit > Commit)
        {
            Invariant.Holds(commit <= Entries.LastIndex, "R7 commit monotone and within the log");
            Commit = commit;
            KnownCommit = ulong.Max(KnownCommit, commit);
        }
    }

    /// <summary>Records the leader's commit index, which may be beyond the end of our log.</summary>
    public void HearCommit(ulong commit) => KnownCommit = ulong.Max(KnownCommit, commit);

    /// <summary>Advances the index that all members have stored, but not beyond the local commit index.</summary>
    public void HearTrim(ulong trim) => Trim = ulong.Max(Trim, ulong.Min(trim, Commit));

    public void AppliedNext()
    {
        Invariant.Holds(Applied < Commit, "R5 state machine safety");
        Applied++;
    }

    /// <summary>
    /// Moves the log to the position of a snapshot or checkpoint (section 7). Returns false if our state is at least as
    /// recent.
    /// </summary>
    public bool Restore(ulong index, ulong term)
    {
        // Recovery may find an old snapshot whose following entries were released. Skip it; a later snapshot follows.
        if (IsAnchored ? Applied >= index : index < Entries.BaseIndex)
        {
            return false;
        }

        Invariant.Holds(index >= Entries.BaseIndex, "R3 log matching");
        var agrees = index <= Entries.LastIndex
            && (index == Entries.BaseIndex || Entries.Term(index) == term);
        Invariant.Holds(agrees || index > Commit || !IsAnchored, "R4 leader completeness");
        if (agrees)
        {
            Entries.DropTo(index);
            Entries.Reanchor(term);
            Unwritten = ulong.Max(Unwritten, index + 1);
        }
        else
        {
            // The snapshot replaces all uncommitted entries, and is not durable yet.
            Entries.Reset(index, term);
            Unwritten = index + 1;
            Durable = ulong.Min(Durable, Commit);
            ClampWriting(Commit);
        }

        (Applied, IsAnchored) = (index, true);
        Commit = ulong.Max(Commit, index);
        KnownCommit = ulong.Max(KnownCommit, index);
        Trim = ulong.Max(Trim, index);
        return true;
    }

    /// <summary>Records that the restored snapshot is being written with the given sequence number.</summary>
    public void RestoredUnder(LogSequence sequence) => _writing.Add() = (sequence.Value, Entries.BaseIndex);

    /// <summary>
    /// Records that all unwritten entries were submitted to the disk, up to the given sequence number.
    /// </summary>
    public void Written(LogSequence sequence)
    {
        if (Unwritten <= Entries.LastIndex)
        {
            Unwritten = Entries.LastIndex + 1;
            if (_writing.Count == 0)
            {
                _diskProgressMicros = time.Now;
            }

            _writing.Add() = (sequence.Value, Entries.LastIndex);
        }
    }

    /// <summary>Advances the durable index after the writes up to a sequence number have completed.</summary>
    public void StorageDone(LogSequence upTo)
    {
        while (_writing.Count > 0 && _writing[0].Sequence <= upTo.Value)
        {
            Durable = ulong.Max(Durable, _writing[0].LastIndex);
            _writing.RemoveFront();
            _diskProgressMicros = time.Now;
        }
    }

    /// <summary>
    /// Restarts the stuck-disk timer. The timeout is extended if persisting votes took longer than an election timeout,
    /// because log writes will be equally slow and electing another leader would not help.
    /// </summary>
    public void WatchDisk(long voteMicros) => (_diskProgressMicros, _diskTimeoutMicros) =
        (time.Now, long.Max(options.ElectionTimeoutMicros, voteMicros));

    /// <summary>Excludes a stall of this process from the stuck-disk timer.</summary>
    public void DiscountStall(long micros) => _diskProgressMicros += micros;

    private void NoteConfiguration(in RaftEntryView entry)
    {
        if (entry.Kind == RaftEntryKind.Configuration)
        {
            LastConfiguration = ulong.Max(LastConfiguration, entry.Index);
        }
    }

    /// <summary>Truncates the log from the first entry that conflicts with the leader's log (section 5.3).</summary>
    private void TruncateConflict(ulong index)
    {
        Invariant.Holds(index > Commit, "R4 leader completeness");
        Entries.TruncateFrom(index);
        Unwritten = ulong.Min(Unwritten, index);
        Durable = ulong.Min(Durable, index - 1);
        ClampWriting(index - 1);
    }

    /// <summary>
    /// Caps the last index of each write in flight after a truncation, so that the truncated indexes are not marked
    /// durable.
    /// </summary>
    private void ClampWriting(ulong last)
    {
        for (var i = 0; i < _writing.Count; i++)
        {
            _writing[i].LastIndex = ulong.Min(_writing[i].LastIndex, last);
        }
    }

    private bool CutsAt(ulong index) => options.IsPlanted(RaftMutants.AppendCutsLog) && index > Commit;
}
