using Testbed.Raft.Membership;

namespace Testbed.Simulator;

/// <summary>
/// The checker's copy of the log entries and votes that one incarnation of a Raft node has persisted (or holds in
/// memory, at durability level <c>memory</c>). Entries covered by a snapshot count as present.
/// </summary>
internal sealed class LogView
{
    private readonly List<(ulong Term, ulong Hash)> _entries = [];

    /// <summary>The index, term and next expected chunk number of the snapshot being written.</summary>
    private (ulong Index, ulong Term, uint Next) _pieces;

    private ulong _firstPieceRecord;

    /// <summary>The sequence number of the last record on the disk.</summary>
    public ulong Record { get; set; }

    /// <summary>The first record of the latest complete snapshot, or 0 if there is none.</summary>
    public ulong SnapshotRecord { get; private set; }

    /// <summary>The node's incarnation, or 0 if it is not known yet.</summary>
    public uint Incarnation { get; set; }

    /// <summary>The index of the last compacted entry. Only later entries are held individually.</summary>
    public ulong Base { get; private set; }

    /// <summary>True if a snapshot covers the entries up to <see cref="Base"/>, or there are no such entries.</summary>
    public bool IsAnchored { get; private set; } = true;

    public ulong Last => Base + (ulong)_entries.Count;

    public Dictionary<ulong, MemberId> Votes { get; } = [];

    /// <summary>Clears the entries, votes and snapshot, but keeps the incarnation.</summary>
    public void Clear()
    {
        _entries.Clear();
        Votes.Clear();
        (Base, IsAnchored, _pieces, SnapshotRecord) = (0, true, default, 0);
    }

    /// <summary>Returns the term of an entry that has not been compacted.</summary>
    public ulong Term(ulong index) => _entries[(int)(index - Base) - 1].Term;

    /// <summary>Records a vote. Returns false if the node already voted for another candidate in that term.</summary>
    public bool TryVote(ulong term, MemberId vote) => Votes.TryAdd(term, vote) || Votes[term] == vote;

    /// <summary>Removes all entries after the given index.</summary>
    public void CutAfter(ulong index)
    {
        if (index < Last)
        {
            var kept = (int)(index - Base);
            _entries.RemoveRange(kept, _entries.Count - kept);
        }
    }

    /// <summary>
    /// Appends an entry. The first entry of a disk record replaces all entries from its index onwards.
    /// </summary>
    public void Add(ulong index, ulong term, ulong hash, bool isFirst)
    {
        if (index > Last + 1 || (index <= Base && !IsAnchored))
        {
            // The earlier entries were compacted away, so a snapshot that covers them must follow.
            _entries.Clear();
            (Base, IsAnchored) = (index - 1, false);
        }

        if (index <= Base || (!isFirst && index <= Last))
        {
            throw new SimulationViolation($"R3: entry {index} cannot be appended to a log with entries {Base} to {Last}");
        }

        CutAfter(index - 1);
        _entries.Add((term, hash));
    }

    /// <summary>Records a snapshot chunk. The footer chunk completes the snapshot.</summary>
    public void AddPiece(ulong index, ulong term, uint number, bool isFoot)
    {
        if (number == 0)
        {
            (_pieces, _firstPieceRecord) = ((index, term, 0), Record);
        }

        if (_pieces != (index, term, number))
        {
            _pieces = default;
            return;
        }

        _pieces.Next++;
        if (isFoot)
        {
            (_pieces, SnapshotRecord) = (default, _firstPieceRecord);
            TakeSnapshot(index, term);
        }
    }

    /// <summary>
    /// Replaces the entries up to an index with a snapshot. Later entries are kept if the log matches the snapshot.
    /// </summary>
    public void TakeSnapshot(ulong index, ulong term)
    {
        if (index < Base || (index == Base && IsAnchored))
        {
            return;
        }

        if (index > Base && index <= Last && Term(index) == term)
        {
            _entries.RemoveRange(0, (int)(index - Base));
        }
        else if (index != Base)
        {
            _entries.Clear();
        }

        (Base, IsAnchored) = (index, true);
    }

    /// <summary>Returns true if the log contains the entry or a snapshot covers it.</summary>
    public bool Holds(ulong index, ulong hash) =>
        index <= Base ? IsAnchored : index <= Last && _entries[(int)(index - Base) - 1].Hash == hash;
}
