using Testbed.Raft.Membership;

namespace Testbed.Raft;

/// <summary>
/// Decides which members need a snapshot (section 7), and which entries to retain in memory to avoid one. The
/// protocol's owner creates and sends the snapshots.
/// </summary>
internal sealed class SnapshotNeeds(
    RaftOptions options, MemberTracker members, ReplicaLog log, Election election, Contacts contacts)
{
    /// <summary>
    /// The factor by which the retained entries may exceed the usual memory limit during a snapshot transfer.
    /// </summary>
    private const int KeepFactor = 4;

    /// <summary>The members that have no initial state and so cannot accept entries.</summary>
    private PeerSet _holdNothing;

    /// <summary>The most recent recipient of a snapshot, and its slot.</summary>
    private (int Slot, MemberId Member) _fed = (RaftProtocol.None, default);

    /// <summary>The index of the snapshot being sent, or <c>ulong.MaxValue</c> if there is none.</summary>
    private ulong _index = ulong.MaxValue;

    /// <summary>Returns the slot of the next responsive member that needs a snapshot, or -1 if there is none.</summary>
    public int Target()
    {
        // Use round-robin order, so that a member whose transfer never finishes cannot starve the others.
        var all = members.Roster.Configuration.Members;
        var behind = _fed.Slot < 0 ? all : new PeerSet(all.Bits & ~((2UL << _fed.Slot) - 1));
        return FirstTarget(behind) is >= 0 and var next ? next : FirstTarget(all);
    }

    /// <summary>Returns true if the member cannot catch up from the entries in memory.</summary>
    public bool IsNeededBy(int slot) =>
        members[slot].Next <= log.Entries.BaseIndex || _holdNothing.Contains(slot);

    /// <summary>Records whether a member lacks the initial state that it needs to accept entries.</summary>
    public void SetHoldsNothing(int slot, bool holdsNothing) =>
        _holdNothing = holdsNothing ? _holdNothing | PeerSet.Of(slot) : _holdNothing & ~PeerSet.Of(slot);

    /// <summary>Records the start of a snapshot transfer, which pauses appends to the member.</summary>
    public void Begun(int slot)
    {
        members[slot].BecomeSnapshot(log.Applied);
        SetHoldsNothing(slot, false);
        (_index, _fed) = (log.Applied, (slot, members.Roster[slot]));
    }

    /// <summary>
    /// Records the end of a snapshot transfer, successful or not. The next probe shows whether the member needs another
    /// snapshot.
    /// </summary>
    public void Ended(int slot, MemberId member)
    {
        _index = ulong.MaxValue;
        if (election.Leads && members.Roster[slot] == member
            && members[slot].State == ReplicationState.Snapshot)
        {
            members[slot].SnapshotFailed();
            members[slot].BecomeProbe();
        }
    }

    /// <summary>Counts the members that need entries which are no longer in memory.</summary>
    public int MembersBehind()
    {
        var count = 0;
        foreach (var slot in members.Roster.Configuration.Members)
        {
            count += election.Leads && slot != members.Self
                && (IsNeededBy(slot) || members[slot].State == ReplicationState.Snapshot) ? 1 : 0;
        }

        return count;
    }

    /// <summary>
    /// Drops the entries that no member needs. Above the memory limit, also drops the oldest applied entries.
    /// </summary>
    public void DropUnneeded()
    {
        if (!log.IsAnchored)
        {
            return;
        }

        var free = ulong.Min(log.Applied, log.Durable);
        var entries = log.Entries;
        entries.DropTo(ulong.Min(log.Trim, free));
        var kept = options.RetainedLogBytes;
        while (entries.Bytes > kept && entries.BaseIndex < free)
        {
            // Keep the entries that follow a snapshot in transit for as long as possible. Otherwise its recipient would
            // immediately need another snapshot.
            if (entries.BaseIndex >= KeptFrom && entries.Bytes <= KeepFactor * kept)
            {
                break;
            }

            entries.DropTo(entries.BaseIndex + 1);
        }
    }

    /// <summary>
    /// The index from which entries are retained for a member that is receiving a snapshot or catching up after one.
    /// Without them, the member would need one snapshot after another and never catch up.
    /// </summary>
    private ulong KeptFrom
    {
        get
        {
            var (slot, member) = _fed;
            if (!election.Leads || slot < 0 || members.Roster[slot] != member || !contacts.IsHeard(slot))
            {
                return _index;
            }

            ref var progress = ref members[slot];
            var follows = progress.State == ReplicationState.Replicate
                && progress.Match >= log.Entries.BaseIndex
                && log.Entries.BytesBetween(progress.Match, log.Entries.LastIndex) > options.CaughtUpBytes;
            return follows ? ulong.Min(_index, progress.Match) : _index;
        }
    }

    private int FirstTarget(PeerSet slots)
    {
        foreach (var slot in slots)
        {
            if (election.Leads && slot != members.Self && IsNeededBy(slot) && !contacts.IsCutOff(slot)
                && contacts.IsHeard(slot))
            {
                return slot;
            }
        }

        return -1;
    }
}
