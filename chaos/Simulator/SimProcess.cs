using Testbed.Wire;

namespace Testbed.Simulator;

internal enum SimInputKind : byte
{
    /// <summary>A frame from the other end of a stream.</summary>
    Frame,

    /// <summary>An outgoing stream was opened.</summary>
    LinkUp,

    /// <summary>An outgoing stream broke or could not be opened.</summary>
    LinkDown,

    /// <summary>An incoming stream was opened.</summary>
    Opened,

    /// <summary>An incoming stream was closed.</summary>
    Closed,

    LogAdvanced,

    /// <summary>The operator resets the node, discarding its data.</summary>
    GivenUp,

    /// <summary>
    /// A late registration from a peer's killed process. <c>Connection</c> holds the peer's index and <c>Epoch</c> the
    /// claimed incarnation.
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
/// A simulated process with a single event loop, like the real hosts. It handles input in batches, immediately or after
/// a delay, and handles none while it is paused.
/// </summary>
internal abstract class SimProcess(SimCluster cluster, int index)
{
    /// <summary>The typical interval between timer ticks in real nodes and clients.</summary>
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

    /// <summary>
    /// The process generation, incremented on every start and exit. Events from earlier generations are ignored.
    /// </summary>
    public long Life { get; private set; }

    /// <summary>The time at which the current pause ends.</summary>
    public long PausedUntil { get; private set; }

    public bool IsPaused => PausedUntil > cluster.Now;

    /// <summary>The maximum additional delay before the process handles its input.</summary>
    public long SlowMicros { get; set; }

    /// <summary>The maximum length of the random pauses that start when a frame arrives. Zero disables them.</summary>
    public long DozeMicros { get; set; }

    public SimClock Clock { get; protected init; } = null!;

    protected SimRandom Random { get; } = SimRandom.For(cluster.Shape.Seed, Concern.Process, index);

    protected SimCluster Cluster => cluster;

    protected CoreTime Time => Clock.At(cluster.Now);

    /// <summary>The outbox of the outgoing stream to each node, or null while that stream is closed.</summary>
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

    /// <summary>
    /// Called before a random pause. An override may handle the input and then crash the process instead, in which case
    /// it returns true.
    /// </summary>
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

    /// <summary>Handles a tick or wake-up, along with all queued input.</summary>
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
            // Defer the event until the pause ends. The timer continues from there.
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

    /// <summary>Ticks the core and then handles all inputs.</summary>
    protected abstract void RunBatch(Queue<SimInput> inbox);

    /// <summary>
    /// The time until the next timer tick. Unlike a real process, a simulated one skips ticks that would do nothing.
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

    /// <summary>Returns a buffer for a message. If the outbox is null, the message is discarded.</summary>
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

    /// <summary>
    /// Sends the frames that are ready, and passes those that wait for the log to <paramref name="hold"/>.
    /// </summary>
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
