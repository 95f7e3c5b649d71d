using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Implements membership changes (section 6; thesis, chapter 4), including joint configurations that end automatically.
/// A change is a log entry that takes effect on each node when that node applies it. The leader proposes the next
/// change only after applying the previous one.
/// </summary>
internal sealed class Reconfiguration(
    RaftOptions options, MemberTracker members, ReplicaLog log, Election election, Contacts contacts,
    ReadRounds rounds, LeaderTransfer transfer, Replication replication)
{
    private const long NotWritten = long.MaxValue;

    /// <summary>
    /// The index of the last entry that may be a membership change. The leader proposes no new change until it is
    /// applied (invariant R11).
    /// </summary>
    private ulong _pending;

    /// <summary>
    /// The heartbeat round that a quorum must confirm before a removed leader steps down, or 0 if none was started.
    /// </summary>
    private ulong _leaveRound;

    /// <summary>
    /// The sequence number of the record that marks the last change as committed. It is <see cref="NotWritten"/> until
    /// the record is appended, and 0 once it is durable.
    /// </summary>
    private long _record;

    /// <summary>The replicated node metadata: incarnations, nonces and addresses.</summary>
    public MemberBook Book { get; private set; } = new(options.Nodes);

    /// <summary>The index up to which all membership changes have been applied.</summary>
    public ulong InForceUpTo { get; private set; }

    /// <summary>The number of members that this node, as leader, has replaced with a later incarnation.</summary>
    public long Replacements { get; private set; }

    public bool IsUnderWay => members.Roster.Configuration.IsJoint || _pending > log.Applied;

    /// <summary>
    /// True if the current configuration would survive a crash. Until then a restart could restore the previous
    /// configuration and require the old members' votes, so removed nodes must not be decommissioned yet.
    /// </summary>
    public bool IsDurable => _record == 0;

    /// <summary>Records that all pending state was submitted to the log, up to the given sequence number.</summary>
    public void Written(LogSequence sequence) => _record = _record == NotWritten ? sequence.Value : _record;

    /// <summary>Handles the completion of log writes up to a sequence number.</summary>
    public void StorageDone(LogSequence upTo) => _record = _record <= upTo.Value ? 0 : _record;

    /// <summary>
    /// Blocks membership changes on a new leader until its existing log is applied, since that log may contain an
    /// earlier leader's change.
    /// </summary>
    public void BeginLeadership() => (_pending, _leaveRound) = (log.Entries.LastIndex, 0);

    /// <summary>
    /// Proposes a membership change. Returns false if another change is in progress or this one is not possible now.
    /// The change is not queued, so the caller must retry.
    /// </summary>
    public bool TryPropose(in MembershipEntry entry)
    {
        var leaves = entry.Change.LeavesJoint && !IsNoteOnly(entry);
        var early = (leaves ? _pending > log.Applied : IsUnderWay)
            && !options.IsPlanted(RaftMutants.ConfigurationTwice);
        if (!election.Leads || transfer.IsUnderWay || log.Applied < replication.TermStart || early
            || (!IsNoteOnly(entry) && ConfigurationChanger.Apply(members.Roster, entry.Change, out _)
                != ChangeError.None))
        {
            return false;
        }

        var content = new byte[entry.Bytes];
        entry.Write(content);
        _pending = log.Add(
            election.Term, new RaftCommand { Kind = RaftEntryKind.Configuration, Value = content });
        return true;
    }

    /// <summary>
    /// Returns false if the change would leave too few responsive voters for a quorum. The cluster could then commit
    /// nothing, not even a change that reverts this one. Call only on the leader.
    /// </summary>
    public bool WouldDecide(in ConfigurationChange change) =>
        ConfigurationChanger.Apply(members.Roster, change, out var next) != ChangeError.None
        || contacts.HearsQuorum(next.Configuration);

    /// <summary>Applies a committed change. Invalid changes are skipped identically on every node.</summary>
    public void Apply(ReadOnlySpan<byte> content)
    {
        var readable = MembershipEntry.TryRead(content, out var entry);
        Invariant.Holds(readable, "R5 state machine safety");
        Book.Apply(entry);
        InForceUpTo = log.Applied + 1;

        // Persist the commit index: after a restart, removed members may no longer be there to vote.
        election.MarkDirty();
        _record = NotWritten;
        if (!IsNoteOnly(entry) && ConfigurationChanger.Apply(members.Roster, entry.Change, out var next)
            == ChangeError.None)
        {
            Adopt(next);
        }
    }

    /// <summary>Restores the membership from a snapshot or checkpoint.</summary>
    public void Restore(ulong index, Roster roster, MemberBook book)
    {
        (Book, InForceUpTo) = (book, index);
        members.Restore(roster, log.Entries.LastIndex + 1);
    }

    /// <summary>
    /// Runs the leader's membership housekeeping once per batch: leaves a joint configuration, replaces old
    /// incarnations whose successors have caught up, or steps down if this node is no longer a voter.
    /// </summary>
    public void Tend()
    {
        if (!election.Leads)
        {
            return;
        }

        var configuration = members.Roster.Configuration;
        if (configuration is { IsJoint: true, AutoLeave: true } && _pending <= log.Applied)
        {
            TryPropose(new MembershipEntry(ConfigurationChange.LeaveJoint, null));
        }
        else if (!configuration.IsJoint && !configuration.Voters.Contains(members.Self)
            && _pending <= log.Applied)
        {
            Leave();
        }
        else if (!IsUnderWay && !configuration.Learners.IsEmpty)
        {
            ReplaceFormerLives();
        }
    }

    /// <summary>Returns true if a learner is current enough to vote without delaying commits. Leader only.</summary>
    public bool HasCaughtUp(MemberId member) =>
        members.Roster.SlotOf(member) is >= 0 and var slot && HasCaughtUp(slot);

    private bool HasCaughtUp(int slot) =>
        members[slot].Match >= ulong.Max(1, log.Entries.BaseIndex) && contacts.IsHeard(slot)
        && log.Entries.BytesBetween(members[slot].Match, log.Entries.LastIndex) <= options.CaughtUpBytes;

    private static bool IsNoteOnly(in MembershipEntry entry) =>
        entry is { Note: not null, Change: { Transition: Transition.Automatic, Changes.IsEmpty: true } };

    private void Adopt(Roster next)
    {
        members.Adopt(next, log.Entries.LastIndex + 1);
        foreach (var slot in next.Entered)
        {
            replication.BeginMember(slot);
        }

        transfer.MembersChanged();
        if (election.Leads)
        {
            // Announce the commit immediately: the other nodes depend on the removed member until they apply the
            // change.
            replication.AdvanceByQuorum();
            replication.SendHeartbeats();
            rounds.Confirm();
        }
    }

    /// <summary>
    /// Steps down after this leader's removal, but only once the remaining members know that the removal is committed.
    /// Otherwise they would still need the vote of a node that may be shut down permanently.
    /// </summary>
    private void Leave()
    {
        if (_leaveRound == 0 && members.CommittedIndex() >= _pending)
        {
            _leaveRound = rounds.Begin();
        }

        if (_leaveRound > 0 && rounds.Confirmed >= _leaveRound)
        {
            election.StepDown();
        }
    }

    /// <summary>Replaces, in one joint change, all old incarnations whose successors have caught up.</summary>
    private void ReplaceFormerLives()
    {
        List<MemberChange>? changes = null;
        foreach (var slot in members.Roster.Configuration.Learners)
        {
            var learner = members.Roster[slot];
            var former = members.Roster.VoterOn(learner.Node);
            if (former >= 0 && HasCaughtUp(slot))
            {
                changes ??= [];
                changes.Add(new MemberChange(MemberChangeKind.Remove, members.Roster[former]));
                changes.Add(new MemberChange(MemberChangeKind.Voter, learner));
            }
        }

        if (changes is not null && TryPropose(new MembershipEntry(
            new ConfigurationChange(Transition.JointAutoLeave, changes.ToArray()), null)))
        {
            Replacements += changes.Count / 2;
        }
    }
}
