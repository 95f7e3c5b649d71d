using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// The Raft consensus algorithm (Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", extended
/// version; section numbers refer to that paper unless the thesis is named). The voters elect at most one leader per
/// term. The leader appends commands to its log and replicates them. An entry of the leader's term is committed, along
/// with all earlier entries, once a majority has stored it. Only a node with all committed entries can win an election,
/// so every node applies the same entries in the same order.
/// </summary>
/// <remarks>The inputs are messages, time and storage completions. The outputs are messages, entries to write and a
/// commit index; the protocol knows nothing of clients or the store. The owner collects the outputs at the end of a
/// batch: first the log records, then <see cref="Outbox"/>, then appends. Each component owns its state, except that
/// several update the replication progress in <see cref="MemberTracker"/>. A component depends only on those
/// constructed before it. This class dispatches events and coordinates those that involve several components.</remarks>
internal sealed class RaftProtocol
{
    /// <summary>The sentinel index for "no node".</summary>
    public const int None = -1;

    /// <summary>The number of election timeouts after which a conflicting bootstrap vote is abandoned.</summary>
    private const int FoundingTimeoutFactor = 2;

    /// <summary>A tick that is late by no more than this counts as timer jitter, not as a stall.</summary>
    private const long TickSlackMicros = 6_000;

    private readonly RaftOptions _options;
    private readonly ProtocolTime _time = new();
    private readonly MemberTracker _members;
    private readonly ReplicaLog _log;
    private readonly Mail _mail;
    private readonly Contacts _contacts;
    private readonly Following _following;
    private readonly Founding _founding;
    private readonly Joining _joining;
    private readonly Accounts _accounts;

    public RaftProtocol(RaftOptions options)
    {
        _options = options;
        _members = new MemberTracker(
            options.WindowMessages + options.BatchesInFlight, options.WindowBytes, options.Self);
        _log = new ReplicaLog(options, _time);
        _mail = new Mail(_members);
        _contacts = new Contacts(options, _time, _members);
        Election = new Election(options, _time, _members, _log, _contacts, _mail);
        _following = new Following(options, _members, _log, Election, _mail);
        Reads = new ReadRounds(options, _time, _members, _log, Election, _contacts, _mail);
        Snapshots = new SnapshotNeeds(options, _members, _log, Election, _contacts);
        Transfer = new LeaderTransfer(options, _time, _members, _log, Election, _contacts, _mail);
        Replication = new Replication(
            options, _time, _members, _log, Election, _contacts, Reads, Snapshots, Transfer);
        Changes = new Reconfiguration(
            options, _members, _log, Election, _contacts, Reads, Transfer, Replication);
        _founding = new Founding(
            options.Self.Index, options.Nodes, options.Nonce, Right(options),
            FoundingTimeoutFactor * options.ElectionTimeoutMicros,
            options.IsPlanted(RaftMutants.FoundByMajority));
        _accounts = new Accounts(options, _time, _members, _log, Election, Changes, _founding, _mail);
        _joining = new Joining(options, _time, _members, Election, Changes, _founding, _accounts, _mail);
        if (options.Self.Index < options.Nodes && !options.Amnesia && options.IsPlanted(RaftMutants.RejoinAsFounder))
        {
            _members.TakePart(1);
            _members.Found(options.Nodes);
        }
    }

    public Election Election { get; }

    public ReadRounds Reads { get; }

    public SnapshotNeeds Snapshots { get; }
    public LeaderTransfer Transfer { get; }

    public Replication Replication { get; }

    public Reconfiguration Changes { get; }

    public ulong Term => Election.Term;

    public MemberId Vote => Election.Vote;

    public RaftRole Role => Election.Role;

    public int Leader => Election.Leader;

    public uint Incarnation => _members.Incarnation;

    public Roster Roster => _members.Roster;

    public MemberBook Book => Changes.Book;

    public EntryLog Log => _log.Entries;

    public ulong Commit => _log.Commit;

    public ulong Applied => _log.Applied;

    public ulong Durable => _log.Durable;

    public ulong Unwritten => _log.Unwritten;

    public ulong Trim => _log.Trim;

    public ulong KnownCommit => _log.KnownCommit;

    public ulong LastConfiguration => _log.LastConfiguration;

    public long UncommittedBytes => _log.UncommittedBytes;

    public long UnappliedBytes => _log.UnappliedBytes;

    public bool IsAnchored => _log.IsAnchored;

    public bool CanServeReads => Replication.CanServeReads;

    public bool IsLost => _accounts.IsLost;

    public VoterNote? Note => _accounts.Note;

    /// <summary>True if the deliberate bug that skips persisting the vote is enabled.</summary>
    public bool ForgetsVotes => _options.IsPlanted(RaftMutants.VoteNotPersisted);

    /// <summary>The configured number of initial members.</summary>
    public int Founders => _options.Nodes;

    public bool MayFound => _founding.MayFound;

    public ulong FoundersPromise => _founding.Promise;

    /// <summary>The time of the last tick.</summary>
    public long NowMicros => _time.Now;

    public List<Outgoing> Outbox => _mail.Outbox;

    /// <summary>
    /// The time by which the next tick is needed. Earlier ticks affect only check-quorum, which also runs with every
    /// heartbeat. The wait is at most one heartbeat interval, because a longer gap would look like a stall.
    /// </summary>
    public long NextDueMicros => long.Min(
        _time.Now + _options.HeartbeatMicros,
        Election.Leads ? Replication.DueMicros : Incarnation == 0 ? _joining.DueMicros : Election.DueMicros);

    /// <summary>Returns a member's replication progress, for reports and tests.</summary>
    public ref readonly ReplicaProgress Progress(int slot) => ref _members[slot];

    /// <summary>Restores the incarnation, term and vote from stable storage (section 5.1).</summary>
    public void RecoverHardState(ulong term, MemberId vote, uint incarnation)
    {
        Election.Recover(term, vote);
        _members.RecoverPart(incarnation, _options.Nodes);
    }

    public void RecoverEntries(ReadOnlySpan<byte> entries, ulong commitHint, ulong trimHint) =>
        _log.Recover(entries, commitHint, trimHint);

    /// <summary>Starts the protocol after recovery.</summary>
    public void Start(long nowMicros)
    {
        _time.MoveTo(nowMicros);
        _log.EndRecovery();
        Election.Start();
        _accounts.Start();
        _joining.Start();
    }

    /// <summary>Advances the clock and handles election timeouts, heartbeats and check-quorum.</summary>
    public void Tick(long nowMicros)
    {
        ForgiveStall(nowMicros - _time.Now);
        _time.MoveTo(nowMicros);
        Election.Tick();
        if (Election.Leads)
        {
            Replication.Tick();
        }
        else if (Incarnation == 0)
        {
            _joining.Tick();
        }
        else if (_time.Now >= Election.DueMicros && Election.MayPreVote())
        {
            _accounts.Ask();
            Election.BeginPreVote();
        }
    }

    /// <summary>Handles a message from a peer. The codec has already validated its format.</summary>
    public void Step(int from, in RaftMessage message)
    {
        if (!message.IsBetweenMembers || message.Kind == RaftMessageKind.Welcome)
        {
            StepOutside(from, message);
            return;
        }

        // Ignore messages addressed to another incarnation of this node.
        if (Incarnation == 0
            || (message.To != Incarnation && !_options.IsPlanted(RaftMutants.StaleIncarnation)))
        {
            return;
        }

        if (message.Kind is RaftMessageKind.VoteReply or RaftMessageKind.PreVoteReply)
        {
            Election.LearnCommit(message);
        }

        if (message.Term > Term && !Election.MeetHigherTerm(from, message))
        {
            return;
        }

        if (message.Term < Term && !TakesOldVote(message))
        {
            Election.RefuseLowerTerm(from, message);
            return;
        }

        StepInTerm(from, message);
    }

    /// <summary>Handles a newly established connection to a peer.</summary>
    public void LinkUp(int peer)
    {
        _contacts.LinkUp(peer);
        if (Incarnation == 0)
        {
            _joining.Tell(peer);
        }
        else if (Election.Leads)
        {
            Replication.ProbeNode(peer, wait: false);
        }
        else
        {
            Election.PeerIsThere();
        }
    }

    /// <summary>Handles a broken connection to a peer. Messages in flight may have been lost.</summary>
    public void LinkDown(int peer)
    {
        _contacts.LinkDown(peer);
        if (Election.Leads)
        {
            Replication.ProbeNode(peer, wait: true);
        }
        else if (Leader == peer)
        {
            Election.LeaderIsCutOff();
        }
    }

    /// <summary>Appends a client command to the leader's log (section 5.3) and returns its index.</summary>
    public ulong Propose(in RaftCommand command)
    {
        Invariant.Holds(Election.Leads, "R2 leader append only");
        return _log.Add(Term, command);
    }

    /// <summary>Records that all pending state was submitted to the log, up to the given sequence number.</summary>
    public void Written(LogSequence sequence)
    {
        Election.Written(sequence);
        Changes.Written(sequence);
        _log.Written(sequence);
    }

    /// <summary>
    /// Handles the completion of log writes up to a sequence number. This node's own vote and entries count toward a
    /// quorum only once they are durable.
    /// </summary>
    public void StorageDone(LogSequence upTo)
    {
        _log.StorageDone(upTo);
        Changes.StorageDone(upTo);
        if (Election.StorageDone(upTo))
        {
            BeginLeadership();
        }

        if (Election.Leads)
        {
            Replication.AdvanceByQuorum();
        }
    }

    public void AppliedNext() => _log.AppliedNext();

    /// <summary>
    /// Restores the log position and membership from a snapshot or checkpoint (section 7). Returns false if our state
    /// is at least as recent. If it returns true, the caller must replace the store.
    /// </summary>
    public bool Restore(ulong index, ulong term, Roster roster, MemberBook book)
    {
        var isNews = _log.Restore(index, term);
        if (isNews)
        {
            Changes.Restore(index, roster, book);
        }

        return isNews;
    }

    public void RestoredUnder(LogSequence sequence) => _log.RestoredUnder(sequence);

    /// <summary>Queues an acknowledgement of a snapshot, to be sent once the log is durable.</summary>
    public void AcknowledgeSnapshot(int to, uint incarnation, ulong index) =>
        _following.Acknowledge(to, incarnation, index);

    /// <summary>
    /// Returns false for a message from an earlier term. Such a message is useless, and the vote or entries that it
    /// confirms may no longer be on disk.
    /// </summary>
    public bool IsCurrent(in Outgoing outgoing) => outgoing.Message.Term >= Term;

    /// <summary>
    /// A node cannot distinguish its first start from a start on an emptied disk, so both are eligible. That is safe
    /// because a bootstrap needs every initial member, and a member that has state never takes part in one.
    /// </summary>
    private static FoundingRight Right(RaftOptions options) => VoterNote.Read(options.FormerNote) switch
    {
        null when options.Amnesia => FoundingRight.Unknown,
        { HasBegun: true } when options.Amnesia => FoundingRight.No,
        _ => FoundingRight.Yes,
    };

    private void StepInTerm(int from, in RaftMessage message)
    {
        switch (message.Kind)
        {
            case RaftMessageKind.Append:
                Election.Follow(from);
                _following.OnAppend(from, message);
                break;
            case RaftMessageKind.Heartbeat:
                Election.Follow(from);
                _following.OnHeartbeat(from, message);
                break;
            case RaftMessageKind.SnapshotChunk:
                Election.Follow(from);
                break;
            case RaftMessageKind.AppendReply
                when Election.Leads && SlotOf(from, message) is >= 0 and var slot:
                Replication.OnAppendReply(slot, message);
                break;
            case RaftMessageKind.SnapshotReply
                when Election.Leads && SlotOf(from, message) is >= 0 and var slot:
                _contacts.Heard(slot);
                break;
            case RaftMessageKind.HeartbeatReply
                when Election.Leads && SlotOf(from, message) is >= 0 and var slot:
                Replication.OnHeartbeatReply(slot, message);
                break;
            case RaftMessageKind.TimeoutNow when Leader == from:
                Election.OnTimeoutNow();
                break;
            case RaftMessageKind.Vote or RaftMessageKind.PreVote:
                Election.OnVoteRequest(from, message);
                break;
            case RaftMessageKind.VoteReply when Role == RaftRole.Candidate:
            case RaftMessageKind.PreVoteReply when Role == RaftRole.PreCandidate
                && (!message.IsGranted || message.Term == Term + 1):
                if (Election.TakeVote(SlotOf(from, message), message.IsGranted))
                {
                    BeginLeadership();
                }

                break;
            default:
                break;
        }
    }

    private void StepOutside(int from, in RaftMessage message)
    {
        if (message is { Kind: RaftMessageKind.Join, Nonce: 0 })
        {
            _accounts.Give(from, message.AccountQuestion);
        }
        else if (message.Kind == RaftMessageKind.Account)
        {
            _accounts.Hear(from, message);
            if (_accounts.MustBeginAnew)
            {
                _joining.BeginAnew();
            }
        }
        else if (message.Kind == RaftMessageKind.Join)
        {
            _joining.OnJoin(from, message);
        }
        else if (message.Kind == RaftMessageKind.Welcome && Incarnation == 0)
        {
            _joining.OnWelcome(message);
        }
    }

    private void BeginLeadership()
    {
        Changes.BeginLeadership();
        Replication.BeginLeadership();
    }

    /// <summary>
    /// Excludes a stall of this process from the time that peers have been silent, since their messages may be waiting
    /// unread. Without this, an overloaded machine would cause constant elections. Check-quorum and timeouts affect
    /// only liveness, so the delay is safe.
    /// </summary>
    private void ForgiveStall(long gapMicros)
    {
        if (gapMicros > _options.HeartbeatMicros + TickSlackMicros)
        {
            // Count one heartbeat interval of each stall as elapsed time. Otherwise a process that runs only in short
            // bursts would never start an election.
            Election.DiscountStall(gapMicros);
            gapMicros -= _options.HeartbeatMicros;
            _log.DiscountStall(gapMicros);
            _contacts.DiscountStall(gapMicros);
        }
    }

    private bool TakesOldVote(in RaftMessage message) => message.IsGranted
        && message.Kind == RaftMessageKind.VoteReply && _options.IsPlanted(RaftMutants.VoteOfEarlierTerm);

    private int SlotOf(int from, in RaftMessage message)
    {
        var node = new NodeId((byte)from);
        return _options.IsPlanted(RaftMutants.StaleIncarnation) && Roster.VoterOn(node) is >= 0 and var voter
            ? voter
            : Roster.SlotOf(new MemberId(node, message.From));
    }
}
