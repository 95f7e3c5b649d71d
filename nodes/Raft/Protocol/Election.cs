using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Implements leader election (Raft paper, sections 5.2 and 5.4.1) with pre-vote and check-quorum (thesis, 9.6 and
/// 6.2). A node that hears from no leader for a randomized timeout first runs a pre-vote. If a quorum would vote for
/// it, it increments its term and requests votes. A node votes once per term, and only for a candidate whose log is at
/// least as up to date as its own. <see cref="Replication"/> takes over once this node is elected.
/// </summary>
internal sealed class Election
{
    /// <summary>
    /// The number of fast pre-votes after the connection to the leader breaks. The normal timeout applies afterwards.
    /// </summary>
    private const int Hurries = 12;

    /// <summary>
    /// The minimum and maximum delay before a fast pre-vote, which does not wait for the election timeout.
    /// </summary>
    private const long HurriedMinMicros = 10_000, HurriedMaxMicros = 50_000;

    /// <summary>
    /// The number of election steps that a slow process can delay: the vote request, the reply, and one disk write each
    /// on the candidate and the voter.
    /// </summary>
    private const int ElectionSteps = 4;

    /// <summary>The maximum time to wait for a slow disk, in election timeouts.</summary>
    private const int DiskTimeoutFactor = 4;

    private readonly RaftOptions _options;
    private readonly ProtocolTime _time;
    private readonly MemberTracker _members;
    private readonly ReplicaLog _log;
    private readonly Contacts _contacts;
    private readonly Mail _mail;
    private readonly SplitMix64 _random;

    /// <summary>
    /// The time at which a non-leader starts a pre-vote. It is reset by a message from the leader or by granting a vote
    /// (section 5.2).
    /// </summary>
    private long _deadline;

    /// <summary>
    /// The time of the last message from the leader. A follower grants no vote for one election timeout afterwards
    /// (thesis, 4.2.3).
    /// </summary>
    private long _leaderContact;

    /// <summary>
    /// The leader seen in this term, or None. It is kept when the connection breaks, to check invariant R1.
    /// </summary>
    private int _termLeader = RaftProtocol.None;

    /// <summary>The number of fast pre-votes remaining.</summary>
    private int _hurry;

    /// <summary>True if the current timeout was started by granting our vote to a candidate.</summary>
    private bool _helps;

    /// <summary>Prevents this node from voting while the leader's read lease may be valid.</summary>
    private VotePromise _promise;

    /// <summary>Tracks the disk write of our vote. A candidate's own vote counts only once it is durable.</summary>
    private VoteWrite _voteWrite;

    public Election(
        RaftOptions options, ProtocolTime time, MemberTracker members, ReplicaLog log, Contacts contacts,
        Mail mail)
    {
        (_options, _time, _members, _log, _contacts, _mail) = (options, time, members, log, contacts, mail);
        _voteWrite = new VoteWrite(DiskTimeoutFactor * options.ElectionTimeoutMicros);
        _random = new SplitMix64(options.Seed ^ ((ulong)(options.Self.Index + 1) * 0xD1B54A32D192ED03UL));
    }

    /// <summary>
    /// The latest term seen. It is persisted before any message that depends on it is sent, and never decreases
    /// (invariant R9).
    /// </summary>
    public ulong Term { get; private set; }

    /// <summary>
    /// The member that this node voted for in <see cref="Term"/>, or None. It is set at most once per term (invariant
    /// R8).
    /// </summary>
    public MemberId Vote { get; private set; }

    public RaftRole Role { get; private set; }

    /// <summary>
    /// The current leader, which may be this node, or None. It is only a hint; safety does not depend on it.
    /// </summary>
    public int Leader { get; private set; } = RaftProtocol.None;

    /// <summary>True if the hard state (term, vote and the other fields of that record) needs to be written.</summary>
    public bool IsDirty { get; private set; }

    /// <summary>
    /// The commit index when this node last stepped down. The outcome of its proposals above this index is unknown.
    /// </summary>
    public ulong CommitAtStepDown { get; private set; }

    /// <summary>The number of elections that this node started, excluding pre-votes.</summary>
    public long Elections { get; private set; }

    public long PreVotes { get; private set; }

    /// <summary>The number of elections that this node started because of a leadership transfer.</summary>
    public long Transfers { get; private set; }

    /// <summary>The time at which this node starts a pre-vote unless it hears from a leader.</summary>
    public long DueMicros => long.Max(_deadline, _voteWrite.TimeoutEnds);

    /// <summary>
    /// The time allowed for any node to persist a vote or an entry, estimated from the write latency of our last vote.
    /// </summary>
    public long DiskMicros { get; private set; }

    public bool Leads => Role == RaftRole.Leader;

    /// <summary>The time that the farthest node's vote spends on the network.</summary>
    private long RoundTripMicros => _options.Distances.LongestMicros;

    /// <summary>
    /// True in term 0, in which pre-votes wait for the disk. The first election then begins only once a quorum has
    /// stored its incarnations. Otherwise a crash could leave a cluster that has neither a quorum nor the right to
    /// bootstrap again.
    /// </summary>
    private bool IsBeforeFirstElection => Term == 0;

    /// <summary>
    /// True if a leader was active within the minimum election timeout. Vote requests are then refused.
    /// </summary>
    private bool HasLiveLeader => Leads || _promise.Holds(_time.Now)
        || (Leader != RaftProtocol.None && _time.Now - _leaderContact < _options.ElectionTimeoutMicros);

    /// <summary>
    /// True if this node is a voter and has applied every membership change that it knows to be committed.
    /// </summary>
    private bool MayCampaign => _members.Self >= 0
        && _members.Roster.Configuration.Voters.Contains(_members.Self)
        && _log.Applied >= ulong.Min(_log.Commit, _log.LastConfiguration);

    /// <summary>Restores the term and vote from stable storage (section 5.1).</summary>
    public void Recover(ulong term, MemberId vote)
    {
        Invariant.Holds(term >= Term, "R9 term never falls");
        (Term, Vote) = (term, _options.IsPlanted(RaftMutants.VoteTwiceAfterRestart) ? MemberId.None : vote);
    }

    /// <summary>
    /// Starts the election timer after recovery. The first timeout is short, because a pre-vote is harmless. A leader
    /// may still hold a read lease from before the restart, so voting is blocked for one lease period, unless the node
    /// is in term 0 and thus never had a leader.
    /// </summary>
    public void Start()
    {
        Invariant.Holds(_log.Entries.LastTerm <= Term, "R9 term never falls");
        _leaderContact = _time.Now - _options.ElectionTimeoutMicros;
        var micros = _options.LeaseReads ? _options.LeaseMicros : 0;
        _promise.Start(micros, Term > 0 ? _time.Now : _time.Now - micros);
        Hurry();
    }

    /// <summary>Updates the timer that blocks voting during the leader's read lease.</summary>
    public void Tick() => _promise.Tick(_time.Now);

    /// <summary>
    /// Extends the election timers after this process has stalled for more than a heartbeat interval. Normally only one
    /// heartbeat interval of the stall counts toward the timeout. When there is no leader, a larger part counts;
    /// otherwise a single failed election could last many seconds.
    /// </summary>
    public void DiscountStall(long gapMicros)
    {
        var isWhole = Leader == RaftProtocol.None && (_hurry == 0 || _helps);
        var counted = isWhole ? _options.ElectionTimeoutMicros / ElectionSteps : 0;
        var forgiven = gapMicros - long.Max(counted, _options.HeartbeatMicros);
        if (forgiven > 0)
        {
            _deadline += forgiven;
            _leaderContact += forgiven;
            _voteWrite.DiscountStall(forgiven);
        }
    }

    /// <summary>Marks the hard state record (term, vote and related fields) as needing to be written.</summary>
    public void MarkDirty() => IsDirty = true;

    /// <summary>Records that all pending state was submitted to the log, up to the given sequence number.</summary>
    public void Written(LogSequence sequence)
    {
        IsDirty = false;
        _voteWrite.Written(sequence);
    }

    /// <summary>
    /// Handles the completion of log writes. A candidate counts its own vote once it is durable. Returns true if that
    /// vote wins the election.
    /// </summary>
    public bool StorageDone(LogSequence upTo)
    {
        if (!_voteWrite.TryEnd(upTo, _time.Now, out var took))
        {
            return false;
        }

        // Allow the other nodes time to persist their votes, assuming that their disks are about as fast as ours. On
        // fast disks this allowance is far below the election timeout.
        DiskMicros = long.Min(2 * took, DiskTimeoutFactor * _options.ElectionTimeoutMicros);
        _deadline = long.Max(_deadline, _time.Now + DiskMicros);
        return Role == RaftRole.Candidate && TakeVote(_members.Self, granted: true);
    }

    /// <summary>
    /// Handles a message from this term's leader. A term has at most one leader (invariant R1, section 5.2).
    /// </summary>
    public void Follow(int leader)
    {
        Invariant.Holds(!Leads, "R1 election safety");
        Invariant.Holds(
            _termLeader == RaftProtocol.None || _termLeader == leader, "R1 election safety");
        if (Role != RaftRole.Follower)
        {
            BecomeFollower(Term, leader);
        }

        (Leader, _termLeader) = (leader, leader);
        _promise.Heard();
        _voteWrite.Forget();

        // A dead leader's last messages may arrive after our connection to it broke. They do not show that it is alive,
        // so we continue our fast pre-votes and keep granting those of other nodes.
        if (_hurry == 0 || !_contacts.IsCutOff(new NodeId((byte)leader)))
        {
            (_leaderContact, _hurry) = (_time.Now, 0);
            RestartTimer();
        }
    }

    /// <summary>Returns to the follower role after a bootstrap that failed before the first election.</summary>
    public void GiveUpPart()
    {
        Invariant.Holds(Term == 0 && _log.Entries.LastIndex == 0, "R8 one vote per term");
        (Role, Leader) = (RaftRole.Follower, RaftProtocol.None);
    }

    /// <summary>Stops leading or campaigning, and waits for another leader of any term.</summary>
    public void StepDown() => BecomeFollower(Term, RaftProtocol.None);

    /// <summary>
    /// Handles a broken connection to the leader. Its process has probably exited, so this node does not wait for the
    /// full timeout, and stops refusing pre-votes. If the leader is still alive, the other followers keep refusing
    /// them.
    /// </summary>
    public void LeaderIsCutOff()
    {
        Leader = RaftProtocol.None;
        _leaderContact = _time.Now - _options.ElectionTimeoutMicros;
        Hurry();
    }

    /// <summary>
    /// Schedules a fast pre-vote when a peer connects while there is no leader, since the peer may complete a quorum. A
    /// candidate, or a node that has just voted, waits instead, because a pre-vote would abort the current election.
    /// </summary>
    public void PeerIsThere()
    {
        if (Leader == RaftProtocol.None && Role != RaftRole.Candidate && !_helps)
        {
            Hurry();
        }
    }

    /// <summary>
    /// Schedules a pre-vote after a short random delay, so that two nodes rarely start one at the same time.
    /// </summary>
    public void Hurry()
    {
        // A distant leader's last messages may still arrive, and each of them ends a pre-vote.
        _hurry = Hurries + (int)(RoundTripMicros / HurriedMinMicros);
        RestartTimer();
    }

    /// <summary>
    /// Handles a message with a higher term, usually by becoming a follower. Returns false if the message must be
    /// ignored.
    /// </summary>
    public bool MeetHigherTerm(int from, in RaftMessage message)
    {
        switch (message.Kind)
        {
            case RaftMessageKind.PreVote:
            case RaftMessageKind.PreVoteReply when message.IsGranted:
                return true;
            case RaftMessageKind.Vote when HasLiveLeader && !message.IsHandOver:
                return false;
            case RaftMessageKind.Append or RaftMessageKind.Heartbeat or RaftMessageKind.SnapshotChunk:
                BecomeFollower(message.Term, from);
                return true;
            default:
                BecomeFollower(message.Term, RaftProtocol.None);
                return true;
        }
    }

    /// <summary>
    /// Replies with the current term to a message from an older term, so that a stale leader or candidate steps down
    /// (section 5.1).
    /// </summary>
    public void RefuseLowerTerm(int from, in RaftMessage message)
    {
        switch (message.Kind)
        {
            case RaftMessageKind.Append or RaftMessageKind.Heartbeat or RaftMessageKind.SnapshotChunk:
                _mail.Reply(
                    from, message, new RaftMessage { Kind = RaftMessageKind.HeartbeatReply, Term = Term });
                break;
            case RaftMessageKind.Vote:
                ReplyToVote(from, message, new RaftMessage { Kind = RaftMessageKind.VoteReply, Term = Term });
                break;
            case RaftMessageKind.PreVote:
                ReplyToVote(
                    from, message, new RaftMessage { Kind = RaftMessageKind.PreVoteReply, Term = Term });
                break;
            default:
                break;
        }
    }

    /// <summary>
    /// Advances the commit index from a vote reply. This avoids a deadlock: a removed voter with a longer log keeps
    /// refusing its vote, and this node keeps needing that vote until it learns that the removal is committed.
    /// </summary>
    public void LearnCommit(in RaftMessage reply)
    {
        if (Leads || reply.Commit <= _log.Commit || reply.Commit > _log.Entries.LastIndex
            || _log.Entries.Term(reply.Commit) != reply.LogTerm)
        {
            return;
        }

        _log.Advance(reply.Commit);
        if (Role != RaftRole.Follower && !MayCampaign)
        {
            // The committed membership change must be applied before campaigning.
            StepDown();
        }
    }

    /// <summary>
    /// Returns true if a pre-vote may start now. While a leader may hold a lease, returns false and reschedules the
    /// pre-vote for a random time shortly after the lease ends.
    /// </summary>
    public bool MayPreVote()
    {
        if (!_promise.Holds(_time.Now))
        {
            return true;
        }

        _deadline = _promise.Ends(_time.Now) + HurriedDelay();
        return false;
    }

    /// <summary>Starts a pre-vote (thesis, 9.6) if this node is eligible to campaign.</summary>
    public void BeginPreVote()
    {
        if (!MayCampaign)
        {
            RestartTimer();
            return;
        }

        PreVotes++;
        (Role, Leader) = (RaftRole.PreCandidate, RaftProtocol.None);
        _voteWrite.Forget();
        _members.ResetVotes();
        RestartTimer();
        _deadline += RoundTripMicros;
        var request = new RaftMessage
        {
            Kind = RaftMessageKind.PreVote, Term = Term + 1, Index = _log.Entries.LastIndex,
            LogTerm = _log.Entries.LastTerm,
        };
        _mail.SendAll(_members.Roster.Configuration.Voters, request, afterDurable: IsBeforeFirstElection);
        TakeVote(_members.Self, granted: true);
    }

    /// <summary>
    /// Starts an election at the leader's request (thesis, 3.10). It skips the pre-vote, and voters grant votes even
    /// though the leader is alive.
    /// </summary>
    public void OnTimeoutNow()
    {
        if (MayCampaign)
        {
            Transfers++;
            BeginElection(transfer: true);
        }
    }

    /// <summary>Handles a vote or pre-vote request.</summary>
    public void OnVoteRequest(int from, in RaftMessage message)
    {
        var pre = message.Kind == RaftMessageKind.PreVote;
        var candidate = new MemberId(new NodeId((byte)from), message.From);
        var free = Vote == candidate || (Vote == MemberId.None && _termLeader == RaftProtocol.None)
            || (pre && message.Term > Term);

        // Section 5.4.1: the candidate's log must be at least as up to date as ours.
        var upToDate = message.LogTerm > _log.Entries.LastTerm
            || (message.LogTerm == _log.Entries.LastTerm && message.Index >= _log.Entries.LastIndex)
            || _options.IsPlanted(RaftMutants.VoteForAnyLog);
        var granted = free && upToDate && (!HasLiveLeader || message.IsHandOver);
        if (pre)
        {
            // Break the tie between simultaneous pre-candidates. Otherwise both would become candidates and vote for
            // themselves, and neither could win if every remaining vote is needed.
            if (granted && Role == RaftRole.PreCandidate && from < _options.Self.Index)
            {
                StepDown();
            }

            // After granting a pre-vote, give the candidate time for both rounds of its election.
            _deadline = granted && _hurry > 0
                ? long.Max(_deadline, _time.Now + (2 * RoundTripMicros) + HurriedDelay())
                : _deadline;

            // A refusal must carry at least the candidate's term, or it would be ignored. While an earlier vote is
            // being written, a new vote would queue behind it, so this reply waits for the disk too.
            ReplyToVote(
                from, message,
                new RaftMessage
                {
                    Kind = RaftMessageKind.PreVoteReply, IsGranted = granted,
                    Term = granted ? message.Term : ulong.Max(Term, message.Term - 1),
                },
                afterDurable: IsBeforeFirstElection || _time.Now < _voteWrite.TimeoutEnds);
            return;
        }

        if (granted)
        {
            Invariant.Holds(Vote == MemberId.None || Vote == candidate, "R8 one vote per term");
            if (Vote != candidate)
            {
                (Vote, IsDirty) = (candidate, true);
                _voteWrite.Begin(_time.Now);
            }

            (Role, _helps) = (RaftRole.Follower, true);
            _deadline = _time.Now + FullTimeout();
        }

        ReplyToVote(
            from, message,
            new RaftMessage { Kind = RaftMessageKind.VoteReply, Term = Term, IsGranted = granted },
            afterDurable: true);
    }

    /// <summary>
    /// Counts a member's vote, or our own. Returns true if this node became leader. Slot -1, a non-member, is ignored.
    /// </summary>
    public bool TakeVote(int slot, bool granted)
    {
        if (slot < 0)
        {
            return false;
        }

        _members.RecordVote(slot, granted);
        switch (_members.TallyVotes(out _, out _))
        {
            case VoteResult.Won when Role == RaftRole.PreCandidate:
                BeginElection();
                return false;
            case VoteResult.Won:
                BecomeLeader();
                return true;
            case VoteResult.Lost:
                StepDown();
                return false;
            default:
                return false;
        }
    }

    private void BecomeLeader()
    {
        Invariant.Holds(
            _termLeader == RaftProtocol.None && Vote == _members.Roster[_members.Self],
            "R1 election safety");
        var self = _options.Self.Index;
        (Role, Leader, _termLeader, _hurry) = (RaftRole.Leader, self, self, 0);
    }

    private void BecomeFollower(ulong term, int leader)
    {
        Invariant.Holds(term >= Term, "R9 term never falls");
        if (term > Term)
        {
            (Term, Vote, _termLeader, IsDirty) = (term, MemberId.None, RaftProtocol.None, true);
        }

        CommitAtStepDown = Leads ? _log.Commit : CommitAtStepDown;
        Role = RaftRole.Follower;
        Leader = leader;
        _voteWrite.Forget();
        RestartTimer();
    }

    private void BeginElection(bool transfer = false)
    {
        Elections++;
        (Role, Term, Vote, _termLeader) =
            (RaftRole.Candidate, Term + 1, _members.Roster[_members.Self], RaftProtocol.None);
        (Leader, IsDirty) = (RaftProtocol.None, true);
        _voteWrite.Begin(_time.Now);
        _members.ResetVotes();
        Invariant.Holds(Term < RaftEntryCodec.Largest, "R9 term never falls");

        // When a leader dies, several nodes may campaign at once and split the vote, so retry soon instead of after a
        // full timeout. Do so only once: a vote needs two disk writes, and with slow disks no fast election could ever
        // succeed.
        _deadline = _time.Now
            + (_hurry > 0 ? RoundTripMicros + HurriedMaxMicros + HurriedDelay() : FullTimeout());
        _hurry = int.Min(_hurry, 1);

        // Send the request only after our log and vote are durable. If a crash lost either, a delayed vote could elect
        // us with a log that the voters never checked.
        _mail.SendAll(
            _members.Roster.Configuration.Voters,
            new RaftMessage
            {
                Kind = RaftMessageKind.Vote, Term = Term, Index = _log.Entries.LastIndex,
                LogTerm = _log.Entries.LastTerm, IsHandOver = transfer,
            },
            afterDurable: true);
    }

    private void ReplyToVote(
        int from, in RaftMessage request, in RaftMessage reply, bool afterDurable = false) =>
        _mail.Reply(
            from, request, reply with { Commit = _log.Commit, LogTerm = _log.Entries.Term(_log.Commit) },
            afterDurable);

    private void RestartTimer()
    {
        var hurried = _hurry > 0 && !Leads;
        _hurry -= hurried ? 1 : 0;
        _helps = false;
        _deadline = _time.Now + (hurried ? HurriedDelay() : FullTimeout());
    }

    private long HurriedDelay() => HurriedMinMicros + _random.Below(HurriedMaxMicros - HurriedMinMicros + 1);

    private long FullTimeout() => _options.ElectionTimeoutMicros
        + _random.Below(_options.ElectionTimeoutMicros);
}
