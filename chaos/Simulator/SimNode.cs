using Testbed.Ecc;
using Testbed.Log;
using Testbed.Raft;
using Testbed.Store;
using Testbed.Wire;

namespace Testbed.Simulator;

/// <summary>
/// A simulated node process, which hosts one core in the same way as the real node. Each batch ticks the core, reports
/// durable records, and then delivers the inputs. At the end of the batch, new log records go to the disk before any
/// message is sent.
/// </summary>
internal sealed partial class SimNode : SimProcess, ICoreOutput
{
    private readonly Dictionary<int, SimOutbox> _clients = [];
    private readonly Queue<(long After, SimOutbox Outbox, byte[] Frame)> _held = new();
    private INodeCore? _core;

    public SimNode(SimCluster cluster, int index)
        : base(cluster, index)
    {
        var shape = cluster.Shape;
        Store = cluster.Memory.TakeStore();
        Clock = new SimClock(Random, shape);
        Disk = new SimDisk(
            shape.Fsync, SimRandom.For(shape.Seed, Concern.Disk, index),
            (type, payload) => cluster.Checks.Durable(index, type, payload));
        _diskRandom = SimRandom.For(shape.Seed, Concern.Disk, 1_000 + index);
        _nonces = SimRandom.For(shape.Seed, Concern.Memory, 1_000 + index);
    }

    /// <summary>The Raft core; null for ECC, and while the node is down.</summary>
    public RaftNodeCore? Raft => _core as RaftNodeCore;

    /// <summary>The ECC core; null for Raft, and while the node is down.</summary>
    public EccNodeCore? Ecc => _core as EccNodeCore;

    public KvStore Store { get; private set; }

    /// <summary>The node's disk, which persists across restarts.</summary>
    public SimDisk Disk { get; }

    /// <summary>The number of starts that recovered at least one log record.</summary>
    public long Recoveries { get; private set; }

    public bool Leads => Raft?.Protocol.Role == RaftRole.Leader;

    /// <summary>Starts the process: recovers the log, starts the core, opens the links.</summary>
    public void Boot()
    {
        if (Alive)
        {
            return;
        }

        var core = NewCore();
        try
        {
            Recover(core);
        }
        catch (LogCorruptException refused) when (Disk.IsCorrupt)
        {
            Cluster.Note("refused_corrupt_log", $"n{Index} refuses to start: {refused.Message}");
            return;
        }
        catch (LogCorruptException refused)
        {
            throw new SimulationViolation($"n{Index} rejects an undamaged log: {refused.Message}");
        }
        catch (IOException refused)
        {
            Cluster.Note("failed_starts", $"n{Index} cannot start: {refused.Message}");
            PlanBoot(Cluster.Now + 300_000);
            return;
        }

        _core = core;
        Begin();
        Cluster.Note("starts", $"n{Index} starts with {_recovered} records");
        Cluster.Checks.Recovered(this);
        core.Start(Time, this);
        EndBatch(core);
        Cluster.Network.OpenAll(Index);
    }

    /// <summary>Schedules a start, which is ignored if the node is already running by then.</summary>
    public void PlanBoot(long at) => Cluster.Queue.Add(at, SimEventKind.Boot, Index);

    /// <summary>
    /// Kills the process. <c>power</c> simulates a power loss, and <c>resets</c> drops some of the data it had sent.
    /// </summary>
    public void Die(bool power, bool resets = false)
    {
        if (Alive)
        {
            Forget();
            Cluster.Network.CloseAll(Index, silent: power, resets);
        }

        if (power)
        {
            Disk.LosePower();
        }
        else
        {
            Disk.Kill();
        }
    }

    /// <summary>Stops the process gracefully.</summary>
    public void Stop()
    {
        if (Alive && (Cluster.Shape.Volatile || WriteAll()))
        {
            Die(power: false);
        }
    }

    Span<byte> ICoreOutput.Begin(Endpoint to, int maxBytes) => BeginMessage(OutboxTo(to), maxBytes);

    // If all appended records are durable, no earlier message is being held, so this one need not wait.
    Span<byte> ICoreOutput.BeginAfterDurable(Endpoint to, int maxBytes) =>
        BeginMessage(OutboxTo(to), maxBytes, held: _appended > _announced && !Cluster.Shape.Volatile);

    void ICoreOutput.End(int writtenBytes) => EndMessage(writtenBytes);

    LogSequence ICoreOutput.Append(byte recordType, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body)
    {
        if (!Cluster.Shape.Volatile)
        {
            _open.Add(recordType, head, body);
        }

        return new LogSequence(++_appended);
    }

    void ICoreOutput.Release(LogSequence upTo) => _release = long.Max(_release, upTo.Value);

    protected override long NextTickMicros =>
        Math.Max(TickMicros, _core!.DueMicros - Time.MonotonicMicros);

    protected override void RunBatch(Queue<SimInput> inbox)
    {
        var core = _core!;
        core.Tick(Time, this);
        AnnounceDurable(core);
        while (inbox.TryDequeue(out var input))
        {
            Handle(core, input);
        }

        EndBatch(core);
    }

    private INodeCore NewCore()
    {
        // The previous core is gone, so its store can be recycled.
        Cluster.Memory.GiveBack(Store, Cluster.Keys);
        Store = Cluster.Memory.TakeStore();
        Store.LimitBytes = Cluster.StoreLimitBytes;
        return Cluster.Shape.Cores.NewNode(Cluster.Shape, this, _nonces.Next());
    }

    // Flush can apply a membership change, so Raft is checked again afterwards, before any message is sent.
    private void EndBatch(INodeCore core)
    {
        Cluster.Checks.Batch(this);
        core.Flush(this);
        if (Cluster.Shape.Volatile && _appended > _announced && Raft is not null)
        {
            AnnounceDurable(core);
            Cluster.Checks.Batch(this);
            core.Flush(this);
        }

        if (Raft is not null)
        {
            Cluster.Checks.Batch(this);
        }

        NoteVotes();
        HandOver();
        Publish((outbox, frame) => _held.Enqueue((_appended, outbox, frame)));
        PlanDeathOverRegistration();
    }

    private void Forget()
    {
        End();
        _core = null;
        _clients.Clear();
        _held.Clear();
        ForgetLog();
    }

    private SimOutbox? OutboxTo(Endpoint to) =>
        to.Kind == EndpointKind.Peer ? ToNodes.ElementAtOrDefault(to.Id) : _clients.GetValueOrDefault(to.Id);

    private void Handle(INodeCore core, in SimInput input)
    {
        var stream = input.Stream;
        switch (input.Kind)
        {
            case SimInputKind.Frame:
                HandleFrame(core, stream!, input);
                break;
            case SimInputKind.LinkUp:
                ToNodes[stream!.Target] = new SimOutbox(stream, SimStream.Forward, input.Epoch);
                core.LinkUp(PeerAt(stream.Target), this);
                break;
            case SimInputKind.LinkDown:
                ToNodes[stream!.Target] = null;
                core.LinkDown(PeerAt(stream.Target), this);
                break;
            case SimInputKind.Opened when stream!.OfClient:
                _clients.Add(input.Connection, new SimOutbox(stream, SimStream.Backward, input.Epoch));
                core.LinkUp(Endpoint.Client(input.Connection), this);
                break;
            case SimInputKind.Closed when stream!.OfClient:
                _clients.Remove(input.Connection);
                core.LinkDown(Endpoint.Client(input.Connection), this);
                break;
            case SimInputKind.GivenUp:
                GiveUp(core);
                break;
            case SimInputKind.LateClaim:
                HearLateClaim(core, input.Connection, (uint)input.Epoch);
                break;
            default:
                // Ignore incoming peer connections that open or close. Only the outgoing connection determines whether
                // the link to a peer is up.
                break;
        }
    }

    private void HandleFrame(INodeCore core, SimStream stream, in SimInput input)
    {
        var from = stream.OfClient ? Endpoint.Client(input.Connection) : PeerAt(stream.Opener);
        var messages = MessagesOf(input.Frame!);
        core.Expect(input.Frame);
        while (messages.TryNext(out var message))
        {
            Receive(core, from, message);
        }
    }

    private void Receive(INodeCore core, Endpoint from, ReadOnlyMemory<byte> message)
    {
        if (!core.Receive(from, message, this))
        {
            throw new SimulationViolation($"n{Index} rejects a message from {from} as malformed");
        }
    }

    private static Endpoint PeerAt(int node) => Endpoint.Peer(new NodeId((byte)node));
}
