using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>The configuration of a Raft node. <see cref="RaftNodeCore"/> validates it once.</summary>
public sealed record RaftOptions
{
    /// <summary>The typical time between two batches of a busy leader.</summary>
    private const long BatchMicros = 100;
    private const int MaxBatchesInFlight = 4096;

    public required NodeId Self { get; init; }

    /// <summary>
    /// The number of initial members. They are all voters and have ids from 0 to <c>Nodes - 1</c>. A node with a higher
    /// id must join through a membership change.
    /// </summary>
    public required int Nodes { get; init; }

    /// <summary>
    /// The seed for randomized election timeouts. It is mixed with <see cref="Self"/>, so all nodes can share one seed.
    /// </summary>
    public required ulong Seed { get; init; }

    /// <summary>
    /// True at durability level <c>memory</c>, where a node's state is lost when its process exits.
    /// </summary>
    public bool Volatile { get; init; }

    /// <summary>
    /// True if the host knows that this node has lost its state. The node then bootstraps a cluster only if
    /// <see cref="FormerNote"/> or a majority of nodes show that there has been no election. So the loss is reported
    /// even if all nodes are empty.
    /// </summary>
    public bool Amnesia { get; init; }

    /// <summary>
    /// The membership metadata (<see cref="INodeCore.PartNote"/>) that this node saved before it lost its state. Empty
    /// if none is available.
    /// </summary>
    public ReadOnlyMemory<byte> FormerNote { get; init; }

    /// <summary>
    /// A random value that distinguishes this process's join requests from those of the node's earlier processes.
    /// </summary>
    public ulong Nonce { get; init; }

    /// <summary>
    /// The minimum election timeout, and also the check-quorum window. Each timeout is chosen at random between this
    /// value and twice this value.
    /// </summary>
    public long ElectionTimeoutMicros { get; init; } = 500_000;

    /// <summary>The interval between the leader's heartbeats.</summary>
    public long HeartbeatMicros { get; init; } = 50_000;

    /// <summary>Maximum entry bytes in one append message. A larger entry is sent in a message of its own.</summary>
    public int AppendBytes { get; init; } = Limits.FrameTargetBytes - 1024;

    /// <summary>Maximum append messages in flight per peer, besides <see cref="BatchesInFlight"/>.</summary>
    public int WindowMessages { get; init; } = 64;

    /// <summary>Maximum entry bytes in flight per peer.</summary>
    public long WindowBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>Maximum uncommitted entry bytes on the leader. Further writes are rejected with Busy.</summary>
    public long UncommittedBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>Maximum reads waiting for confirmation on the leader. Further reads are rejected with Busy.</summary>
    public int PendingReads { get; init; } = 16_384;

    /// <summary>Maximum bytes of read replies per batch, so that many large values cannot starve heartbeats.</summary>
    public long ReadBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>
    /// Maximum read rounds in flight, besides <see cref="BatchesInFlight"/>. Later reads share the next round.
    /// </summary>
    public int ReadRounds { get; init; } = 4;

    /// <summary>
    /// The time after which an unconfirmed read round, first sent to a minimal quorum, is sent to all members.
    /// </summary>
    public long ReadTimeoutMicros { get; init; } = 10_000;

    /// <summary>
    /// Enables lease reads: the leader serves reads without a read round while a quorum has recently acknowledged it.
    /// Safety depends on <see cref="ClockDriftPercent"/>. The setting must be the same on every node, because voters
    /// must withhold their votes during a lease.
    /// </summary>
    public bool LeaseReads { get; init; }

    /// <summary>
    /// The maximum percentage by which another node's clock may run faster than the leader's. Used only for leases.
    /// </summary>
    public int ClockDriftPercent { get; init; } = 10;

    /// <summary>Maximum entry bytes applied per batch, so that catching up cannot starve heartbeats.</summary>
    public int ApplyBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>
    /// Maximum entry bytes kept in memory for lagging members. Entries that all members have are dropped immediately.
    /// Above this limit the oldest applied entries are dropped too, and a member that still needs them gets a snapshot.
    /// </summary>
    public long RetainedLogBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>
    /// The maximum lag, in entry bytes, at which a learner can be promoted to replace an earlier incarnation.
    /// </summary>
    public long CaughtUpBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// The chunk size of snapshots and checkpoints. A larger record is not split. Chunks are small because client
    /// requests wait behind them, and because larger arrays are garbage collected so rarely that checkpoint data would
    /// accumulate.
    /// </summary>
    public int SnapshotChunkBytes { get; init; } = 64 * 1024;

    /// <summary>
    /// Maximum unacknowledged snapshot chunks within a site. A window of 16 is no faster and increases put latency.
    /// </summary>
    public int SnapshotWindowChunks { get; init; } = 4;

    /// <summary>
    /// Maximum snapshot bytes that a leader sends per second, to leave most of the bandwidth to clients. Limits of 64
    /// and 100 MB did not reduce put latency, and made snapshots take up to 1.6 times as long.
    /// </summary>
    public long SnapshotBytesPerSecond { get; init; } = Limits.CatchUpBytesPerSecond;

    /// <summary>
    /// The time without progress after which a snapshot transfer is aborted. It restarts when the member responds.
    /// </summary>
    public long SnapshotTimeoutMicros { get; init; } = 10_000_000;

    /// <summary>
    /// The log growth in bytes that triggers a checkpoint, after which older log records are released. The effective
    /// threshold is at least twice the store's size. Applies only at durability levels <c>os</c> and <c>fsync</c>.
    /// </summary>
    public long CheckpointBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>The maximum number of checkpoint bytes written per batch of inputs.</summary>
    public int CheckpointBatchBytes { get; init; } = 1024 * 1024;

    /// <summary>Maximum bytes of keys and values in one scan reply. Clients request the remainder separately.</summary>
    public int ScanReplyBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// Maximum client sessions. The least recently used session is evicted first. Must be the same on every node.
    /// </summary>
    public int Sessions { get; init; } = 1_024;

    /// <summary>
    /// Makes the leader acknowledge every 50th put without executing it. Tests use this to verify that the consistency
    /// checker detects lost writes.
    /// </summary>
    public bool TestLie { get; init; }

    /// <summary>
    /// Makes the leader reply to each write twice. Tests use this to verify that a comparison of builds detects the
    /// extra traffic.
    /// </summary>
    public bool TestChatter { get; init; }

    /// <summary>The round trips to the other nodes. See <see cref="WithDistances"/>.</summary>
    internal NodeDistances Distances { get; private init; } = NodeDistances.None;

    /// <summary>
    /// How long a node withholds its vote for the leader's lease. It is the election timeout before that was fitted to
    /// the distances, since those differ between nodes and a lease is safe only if all nodes agree on its length.
    /// </summary>
    internal long LeaseMicros
    {
        get => field > 0 ? field : ElectionTimeoutMicros;
        private init;
    }

    /// <summary>The number of batches that a busy leader sends before the farthest node's first response.</summary>
    internal int BatchesInFlight => (int)long.Min(Distances.LongestMicros / BatchMicros, MaxBatchesInFlight);

    /// <summary>
    /// The minimum log growth between checkpoints, as a multiple of the store's size. Only tests change it.
    /// </summary>
    internal int CheckpointStoreTimes { get; init; } = 2;

    /// <summary>The size of an in-memory chunk of entries. Only simulations reduce it.</summary>
    internal int LogChunkBytes { get; init; } = 256 * 1024;

    /// <summary>The deliberate bugs to enable. For tests only.</summary>
    internal RaftMutants Mutants { get; init; }

    /// <summary>
    /// Returns a copy with the named deliberate bug enabled, or with no bug if the name is null. For tests only; see
    /// docs/design/simulation.md.
    /// </summary>
    public RaftOptions WithPlant(string? name) => this with { Mutants = RaftPlants.Parse(name) };

    /// <summary>Returns a copy whose timeouts and windows fit the round trips to the other nodes.</summary>
    public RaftOptions WithDistances(NodeDistances distances) => this with
    {
        Distances = distances,
        LeaseMicros = LeaseMicros,
        ElectionTimeoutMicros = distances.Fit(ElectionTimeoutMicros),
        ReadTimeoutMicros = ReadTimeoutMicros + distances.LongestMicros,
        SnapshotTimeoutMicros = distances.Fit(SnapshotTimeoutMicros),
    };

    /// <summary>Returns true if a test has enabled the given deliberate bug.</summary>
    internal bool IsPlanted(RaftMutants bug) => (Mutants & bug) != 0;

    internal void Validate()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Nodes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Nodes, Limits.Nodes);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(Self.Index, Limits.Nodes, nameof(Self));
        ArgumentOutOfRangeException.ThrowIfLessThan(HeartbeatMicros, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(ElectionTimeoutMicros, 2 * HeartbeatMicros);
        ArgumentOutOfRangeException.ThrowIfLessThan(AppendBytes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(AppendBytes, Limits.ValueBytes);
        ArgumentOutOfRangeException.ThrowIfLessThan(WindowMessages, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(WindowBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(UncommittedBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(PendingReads, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(ReadBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(ReadRounds, 1);
        ArgumentOutOfRangeException.ThrowIfNegative(ClockDriftPercent);
        ArgumentOutOfRangeException.ThrowIfLessThan(ApplyBytes, 1);
        ArgumentOutOfRangeException.ThrowIfNegative(RetainedLogBytes);
        ArgumentOutOfRangeException.ThrowIfNegative(CaughtUpBytes);
        ArgumentOutOfRangeException.ThrowIfLessThan(SnapshotChunkBytes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(SnapshotChunkBytes, Limits.ValueBytes);
        ArgumentOutOfRangeException.ThrowIfLessThan(SnapshotWindowChunks, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(SnapshotBytesPerSecond, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(SnapshotTimeoutMicros, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(CheckpointBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(CheckpointBatchBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(LogChunkBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(Sessions, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Sessions, SessionTable.MaxSessions);
        ArgumentOutOfRangeException.ThrowIfLessThan(ScanReplyBytes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(ScanReplyBytes, Limits.ValueBytes);
    }
}
