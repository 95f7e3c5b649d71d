namespace Testbed.Simulator;

/// <summary>What happens at a moment of virtual time.</summary>
internal enum SimEventKind : byte
{
    /// <summary>A process's timer; A process, C life.</summary>
    Tick,

    /// <summary>A process handles what waits; A process, C life.</summary>
    Wake,

    /// <summary>A frame arrives; A stream, B direction, C epoch, subject the bytes.</summary>
    Frame,

    /// <summary>What a blocked link kept is sent again; A stream, B direction.</summary>
    Unpark,

    /// <summary>A stream is tried; A stream, C life of the opener.</summary>
    Attempt,

    /// <summary>The handshake arrives at the target; A stream, C epoch.</summary>
    Accept,

    /// <summary>The answer to the handshake arrives at the opener; A stream, C epoch.</summary>
    Welcome,

    /// <summary>An attempt has failed; A stream, C life of the opener.</summary>
    AttemptFailed,

    /// <summary>The opener learns that the stream broke; A stream, C epoch.</summary>
    LostAtOpener,

    /// <summary>The target learns that the stream broke; A stream, C epoch.</summary>
    LostAtTarget,

    /// <summary>
    /// The opener's pings were not answered if the way is still blocked; A stream, C epoch.
    /// </summary>
    KeepAlive,

    /// <summary>The disk takes a group; A node, C life.</summary>
    DiskWrite,

    /// <summary>The disk ends a sync; A node, C life.</summary>
    DiskSync,

    /// <summary>A node's process starts; A node, C life.</summary>
    Boot,

    /// <summary>A logical client begins its next operation; A client process, B slot, C life.</summary>
    Submit,

    /// <summary>A fault begins; A its place in the plan.</summary>
    FaultBegin,

    /// <summary>A fault is undone; A its place in the plan.</summary>
    FaultEnd,

    /// <summary>Whoever leads is killed; A the hunt's place in the plan.</summary>
    Hunt,

    /// <summary>The run's next phase, or another look whether it may end.</summary>
    Phase,

    /// <summary>A node dies if it still registers; A node, C life.</summary>
    Death,

    /// <summary>What a killed process sent arrives late; A its node.</summary>
    LateClaim,
}

internal readonly record struct SimEvent(long Time, SimEventKind Kind, int A, int B, long C, object? Subject);

/// <summary>Everything that will happen: by time, and at one time in the order of adding.</summary>
internal sealed class EventQueue
{
    // A key is a time and, below it, the number of the adding: 9 hours, and more events than a run may have.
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
