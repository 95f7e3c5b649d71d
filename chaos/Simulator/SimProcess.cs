using Testbed.Wire;

namespace Testbed.Simulator;

internal enum SimInputKind : byte
{
    /// <summary>A frame from the other end of a stream.</summary>
    Frame,

    /// <summary>The process's own stream to another one is open.</summary>
    LinkUp,

    /// <summary>The process's own stream broke, or could not be opened.</summary>
    LinkDown,

    /// <summary>Somebody has opened a stream to this process.</summary>
    Opened,

    /// <summary>Such a stream ended.</summary>
    Closed,

    LogAdvanced,

    /// <summary>The operator gives up what the node holds.</summary>
    GivenUp,

    /// <summary>
    /// A process of another node asked for an incarnation, and was killed long ago; connection node, epoch
    /// incarnation.
    /// </summary>
    LateClaim,
}

internal struct SimInput
{
    public SimStream? Stream;
    public byte[]? Frame;
    public long Epoch;
    public int Connection;
    public SimInputKind Kind;
}

/// <summary>
/// A process with one owner loop, as the hosts have it: what comes is handled in batches, at once or after a
/// while, and not at all while the process stands still.
/// </summary>
internal abstract class SimProcess(SimCluster cluster, int index)
{
    /// <summary>Typical time between two ticks, as the hosts keep it.</summary>
    protected const long TickMicros = 4_000;

    private const long TickJitterMicros = 1_000;
    private const int DozeOneIn = 16;

    private readonly Queue<SimInput> _inbox = new();
    private readonly List<SimOutbox> _dirty = [];
    private FrameBuilder? _writing;
    private byte[] _scratch = new byte[256];
    private bool _wakePlanned;

    public int Index => index;

    public bool Alive { get; private set; }

    /// <summary>Number of its life; what an earlier life had planned is void.</summary>
    public long Life { get; private set; }

    /// <summary>It stands still until then.</summary>
    public long PausedUntil { get; private set; }

    public bool IsPaused => PausedUntil > cluster.Now;

    /// <summary>Longest additional delay before it handles what came.</summary>
    public long SlowMicros { get; set; }

    /// <summary>Longest sleep into which an answer finds it fall; 0: it is awake.</summary>
    public long DozeMicros { get; set; }

    public SimClock Clock { get; protected init; } = null!;

    protected SimRandom Random { get; } = SimRandom.For(cluster.Shape.Seed, Concern.Process, index);

    protected SimCluster Cluster => cluster;

    protected CoreTime Time => Clock.At(cluster.Now);

    /// <summary>Its own streams to the nodes, while they are open.</summary>
    protected SimOutbox?[] ToNodes { get; } = new SimOutbox?[cluster.Shape.Nodes];

    public void Deliver(in SimInput input)
    {
        if (!Alive)
        {
            return;
        }

        if (DozeMicros > 0 && input.Kind == SimInputKind.Frame && _inbox.Count == 0
            && Random.OneIn(DozeOneIn))
        {
            if (DiesInstead(input))
            {
                return;
            }

            Pause(cluster.Now + 1 + Random.Below(DozeMicros));
        }

        var delay = cluster.Shape.WakeMicros + SlowMicros;
        if (_inbox.Count == 0 && delay == 0 && !IsPaused)
        {
            _inbox.Enqueue(input);
            RunBatch(_inbox);
            return;
        }

        _inbox.Enqueue(input);
        PlanWake(IsPaused ? PausedUntil + 1 : cluster.Now + Random.Below(delay));
    }

    /// <summary>True when it handled the input and ended: others live on to sleep.</summary>
    protected virtual bool DiesInstead(in SimInput input) => false;

    public void Pause(long until)
    {
        PausedUntil = Math.Max(PausedUntil, until);
        cluster.Network.Paused(index);
    }

    public void Resume()
    {
        if (IsPaused)
        {
            PausedUntil = cluster.Now;
            _wakePlanned = false;
            PlanWake(cluster.Now + 1);
        }
    }

    /// <summary>Handles a timer or a wake-up; what came meanwhile is handled with it.</summary>
    public void Run(in SimEvent happened)
    {
        if (!Alive || happened.C != Life)
        {
            return;
        }

        if (happened.Kind == SimEventKind.Wake)
        {
            _wakePlanned = false;
        }

        if (IsPaused)
        {
            // A pause ends with a wake-up, and the timer goes on from there.
            cluster.Queue.Add(PausedUntil + 1, happened.Kind, index, c: Life);
            _wakePlanned |= happened.Kind == SimEventKind.Wake;
            return;
        }

        RunBatch(_inbox);
        if (happened.Kind == SimEventKind.Tick && Alive)
        {
            PlanTick();
        }
    }

    /// <summary>Handles all inputs, with a tick before them.</summary>
    protected abstract void RunBatch(Queue<SimInput> inbox);

    /// <summary>
    /// Time to the next tick. More than the hosts' where the ticks between would do nothing.
    /// </summary>
    protected abstract long NextTickMicros { get; }

    protected void Begin()
    {
        Life++;
        Alive = true;
        cluster.Queue.Add(cluster.Now + Random.Below(TickMicros), SimEventKind.Tick, index, c: Life);
    }

    protected void End()
    {
        Life++;
        Alive = false;
        PausedUntil = 0;
        _inbox.Clear();
        _dirty.Clear();
        Array.Clear(ToNodes);
        _wakePlanned = false;
    }

    /// <summary>Room for a message; without an outbox it goes nowhere.</summary>
    protected Span<byte> BeginMessage(SimOutbox? outbox, int maxBytes, bool held = false)
    {
        if (outbox is null)
        {
            _writing = null;
            _scratch = _scratch.Length < maxBytes ? new byte[maxBytes] : _scratch;
            return _scratch.AsSpan(0, maxBytes);
        }

        MarkDirty(outbox);
        _writing = held ? outbox.Held ??= new FrameBuilder() : outbox.Plain;
        return _writing.Begin(maxBytes);
    }

    protected void EndMessage(int writtenBytes) => _writing?.End(writtenBytes);

    protected void MarkDirty(SimOutbox outbox)
    {
        if (!_dirty.Contains(outbox))
        {
            _dirty.Add(outbox);
        }
    }

    /// <summary>Sends what may leave; what waits for the log goes to <paramref name="hold"/>.</summary>
    protected void Publish(Action<SimOutbox, byte[]>? hold = null)
    {
        foreach (var outbox in _dirty)
        {
            outbox.Publish(cluster.Network, hold);
        }

        _dirty.Clear();
    }

    protected FrameReader MessagesOf(byte[] frame) => FrameReader.Refusal(frame) is { } refusal
        ? throw new SimulationViolation($"a frame for process {index} is malformed: {refusal}")
        : new FrameReader(frame);

    private void PlanTick() => cluster.Queue.Add(
        cluster.Now + NextTickMicros + Random.Below(TickJitterMicros), SimEventKind.Tick, index, c: Life);

    private void PlanWake(long at)
    {
        if (!_wakePlanned)
        {
            _wakePlanned = true;
            cluster.Queue.Add(at, SimEventKind.Wake, index, c: Life);
        }
    }
}
