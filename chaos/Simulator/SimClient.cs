using Testbed.Checker;
using Testbed.Ecc;
using Testbed.Operations;
using Testbed.Wire;
using Testbed.Workloads;

namespace Testbed.Simulator;

/// <summary>
/// A simulated client process. It hosts one client core in the same way as the client library, and runs a few logical
/// clients with one operation at a time each. Their operations are recorded in the history.
/// </summary>
internal sealed class SimClient : SimProcess, IClientOutput
{
    private const long IdleMicros = 20_000;
    private const long EccRestMicros = 100_000;
    private const long HealedThinkMicros = 40_000;

    private readonly int _number;
    private readonly Slot[] _slots;

    /// <summary>
    /// The last value this process saw for each key, used as the expected value of a compare-and-set.
    /// </summary>
    private readonly (ReadOnlyMemory<byte> Value, ulong Identity)[] _known;
    private IClientCore _core = null!;
    private int _lives;
    private int _busy;
    private long _writes;

    /// <summary>The number of messages sent plus operations completed.</summary>
    private long _deeds;

    public SimClient(SimCluster cluster, int index, int number)
        : base(cluster, index)
    {
        var shape = cluster.Shape;
        _number = number;
        _slots = new Slot[shape.Slots];
        _known = new (ReadOnlyMemory<byte>, ulong)[shape.Keys];
        for (var slot = 0; slot < _slots.Length; slot++)
        {
            _slots[slot] = new Slot(SimRandom.For(shape.Seed, Concern.Operations, (number << 8) | slot));
        }

        Clock = new SimClock(Random, shape);
    }

    /// <summary>The number of operations in flight.</summary>
    public int Busy => _busy;

    /// <summary>
    /// A description of the first operation that failed or timed out after all faults were healed, or null if there was
    /// none.
    /// </summary>
    public string? LateFailure { get; private set; }

    /// <summary>
    /// The number of definite results for operations that began after <see cref="SimCluster.ServingSince"/>.
    /// </summary>
    public long ServedLate { get; private set; }

    /// <summary>The largest number of operations that any logical client started during the fault phase.</summary>
    public int MaxOperations => _slots.Max(slot => slot.Begun);

    /// <summary>The ECC client's counters, or null for a Raft client.</summary>
    public EngineCounters? EccCounters => (_core as EccClientCore)?.Engine.Counters;

    // An ECC client with no operations or background work has no timers, so it can tick less often.
    protected override long NextTickMicros => _busy > 0 ? TickMicros
        : _core is EccClientCore { Engine.ActiveCount: 0 } ? EccRestMicros
        : IdleMicros;

    /// <summary>Starts the process and schedules each logical client's first operation.</summary>
    public void Boot()
    {
        _core = Cluster.Shape.Cores.NewClient(Cluster.Shape, _number + (64 * _lives++));
        Begin();
        Cluster.Network.OpenAll(Index);
        for (var slot = 0; slot < _slots.Length; slot++)
        {
            PlanSubmit(slot);
        }
    }

    /// <summary>
    /// Kills the process, and optionally its machine. Writes in flight are recorded with an unknown outcome.
    /// </summary>
    public void Die(bool withMachine)
    {
        if (!Alive)
        {
            return;
        }

        End();
        Cluster.Network.CloseAll(Index, silent: withMachine);
        foreach (var slot in _slots)
        {
            if (slot.IsBusy && slot.Kind is KvKind.Put or KvKind.Delete or KvKind.CompareAndSet)
            {
                Record(slot, slot.Key, slot.Identity, Outcome.Unknown);
            }

            slot.IsBusy = false;
        }

        _busy = 0;
    }

    /// <summary>Starts a logical client's next operation after its think time.</summary>
    public void Submit(in SimEvent happened)
    {
        if (!Alive || happened.C != Life || !Cluster.Submits)
        {
            return;
        }

        var slot = _slots[happened.B];
        if (IsPaused)
        {
            PlanSubmit(happened.B);
            return;
        }

        if (!Cluster.Healed)
        {
            if (slot.Begun >= (Cluster.Options.Operations ?? int.MaxValue))
            {
                PlanSubmit(happened.B);
                return;
            }

            slot.Begun++;
        }

        var operation = Draw(slot);
        Begin(happened.B, operation);
    }

    /// <summary>Reads a key using the first logical client, which must be idle.</summary>
    public void Read(int key, long timeoutMicros)
    {
        var slot = _slots[0];
        (slot.Kind, slot.Key, slot.Identity) = (KvKind.Get, key, 0);
        Begin(0, new ClientOperation(
            KvKind.Get, Cluster.Key(key), default, 0, Time.MonotonicMicros + timeoutMicros));
    }

    Span<byte> IClientOutput.Begin(NodeId to, int maxBytes)
    {
        _deeds++;
        return BeginMessage(ToNodes[to.Index], maxBytes);
    }

    void IClientOutput.End(int writtenBytes) => EndMessage(writtenBytes);

    void IClientOutput.Complete(int slot, in ClientResult result)
    {
        var ended = _slots[slot];
        if (!ended.IsBusy)
        {
            throw new SimulationViolation($"client {_number} completes an operation twice (R12)");
        }

        ended.IsBusy = false;
        _busy--;
        _deeds++;
        Cluster.Ended(result.Outcome);
        Cluster.Count("full_stores", result.Reason == KvReply.StoreFull ? 1 : 0);
        var done = result.Outcome is Outcome.Ok or Outcome.NotFound;
        var definite = done || result.Outcome == Outcome.PreconditionFailed;
        if (ended.Kind == KvKind.Scan)
        {
            RecordScan(ended, result);
        }
        else if (ended.Kind == KvKind.Get)
        {
            RecordGet(ended, result);
        }
        else
        {
            RecordWrite(ended, result);
        }

        if (done && ended.Kind != KvKind.Scan && ended.Invoked >= Cluster.CountsSince)
        {
            var version = _core is EccClientCore ecc ? ecc.Engine.LastVersion : EccVersion.None;
            Cluster.Checks.Completed(ended.Kind, ended.Key, ended.Identity, version);
        }

        if (ended.StartMicros >= Cluster.ServingSince)
        {
            ServedLate += definite ? 1 : 0;

            // Simulated nodes have small limits, so even a healed one can be busy. Client 0 waits for it.
            LateFailure ??= definite || result.Reason == KvReply.NodeBusy
                ? null
                : $"client {_number}: {ended.Kind} of "
                + $"key {ended.Key} ended with outcome {result.Outcome} ({result.Reason})";
        }

        PlanSubmit(slot);
    }

    // The machine crashes right after sending, so its last messages may reach only some of the nodes.
    protected override bool DiesInstead(in SimInput input)
    {
        if (!Random.OneIn(3))
        {
            return false;
        }

        RunBatch(new Queue<SimInput>([input]));
        Die(withMachine: true);
        Boot();
        return true;
    }

    protected override void RunBatch(Queue<SimInput> inbox)
    {
        TickCore();
        while (inbox.TryDequeue(out var input))
        {
            Handle(input);
        }

        Publish();
    }

    // The real client library sleeps until the core's next deadline, so an earlier tick must have no effect.
    private void TickCore()
    {
        var (now, due, deeds) = (Time, _core.DueMicros, _deeds);
        _core.Tick(now, this);
        if (now.MonotonicMicros < due && _deeds != deeds)
        {
            throw new SimulationViolation($"client {_number} sent a message or completed an operation on a tick before any timer was due");
        }
    }

    private void Begin(int slot, in ClientOperation operation)
    {
        // Tick first, because the core's clock only advances on ticks and the deadline is measured against it.
        TickCore();
        var begun = _slots[slot];
        begun.IsBusy = true;
        begun.StartMicros = Cluster.Now;
        begun.Invoked = Cluster.NextInstant();
        begun.Process = Cluster.NextProcess();
        _busy++;
        _core.Submit(slot, operation, this);
        Publish();
    }

    private ClientOperation Draw(Slot slot)
    {
        var shape = Cluster.Shape;
        var dice = slot.Random.Below(100);
        slot.Kind = dice < shape.ReadPercent ? KvKind.Get
            : dice < 96 - (shape.ReadPercent / 8) ? KvKind.Put
            : dice < 98 ? KvKind.Delete
            : KvKind.Scan;
        slot.Key = (int)(slot.Random.OneIn(3) ? 0 : slot.Random.Below(shape.Keys));
        if (shape.Cores.HasCompareAndSet)
        {
            DrawCondition(slot);
        }

        var sets = slot.Kind is KvKind.Put or KvKind.CompareAndSet;
        slot.Identity = sets
            ? RecordValue.Identity((uint)(_number + 1 + (64 * _lives)), ++_writes)
            : 0;
        var timeout = Cluster.Healed ? SimCluster.HealedTimeoutMicros
            : slot.Random.OneIn(8) ? 5_000 + slot.Random.Below(60_000)
            : 50_000 + slot.Random.Below(shape.TimeoutMicros);
        var bytes = RecordValue.HeaderBytes
            + (int)(slot.Random.OneIn(8) ? 0 : slot.Random.Below(shape.ValueBytes));
        slot.Value = sets ? Value(bytes, slot) : default;
        (var expected, slot.Expected) = slot.Kind == KvKind.CompareAndSet ? _known[slot.Key] : default;
        return new ClientOperation(
            slot.Kind,
            slot.Kind == KvKind.Scan ? default : Cluster.Key(slot.Key),
            slot.Value,
            slot.Kind == KvKind.Scan ? 100 : 0,
            Time.MonotonicMicros + timeout)
        {
            ExpectsValue = slot.Expected != 0,
            Expected = expected,

            // A workload spares busy nodes, but the gateway and the reads that verify a run do not.
            SparesBusyNodes = _number % 2 == 1,
        };
    }

    // A quarter of the puts become compare-and-sets. Each key gets either deletes or "set if absent" operations,
    // because a key with both could only be checked by exhaustive search.
    private void DrawCondition(Slot slot)
    {
        var deletes = ((Cluster.Shape.Seed ^ (ulong)slot.Key) & 1) == 0;
        if (slot.Kind == KvKind.Put && slot.Random.OneIn(4) && (!deletes || _known[slot.Key].Identity != 0))
        {
            slot.Kind = KvKind.CompareAndSet;
        }
        else if (slot.Kind == KvKind.Delete && !deletes)
        {
            slot.Kind = KvKind.Put;
        }
    }

    private byte[] Value(int bytes, Slot slot)
    {
        var value = new byte[bytes];
        RecordValue.Fill(value, slot.Identity, Cluster.KeyHash(slot.Key));
        return value;
    }

    private void PlanSubmit(int slot)
    {
        // After all faults are healed, a few operations are enough to check availability.
        var think = Cluster.Healed
            ? Cluster.Shape.Clients * Cluster.Shape.Slots * HealedThinkMicros
            : Cluster.Shape.ThinkMicros;
        Cluster.Queue.Add(
            Cluster.Now + 500 + _slots[slot].Random.Below(think), SimEventKind.Submit, Index, slot, Life);
    }

    private void Handle(in SimInput input)
    {
        var node = new NodeId((byte)input.Stream!.Target);
        switch (input.Kind)
        {
            case SimInputKind.Frame:
                HandleFrame(node, input.Frame!);
                break;
            case SimInputKind.LinkUp:
                ToNodes[node.Index] = new SimOutbox(input.Stream, SimStream.Forward, input.Epoch);
                _core.LinkUp(node, this);
                break;
            default:
                ToNodes[node.Index] = null;
                _core.LinkDown(node, this);
                break;
        }
    }

    private void HandleFrame(NodeId node, byte[] frame)
    {
        var messages = MessagesOf(frame);
        while (messages.TryNext(out var message))
        {
            if (!_core.Receive(node, message, this))
            {
                throw new SimulationViolation($"client {_number} rejects a message from {node} as malformed");
            }
        }
    }

    private void RecordGet(Slot slot, in ClientResult result)
    {
        if (result.Outcome is Outcome.Ok or Outcome.NotFound)
        {
            var identity = result.Outcome == Outcome.Ok ? Identity(result.Value, slot.Key) : 0;
            _known[slot.Key] = (result.Value, identity);
            Record(slot, slot.Key, identity, Outcome.Ok);
        }
    }

    private void RecordWrite(Slot slot, in ClientResult result)
    {
        if (result.Outcome == Outcome.Ok)
        {
            _known[slot.Key] = (slot.Value, slot.Identity);
        }

        Record(slot, slot.Key, slot.Identity, result.Outcome switch
        {
            Outcome.Ok => Outcome.Ok,
            Outcome.Failed or Outcome.PreconditionFailed => Outcome.Failed,
            _ => Outcome.Unknown,
        });
    }

    // A scan is recorded as a separate read of each key. Keys missing from the result count as absent.
    private void RecordScan(Slot slot, in ClientResult result)
    {
        if (result.Outcome != Outcome.Ok)
        {
            return;
        }

        for (var key = 0; key < Cluster.Shape.Keys; key++)
        {
            var identity = 0UL;
            foreach (var entry in result.Entries!)
            {
                if (entry.Key.Span.SequenceEqual(Cluster.Key(key).Span))
                {
                    identity = Identity(entry.Value, key);
                }
            }

            Record(slot, key, identity, Outcome.Ok, HistoryKind.Read, Cluster.NextProcess());
        }
    }

    private ulong Identity(ReadOnlyMemory<byte> value, int key)
    {
        if (RecordValue.Check(value.Span, Cluster.KeyHash(key), out var identity) != RecordCheck.Whole)
        {
            throw new SimulationViolation(
                $"client {_number} reads a corrupt value for key {key} (E8): "
                + Convert.ToHexString(value.Span[..Math.Min(32, value.Length)]));
        }

        return identity;
    }

    private void Record(Slot slot, int key, ulong identity, Outcome outcome) => Record(
        slot, key, identity, outcome,
        slot.Kind switch
        {
            KvKind.Put => HistoryKind.Write,
            KvKind.Delete => HistoryKind.Delete,
            KvKind.CompareAndSet => HistoryKind.Cas,
            _ => HistoryKind.Read,
        },
        slot.Process);

    private void Record(
        Slot slot, int key, ulong identity, Outcome outcome, HistoryKind kind, int process) =>
        Cluster.History.Add(new HistoryOperation(
            process, kind, key, identity, slot.Invoked, Cluster.NextInstant(), outcome)
        {
            Expected = kind == HistoryKind.Cas ? slot.Expected : 0,
        });

    private sealed class Slot(SimRandom random)
    {
        public SimRandom Random { get; } = random;

        public bool IsBusy { get; set; }

        public KvKind Kind { get; set; }

        public int Key { get; set; }

        public ulong Identity { get; set; }

        /// <summary>The value that a put or compare-and-set writes.</summary>
        public ReadOnlyMemory<byte> Value { get; set; }

        public ulong Expected { get; set; }

        public long StartMicros { get; set; }

        public long Invoked { get; set; }

        public int Process { get; set; }

        /// <summary>The number of operations started during the fault phase.</summary>
        public int Begun { get; set; }
    }
}
