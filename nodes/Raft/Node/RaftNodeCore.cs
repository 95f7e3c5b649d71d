using Testbed.Raft.Membership;
using Testbed.Raft.Snapshots;
using System.IO.Hashing;
using Testbed.Store;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// A replica of the Raft strategy: the thin layer between <see cref="RaftProtocol"/> and the host. It turns client
/// requests into proposals and read rounds, writes records and messages, applies committed entries to the store, and
/// replies to clients. Replies that need no consensus are sent immediately. All other output is buffered until
/// <see cref="Flush"/>, so a batch of requests becomes one record, one append per peer and one read round.
/// </summary>
public sealed class RaftNodeCore : INodeCore
{
    /// <summary>
    /// The format version of log records. See <see cref="RaftRecords"/> and <see cref="RaftEntryCodec"/>.
    /// </summary>
    public const int RecordVersion = 1;

    /// <summary>The format version of snapshots in the log. See <see cref="SnapshotFormat"/>.</summary>
    public const int SnapshotVersion = 1;

    private readonly RaftOptions _options;
    private readonly RaftProtocol _raft;
    private readonly StateMachine _machine;
    private readonly ClientWrites _writes;
    private readonly ClientReads _reads;
    private readonly ClientRequests _requests;
    private readonly Applier _applier;
    private readonly Checkpoints _checkpoints;
    private readonly SnapshotSender _sender;
    private readonly SnapshotReceiver _receiver;
    private readonly AddressPublisher _addresses;
    private readonly NodeOutput _output;
    private readonly NodeReport _report;
    private readonly Traffic _traffic = new();
    private readonly SnapshotBacklog _backlog = new();

    /// <summary>
    /// True if this node was the leader at the last role check. It is cleared after waiting clients have been notified
    /// that leadership was lost.
    /// </summary>
    private bool _leading;

    /// <summary>The number of snapshot transfers that had started when the last checkpoint began.</summary>
    private long _sentBefore;

    /// <summary>The number of records recovered so far, which is also the sequence number of the last one.</summary>
    private long _recovered;
    private VoterNote? _noted;
    private byte[] _note = [];

    /// <summary>Creates a replica with an empty store, ready for recovery.</summary>
    public RaftNodeCore(RaftOptions options, KvStore store)
    {
        options.Validate();
        _options = options;
        _raft = new RaftProtocol(options);
        _machine = new StateMachine(
            store,
            new SessionTable(options.Sessions)
            {
                LosesSessions = options.IsPlanted(RaftMutants.SessionLostInSnapshot),
            },
            options.Mutants);
        var replies = new Replies(_raft);
        var answers = new ReadAnswers(options, _machine, replies);
        _writes = new ClientWrites(options, _raft, _machine, replies);
        _reads = new ClientReads(options, _raft, answers, replies);
        var operators = new Operators(_raft, _reads, replies);
        _requests = new ClientRequests(options, _raft, _writes, _reads, answers, operators, replies);
        _applier = new Applier(options, _raft, _machine, _writes);
        var maker = new SnapshotMaker(options, _raft, _machine);
        _checkpoints = new Checkpoints(options, _raft, maker, _backlog, _traffic);
        _sender = new SnapshotSender(options, _raft, maker, _traffic);
        _receiver = new SnapshotReceiver(
            options, _raft, _machine, _checkpoints, _sender, _writes, _backlog, _traffic);
        _addresses = new AddressPublisher(options, _raft);
        _output = new NodeOutput(options, _raft, _checkpoints, _traffic);
        _report = new NodeReport(
            options, _raft, _machine, replies, _writes, _reads, _sender, _receiver, _checkpoints, _traffic);
    }

    /// <summary>The protocol state, exposed for tests.</summary>
    internal RaftProtocol Protocol => _raft;

    /// <summary>The number of snapshots installed from other nodes, for tests.</summary>
    internal long SnapshotsInstalled => _receiver.Installed;

    internal KvStore Store => _machine.Store;

    internal ClientReads Reads => _reads;

    /// <summary>The state machine (store and sessions), exposed for tests.</summary>
    internal StateMachine Machine => _machine;

    /// <summary>
    /// True if this process has joined a cluster or has agreed to bootstrap one. In the latter case, <c>PartNote</c>
    /// records that it has not yet voted in an election.
    /// </summary>
    public bool HasPart => _raft.Incarnation > 0 || _raft.FoundersPromise != 0;

    public ReadOnlyMemory<byte> PartNote
    {
        get
        {
            if (_noted != _raft.Note)
            {
                _noted = _raft.Note;
                _note = _noted?.ToBytes() ?? [];
            }

            return _note;
        }
    }

    public bool IsLost => _raft.IsLost;

    public (ulong Term, NodeId? Leader) Reign =>
        (_raft.Term, _raft.Leader == RaftProtocol.None ? default(NodeId?) : new NodeId((byte)_raft.Leader));

    public long DueMicros => _raft.NextDueMicros;

    public bool HasWorkLeft => _checkpoints.IsUnderWay || _sender.IsBusy || _raft.Applied < _raft.Commit
        || _reads.HasMore;

    public void Recover(byte recordType, ReadOnlyMemory<byte> payload)
    {
        if (_recovered++ == 0)
        {
            Store.BeginLoad();
        }

        _checkpoints.Logged(payload.Length);
        if (RaftRecords.TryReadSnapshot(
            recordType, payload, out var index, out var term, out var number, out var piece))
        {
            _receiver.Recover(index, term, number, piece, new LogSequence(_recovered));
        }
        else
        {
            RaftRecords.Recover(_raft, recordType, payload);
            if (recordType == RaftRecords.Entries)
            {
                _checkpoints.Mark(_recovered, _raft.Log.LastIndex);
            }
        }

        _applier.CatchUp();
        _raft.Snapshots.DropUnneeded();
    }

    public void Start(CoreTime now, ICoreOutput output)
    {
        Store.EndLoad();
        _raft.Start(now.MonotonicMicros);
    }

    public void Tick(CoreTime now, ICoreOutput output)
    {
        _raft.Tick(now.MonotonicMicros);
        _sender.Tick(now.MonotonicMicros);
        NoticeRole(output);
    }

    public bool Receive(Endpoint from, ReadOnlyMemory<byte> message, ICoreOutput output)
    {
        if (from.Kind == EndpointKind.Client)
        {
            return _requests.Receive(from, message, output);
        }

        if (!IsPeer(from) || !RaftMessage.TryRead(message, out var decoded) || decoded.Kind is
            RaftMessageKind.LeaderQuery or RaftMessageKind.LeaderInfo or RaftMessageKind.Admin)
        {
            return false;
        }

        _traffic.MessagesReceived++;
        _raft.Step(from.Id, decoded);
        NoticeRole(output);
        if (decoded.Kind == RaftMessageKind.SnapshotChunk && IsForUsNow(decoded) && _raft.Leader == from.Id)
        {
            _receiver.OnPiece(from.Id, decoded, output);
        }
        else if (decoded.Kind == RaftMessageKind.SnapshotReply && IsForUsNow(decoded))
        {
            _sender.OnReply(from.Id, decoded);
        }

        return true;
    }

    public void LinkUp(Endpoint endpoint, ICoreOutput output)
    {
        if (IsPeer(endpoint))
        {
            _raft.LinkUp(endpoint.Id);
            _sender.LinkUp(endpoint.Node);
        }
    }

    public void LinkDown(Endpoint endpoint, ICoreOutput output)
    {
        // A disconnected client's pending requests are kept. They take effect regardless, and it is safe to drop their
        // replies.
        if (IsPeer(endpoint))
        {
            _raft.LinkDown(endpoint.Id);
            NoticeRole(output);
        }
    }

    public void StorageDone(LogSequence upTo, ICoreOutput output)
    {
        _raft.StorageDone(upTo);
        _backlog.StorageDone(upTo);
        NoticeRole(output);
    }

    public void Flush(ICoreOutput output)
    {
        _raft.Snapshots.DropUnneeded();
        _raft.Changes.Tend();
        NoticeRole(output);
        _addresses.Tell(output);
        _reads.BeginRounds();

        // Chunks of two snapshots must not interleave in the log. A partially received snapshot is obsolete once we
        // have applied its index.
        if (!_sender.IsBusy && !_receiver.IsBusy && _checkpoints.TryBegin())
        {
            _receiver.Forget();
            _sentBefore = _sender.Sent;
        }

        _checkpoints.Write(output);
        _output.WriteRecords(output);
        _checkpoints.Release(output);
        _output.SendOutbox(output);
        _sender.Send(mayBegin: !_checkpoints.IsUnderWay && !IsCheckpointNext, output);
        _output.SendAppends(output);
        _applier.Apply(output);
        _reads.Serve(output);
    }

    public void Report(IStatusSink sink) => _report.Write(sink);

    public ulong Peek(ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value) =>
        _machine.Store.TryGet(key, out _, out value) ? XxHash3.HashToUInt64(value) | 1 : 0;

    /// <summary>Detects a loss of leadership and notifies the waiting clients.</summary>
    private void NoticeRole(ICoreOutput output)
    {
        _report.NoticeLeader();
        var leads = _raft.Role == RaftRole.Leader;
        if (_leading && !leads)
        {
            _writes.EndLeadership(output);
            _reads.EndLeadership(output);
        }

        _leading = leads;
    }

    /// <summary>
    /// True if a checkpoint must run before the next snapshot transfer. The two cannot run concurrently, so they
    /// alternate when members need repeated snapshots. Otherwise the log would grow without bound.
    /// </summary>
    private bool IsCheckpointNext =>
        _checkpoints.IsDue && !_receiver.IsBusy && _sender.Sent > _sentBefore;

    /// <summary>Returns true if the message is from the current term and is addressed to this incarnation.</summary>
    private bool IsForUsNow(in RaftMessage message) =>
        message.Term == _raft.Term && message.To == _raft.Incarnation && _raft.Incarnation > 0;

    private bool IsPeer(Endpoint endpoint) =>
        endpoint.Kind == EndpointKind.Peer && (uint)endpoint.Id < Limits.Nodes
        && endpoint.Id != _options.Self.Index;
}
