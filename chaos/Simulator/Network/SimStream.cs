namespace Testbed.Simulator;

/// <summary>
/// A persistent connection from a node or client (the opener) to a node (the target). Each reconnect starts a new
/// epoch. The two ends detect connects and disconnects independently.
/// </summary>
internal sealed class SimStream(int index, int opener, int target, bool ofClient, SimRandom random)
{
    /// <summary>The direction from the connecting process to the accepting node.</summary>
    public const int Forward = 0;

    /// <summary>The direction from the accepting node to the connecting process. Only client streams use it.</summary>
    public const int Backward = 1;

    private readonly Direction[] _directions = [new(), new()];

    public int Index => index;

    public int Opener => opener;

    public int Target => target;

    public bool OfClient => ofClient;

    /// <summary>The random source for the timing of connection attempts and breaks.</summary>
    public SimRandom Random => random;

    /// <summary>
    /// The epoch of the current connection as seen by the connecting process, or 0 if that process considers the stream
    /// closed.
    /// </summary>
    public long OpenEpoch { get; set; }

    /// <summary>
    /// The epoch of the current connection as seen by the accepting node, or 0 if that node considers the stream
    /// closed.
    /// </summary>
    public long AcceptEpoch { get; set; }

    /// <summary>The target's ID for the accepted connection.</summary>
    public int Connection { get; set; }

    /// <summary>
    /// The epoch of the most recently broken connection. Its frames are dropped if they arrive after
    /// <see cref="CutMicros"/>.
    /// </summary>
    public long CutEpoch { get; set; }

    /// <summary>The latest time at which a frame of <c>CutEpoch</c> can arrive.</summary>
    public long CutMicros { get; set; }

    /// <summary>True if a connection attempt is in progress or scheduled.</summary>
    public bool Attempting { get; set; }

    /// <summary>The generation of the connecting process when the current connection attempt started.</summary>
    public long AttemptLife { get; set; }

    /// <summary>The backoff before the next connection attempt. It doubles after each failure.</summary>
    public long PauseMicros { get; set; }

    public Direction Of(int direction) => _directions[direction];

    public int From(int direction) => direction == Forward ? opener : target;

    public int To(int direction) => direction == Forward ? target : opener;

    internal sealed class Direction
    {
        /// <summary>The arrival time of the last frame sent. Later frames cannot arrive before it.</summary>
        public long LastArrival;

        /// <summary>Frames that arrived at a blocked link, with their epochs.</summary>
        public readonly Queue<(long Epoch, byte[] Frame)> Parked = new();

        /// <summary>True if retransmission of the parked frames is scheduled.</summary>
        public bool UnparkPlanned;
    }
}

/// <summary>A one-way network path between two processes, shared by all streams between them.</summary>
internal sealed class SimLink(SimRandom random, SimBottleneck egress, SimBottleneck ingress)
{
    // The cap on added latency. With a higher latency, every connection would time out.
    public const long MaxAddedMicros = 1_000_000;

    public SimRandom Random => random;

    public int Blocks { get; set; }

    /// <summary>The multiplier applied to the typical latency.</summary>
    public int Slowness { get; set; } = 1;

    /// <summary>A fault drops one in this many frames. Zero disables loss.</summary>
    public int LossOneIn { get; set; }

    /// <summary>The latency added by planned faults.</summary>
    public long AddedMicros { get; set; }

    /// <summary>The maximum random deviation from the added latency.</summary>
    public long JitterMicros { get; set; }

    public SimBottleneck Wire { get; } = new();

    /// <summary>Returns the delay that planned faults add to a frame sent now.</summary>
    public long Added(long now, int bytes)
    {
        var added = AddedMicros
            + (JitterMicros == 0 ? 0 : random.Below((2 * JitterMicros) + 1) - JitterMicros);
        added += Math.Max(Wire.Pass(now, bytes), Math.Max(egress.Pass(now, bytes), ingress.Pass(now, bytes)));
        return Math.Clamp(added, 0, MaxAddedMicros);
    }
}
