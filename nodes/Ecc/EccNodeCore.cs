using Testbed.Erasure;
using Testbed.Store;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// A node of the erasure-coded store, a leaderless quorum protocol based on coded atomic storage (Cadambe et al.,
/// 2017). Each value is encoded into n elements, one per node. The number of elements needed to decode it is its width.
/// For each key, a node stores its fin (the highest version it knows to be finalised) and its elements of that version
/// and newer ones. A put pre-writes elements to at least f + width nodes and then finalises the version on a quorum of
/// q = n - f nodes. A get takes the highest fin from q nodes, ensures that q nodes have finalised it, and decodes the
/// value. See docs/design/ecc.md, and docs/design/invariants.md for the invariants E1 to E12.
/// </summary>
/// <remarks>At durability levels os and fsync, a restarted node replays its log, keeps its incarnation and is READY
/// immediately. It catches up through anti-entropy. At level memory, it registers a new incarnation and then rebuilds
/// its data from its peers. This class wires the components together through their constructors and routes each input
/// to them. By folder: Replica stores the keys, Incarnations tracks whether the node may acknowledge and vote, Rebuild
/// recovers lost data, Repair runs anti-entropy and cleanup, Operations lets the node act as a client, and Service
/// handles requests.</remarks>
public sealed class EccNodeCore : INodeCore
{
    /// <summary>
    /// The format version of the log records, including checkpoints. See <see cref="ReplicaRecords"/>.
    /// </summary>
    public const int RecordVersion = 1;

    // An idle node wakes periodically for anti-entropy, and more often if it has values to re-encode at full width.
    private const long RestMicros = 40_000;
    private const long RestWithNarrowKeysMicros = 20_000;

    private static readonly byte[] s_otherIncarnation =
        "the reset is for another incarnation of this node; query its status and retry"u8.ToArray();

    private readonly EccOptions _options;
    private readonly Replica _replica;
    private readonly NodePort _port;
    private readonly Checkpoint _checkpoint;

    private readonly OperationEngine _engine;
    private readonly CrashVector _known;
    private readonly Readiness _readiness;
    private readonly IncarnationLog _log;
    private readonly Renewal _renewal;
    private readonly Registration _registration;
    private readonly NodeStartup _standing;
    private readonly Rebuild _rebuild;
    private readonly DigestExchange _digests;
    private readonly RepairQueue _repairs;
    private readonly OrphanSweep _orphans;
    private readonly ReplicaService _service;
    private readonly PeerService _peers;
    private readonly Gateway _gateway;
    private readonly NodeLife _life;
    private readonly Endpoint _self;
    private bool _hadLog;
    private long _wallMicros;

    /// <summary>Creates a node on the given store, which must be empty.</summary>
    public EccNodeCore(EccOptions options, KvStore store)
    {
        options.Validate();
        _options = options;
        _self = Endpoint.Peer(options.Self);
        var code = new EccCode(options.Nodes, options.DataElements, options.Kernel);
        _replica = new Replica(code, store, options);
        _port = new NodePort(
            options.Self, _replica.Gate, (options.Mutants & EccMutants.AckBeforeDurable) != 0);
        var log = options.Volatile ? null : _port;

        _known = new CrashVector(options.Nodes, options.Mutants);
        _readiness = new Readiness(_known, options.Self.Index, options.Mutants);
        var fences = new FenceTable(log);
        _log = new IncarnationLog(code, log, _known, _readiness);
        _renewal = new Renewal(code, options.Self.Index, _readiness, _known);
        var tracker = new IncarnationTracker(options.Self.Index, _known, _log, _renewal);
        _engine = new OperationEngine(code, options.Engine, _port, tracker.HearOfSelf);
        var health = _engine.Health;
        _registration = new Registration(
            code, options, _port, _known, _readiness, fences, _log, _renewal, health);
        _standing = new NodeStartup(options, _log, _readiness, _registration, _renewal);

        _rebuild = new Rebuild(code, options, _replica, _port, _known, _readiness, tracker, _log, health);
        _digests = new DigestExchange(
            code, options, _replica, _port, _known, _readiness,
            new SplitMix64(options.Seed ^ ((ulong)options.Self.Index << 32)));
        _repairs = new RepairQueue(code, options, _replica, _engine, options.GatewaySlots);
        _orphans = new OrphanSweep(
            code, options, _replica, _port, _known, _readiness, tracker, fences, health);
        _life = new NodeLife(
            options.Self.Index, _replica, fences, _log, _readiness, _standing, _engine, _rebuild, _orphans,
            _repairs, _digests);
        _checkpoint = new Checkpoint(options, _replica, _port, _life.AppendStanding);

        _service = new ReplicaService(
            _replica, code, options, _port, _readiness, _known, fences, _registration, _rebuild);
        _peers = new PeerService(
            options.Self.Index, _readiness, _engine, _digests, _orphans, _registration, _rebuild,
            new RebuildSource(_replica, options, _port, _known, _readiness, tracker), _life);
        _gateway = new Gateway(_engine, _port, options, _registration);
    }

    internal Replica Replica => _replica;

    internal Readiness Readiness => _readiness;

    internal CrashVector Known => _known;

    /// <inheritdoc cref="Registration.IsClaiming"/>
    internal bool IsClaiming => _registration.IsClaiming;

    /// <summary>
    /// True if the peers believe that a newer process has replaced this one. They then treat this node as having no
    /// data.
    /// </summary>
    internal bool IsRefused => _renewal.IsRefused;

    /// <summary>
    /// True once this node may have voted on any key. The host persists this fact and passes it to later processes as
    /// <see cref="EccOptions.Amnesia"/>. Without it, a cluster whose nodes were all killed at once could not
    /// distinguish data loss from a first start.
    /// </summary>
    public bool HasPart => !_readiness.IsStarting && _readiness.ReadySlots > 0;

    /// <inheritdoc cref="Registration.Founders"/>
    public ReadOnlyMemory<byte> PartNote => _registration.Founders;

    /// <summary>
    /// True if more than f nodes have been without their data for some time. Requests are rejected until enough nodes
    /// return with their data or the operator resets the cluster (<see cref="EccReset"/>).
    /// </summary>
    public bool IsLost => _service.IsLost;

    /// <summary>
    /// True if the node votes on every key, has compared all keys with a quorum since it started, and lacks no element.
    /// </summary>
    internal bool IsCaughtUp =>
        _readiness.IsReady && _digests.StartPassDone && _replica.MissingElements == 0;

    /// <summary>True if the node has caught up and has no digest comparison or operation in progress.</summary>
    internal bool IsIdle => IsCaughtUp && !_digests.IsWalking && _engine.ActiveCount == 0;

    public long DueMicros => !IsIdle ? 0
        : _replica.NowMicros + (_replica.NarrowKeys > 0 ? RestWithNarrowKeysMicros : RestMicros);

    public bool HasWorkLeft => _checkpoint.IsUnderWay;

    public void Recover(byte recordType, ReadOnlyMemory<byte> payload)
    {
        if (!_hadLog)
        {
            _replica.Store.BeginLoad();
            _hadLog = true;
        }

        _checkpoint.Count(payload.Length);
        _life.Recover(recordType, payload);
    }

    public void Start(CoreTime now, ICoreOutput output)
    {
        _replica.Store.EndLoad();
        Enter(now, output);

        // Invariant E1: the gateway's tags must differ from those of earlier processes, even if the clock jumps.
        var identity = new SplitMix64(_options.Seed ^ ((ulong)_options.Self.Index << 56) ^ (_log.Lives << 40)
            ^ (ulong)now.WallMicros ^ _options.Nonce);
        _engine.Identify(EccClientCore.ClientIdOf(identity), identity.Next());
        _replica.Log = _options.Volatile ? null : _port;
        _life.Start(identity.Next());
        Leave();
    }

    public void Tick(CoreTime now, ICoreOutput output)
    {
        Enter(now, output);
        _registration.Tick(now.MonotonicMicros);
        _rebuild.Tick(now.MonotonicMicros);
        if (_rebuild.HasListedAllKeys && !_digests.StartPassDone)
        {
            // Sort the keys now, so that a node that has caught up is ready for scans.
            _replica.Store.EndLoad();
            _digests.SkipStartPass();
        }

        // A peer's rebuild restores fault tolerance, so comparisons in the background wait for it.
        if (_readiness.IsReady && !(_digests.StartPassDone && _engine.Health.IsAnyRebuilding))
        {
            _digests.Tick(now.MonotonicMicros);
        }

        _checkpoint.Tick();
        _orphans.Tick();
        if (_options.Volatile && !_readiness.IsStarting)
        {
            // Mark this node as alive in its own failure detector. With a log, StorageDone does this instead.
            _engine.Health.Heard(_options.Self.Index);
        }

        _repairs.Tick(now.MonotonicMicros, _readiness.IsReady);
        _replica.Tick();
        Leave();
    }

    private void Enter(CoreTime now, ICoreOutput output)
    {
        _port.Use(output);
        _wallMicros = now.WallMicros;
        _replica.NowMicros = now.MonotonicMicros;
        _digests.SeeWall(now.WallMicros);
        _engine.Tick(now);
    }

    /// <summary>
    /// Handles the messages that the node sent to itself. Each message causes only a few more, and every such chain is
    /// finite.
    /// </summary>
    private void Leave()
    {
        while (_port.TryTakeLocal(out var message))
        {
            Dispatch(_self, message);
        }
    }

    public void Expect(ReadOnlyMemory<byte> frame)
    {
        // Do not prefetch for the first message. It is handled immediately, and under light load it is the only one.
        var messages = new FrameReader(frame);
        messages.TryNext(out _);
        while (messages.TryNext(out var message))
        {
            if (EccTypes.KeyOf(message) is { IsEmpty: false } key)
            {
                _replica.Store.Expect(key.Span);
            }
        }

        _replica.Store.FetchExpected();
    }

    public bool Receive(Endpoint from, ReadOnlyMemory<byte> message, ICoreOutput output)
    {
        _port.Use(output);
        var understood = Dispatch(from, message);
        Leave();
        return understood;
    }

    private bool Dispatch(Endpoint from, ReadOnlyMemory<byte> message)
    {
        if (message.IsEmpty)
        {
            return false;
        }

        if (_service.TryHandle(from, message))
        {
            return true;
        }

        if (message.Span[0] == MessageTypes.KvRequest)
        {
            if (!KvRequest.TryRead(message, out var request))
            {
                return false;
            }

            _gateway.Submit(from, request);
            return true;
        }

        if (message.Span[0] == EccTypes.Reset && from.Kind == EndpointKind.Client)
        {
            return OnReset(from, message);
        }

        return from.Kind == EndpointKind.Peer && from.Id >= 0 && from.Id < _options.Nodes
            && (_peers.TryHandle(from, message) || EngineReplies.TryDispatch(_engine, from.Id, message));
    }

    private bool OnReset(Endpoint from, ReadOnlyMemory<byte> message)
    {
        if (!EccReset.TryRead(message, out var reset))
        {
            return false;
        }

        var isMeant = reset.Incarnation == _readiness.Incarnation;
        if (isMeant)
        {
            _life.BeginAnew(_wallMicros);
        }

        var reply = isMeant
            ? KvReply.Plain(reset.CorrelationId, KvStatus.Ok)
            : KvReply.Plain(reset.CorrelationId, KvStatus.Rejected) with { Value = s_otherIncarnation };
        _port.End(reply.Write(_port.Begin(from, reply.MaxBytes, !_options.Volatile)));
        return true;
    }

    public void LinkUp(Endpoint endpoint, ICoreOutput output)
    {
        _port.Use(output);
        if (IsOtherNode(endpoint))
        {
            _engine.LinkUp(endpoint.Id);
            _registration.LinkUp(endpoint.Id);
            _digests.LinkUp(endpoint.Id);
            Leave();
        }
    }

    public void LinkDown(Endpoint endpoint, ICoreOutput output)
    {
        _port.Use(output);
        if (IsOtherNode(endpoint))
        {
            _registration.LinkDown(endpoint.Id);
            _engine.LinkDown(endpoint.Id);
            _digests.LinkDown(endpoint.Id);
            _rebuild.LinkDown(endpoint.Id);
            Leave();
        }
    }

    private bool IsOtherNode(Endpoint endpoint) =>
        endpoint.Kind == EndpointKind.Peer && endpoint != _self && endpoint.Id >= 0
            && endpoint.Id < _options.Nodes;

    public void StorageDone(LogSequence upTo, ICoreOutput output)
    {
        _port.Use(output);
        _replica.Gate.Done(upTo);
        if (_replica.Gate.AllSettled)
        {
            // A slow disk can make this node's failure detector suspect the node itself. Clear the suspicion here,
            // because no other event does.
            _engine.Health.Heard(_options.Self.Index);
        }

        Leave();
    }

    public void Flush(ICoreOutput output)
    {
        // Nothing is deferred to the end of a batch, because replies are sent as each input is handled.
    }

    /// <summary>
    /// Returns the timestamp of the key's finalised version, or 0 if the key is absent. Nodes must agree on this
    /// version, whereas their elements, widths and pre-writes may differ.
    /// </summary>
    public ulong Peek(ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        value = default;
        return _replica.FinOf(key) is { IsTombstone: false } fin ? fin.Hlc : 0;
    }

    public void Repair() => _digests.CompareAll();

    public void Report(IStatusSink sink)
    {
        sink.Text("role", "replica");
        sink.Text("leader", "");
        sink.Text("width", _options.FixedWidth ? "fixed" : "adaptive");
        sink.Text("codec_kernel", (_options.Kernel ?? Kernel.Default).Name);
        _standing.Report(sink, IsLost);
        _rebuild.Report(sink);
        _checkpoint.Report(sink);
        sink.Gauge("caught_up", IsCaughtUp ? 1 : 0);
        _replica.Report(sink);
        _service.Report(sink);
        _engine.Counters.Report(sink);
        _repairs.Report(sink);
        _orphans.Report(sink);
        sink.Counter("corrupt_elements", _engine.Counters.CorruptElements + _replica.CorruptElements);
        _digests.Report(sink);
        _gateway.Report(sink);
        _port.Report(sink);
    }
}
