namespace Testbed.Simulator;

/// <summary>The kinds of simulation event. A, B and C refer to the fields of <c>SimEvent</c>.</summary>
internal enum SimEventKind : byte
{
    /// <summary>A process's timer fires. A = process, C = process generation.</summary>
    Tick,

    /// <summary>A process handles its queued input. A = process, C = process generation.</summary>
    Wake,

    /// <summary>A frame arrives. A = stream, B = direction, C = epoch, Subject = the frame's bytes.</summary>
    Frame,

    /// <summary>Frames held by a blocked link are retransmitted. A = stream, B = direction.</summary>
    Unpark,

    /// <summary>A connection attempt starts. A = stream, C = the generation of the connecting process.</summary>
    Attempt,

    /// <summary>The handshake reaches the accepting node. A = stream, C = connection epoch.</summary>
    Accept,

    /// <summary>The handshake response reaches the connecting process. A = stream, C = connection epoch.</summary>
    Welcome,

    /// <summary>A connection attempt fails. A = stream, C = the generation of the connecting process.</summary>
    AttemptFailed,

    /// <summary>The connecting process detects that the stream is broken. A = stream, C = connection epoch.</summary>
    LostAtOpener,

    /// <summary>The accepting node detects that the stream is broken. A = stream, C = connection epoch.</summary>
    LostAtTarget,

    /// <summary>
    /// The keep-alive timer fires, and closes the stream if the link is still blocked. A = stream, C = connection
    /// epoch.
    /// </summary>
    KeepAlive,

    /// <summary>The disk completes the write of a record group. A = node, C = process generation.</summary>
    DiskWrite,

    /// <summary>The disk completes a sync. A = node, C = process generation.</summary>
    DiskSync,

    /// <summary>A node's process starts. A = node.</summary>
    Boot,

    /// <summary>
    /// A logical client starts its next operation. A = client process, B = slot, C = process generation.
    /// </summary>
    Submit,

    /// <summary>A fault starts. A = its index in the plan.</summary>
    FaultBegin,

    /// <summary>A fault is healed. A = its index in the plan.</summary>
    FaultEnd,

    /// <summary>A fault's scheduled callback runs, for example to kill the leader. A = its index in the plan.</summary>
    Hunt,

    /// <summary>A no-op that advances time, so the run can start its next phase or check whether it is done.</summary>
    Phase,

    /// <summary>
    /// Kills a node if it is still registering its incarnation with its peers. A = node, C = process generation.
    /// </summary>
    Death,

    /// <summary>A registration from a killed process arrives late. A = the process's node.</summary>
    LateClaim,
}

internal readonly record struct SimEvent(long Time, SimEventKind Kind, int A, int B, long C, object? Subject);

/// <summary>The pending events, ordered by time and then by insertion order.</summary>
internal sealed class EventQueue
{
    // The priority holds the time in its high bits and an insertion counter in its low bits. That is enough for 9 hours
    // of virtual time, and for more events than the limit per simulation.
    private const int OrderBits = 28;
    private const long LatestMicros = (1L << (63 - OrderBits)) - 1;
    private const long MaxAdded = (1L << OrderBits) - 1;
    private const int MaxWaiting = 1 << 20;

    private readonly PriorityQueue<SimEvent, long> _events = new();
    private long _added;

    public int Count => _events.Count;

    public void Add(long time, SimEventKind kind, int a, int b = 0, long c = 0, object? subject = null)
    {
        if (time > LatestMicros || _added == MaxAdded || Count == MaxWaiting)
        {
            throw new InvalidOperationException(
                "runaway simulation: it exceeded the limit on virtual time, total events or queued events");
        }

        _events.Enqueue(new SimEvent(time, kind, a, b, c, subject), (time << OrderBits) | ++_added);
    }

    public bool TryTake(out SimEvent taken) => _events.TryDequeue(out taken, out _);
}
