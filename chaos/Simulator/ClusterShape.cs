using Testbed.Wire;

namespace Testbed.Simulator;

/// <summary>
/// The configuration derived from a seed: cluster, timings, workload and enabled fault kinds. This is swarm testing, in
/// which each seed exercises a different combination of features.
/// </summary>
internal sealed record ClusterShape
{
    private const int Sites = 3;

    public required ulong Seed { get; init; }

    public required SimulatedStrategy Strategy { get; init; }

    /// <summary>The number of nodes, including spares.</summary>
    public required int Nodes { get; init; }

    /// <summary>The number of nodes that are not members initially. Raft only.</summary>
    public int Spares { get; init; }

    /// <summary>The number of initial members.</summary>
    public int Founders => Nodes - Spares;

    /// <summary>True if simulated operators add and remove members and transfer leadership. Raft only.</summary>
    public bool Operates { get; init; }

    /// <summary>True if faults may wipe disks.</summary>
    public bool Wipes { get; init; }

    /// <summary>Raft snapshot limits small enough to be hit constantly, or null to use the defaults.</summary>
    public SnapshotLimits? Snapshots { get; init; }

    /// <summary>The number of data elements (k) in the erasure code. Zero for Raft.</summary>
    public required int DataElements { get; init; }

    /// <summary>
    /// True if ECC writes always use k data elements, instead of using fewer when nodes are down. A write's outcome is
    /// then unknown unless f + k nodes respond, where f is the number of tolerated failures. All nodes are up again by
    /// the end of the run.
    /// </summary>
    public bool FixedWidth { get; init; }

    /// <summary>
    /// True if the durability level is <c>fsync</c>. At durability level <c>os</c>, writes survive a process crash but
    /// not a power loss.
    /// </summary>
    public required bool Fsync { get; init; }

    /// <summary>True if the durability level is <c>memory</c>, so a node loses all its data when it restarts.</summary>
    public bool Volatile { get; init; }

    /// <summary>True if more nodes may lose their state than the cluster tolerates, so it may become LOST.</summary>
    public bool MayLose { get; init; }

    /// <summary>
    /// True if a node that loses its data still keeps a membership marker and its last membership metadata. This lets
    /// the cluster detect and report that it has lost its quorum. Raft only.
    /// </summary>
    public bool KeepsSigns { get; init; }

    /// <summary>True if a node whose disk was emptied knows that. False if only its peers can tell it.</summary>
    internal bool TellsOfLostDisks => Volatile || (Cores.ChangesMembers ? KeepsSigns : (Seed & 4) != 0);

    /// <summary>The age at which ECC nodes treat a pre-write as abandoned by its writer.</summary>
    public long OrphanAgeMicros { get; init; }

    /// <summary>True if kills target a node that has finalised a version that no other node has. ECC only.</summary>
    public bool KillsWhoKnowsAlone { get; init; }

    /// <summary>
    /// True if restarted nodes are repeatedly killed while registering their new incarnation, when only some peers have
    /// received the registration. Applies only to ECC at durability level <c>memory</c>.
    /// </summary>
    public bool KillsClaimants { get; init; }

    /// <summary>The maximum downtime of a killed or replaced node. If zero, <c>FaultMicros</c> is used.</summary>
    public long KillMicros { get; init; }

    /// <summary>The rate limit for an empty node that rebuilds its data from peers.</summary>
    public long RebuildBytesPerSecond { get; init; } = long.MaxValue;

    /// <summary>The number of bytes of coded data that a rebuilding node fetches per request.</summary>
    public int RebuildBytesPerPull { get; init; } = 256 * 1024;

    /// <summary>The number of hash ranges that a node rebuilds concurrently.</summary>
    public int RebuildPagesAtOnce { get; init; } = 4;

    /// <summary>The number of log bytes after which an ECC node writes a checkpoint.</summary>
    public long CheckpointBytes { get; init; } = long.MaxValue;

    public required int Clients { get; init; }

    /// <summary>The number of logical clients per client process. Each runs one operation at a time.</summary>
    public required int Slots { get; init; }

    public required int Keys { get; init; }

    /// <summary>The duration of the fault injection phase.</summary>
    public required long FaultyMicros { get; init; }

    /// <summary>
    /// The maximum think time between a logical client's operations. It scales with the number of clients to keep the
    /// total load constant.
    /// </summary>
    public required long ThinkMicros { get; init; }

    /// <summary>The approximate upper bound for the randomly chosen operation timeouts.</summary>
    public required long TimeoutMicros { get; init; }

    /// <summary>The percentage of reads. Most other operations are writes, and a few are deletes and scans.</summary>
    public required int ReadPercent { get; init; }

    public required int ValueBytes { get; init; }
    public required long LinkMicros { get; init; }

    /// <summary>
    /// The round trip between the two nearest of three sites, or 0 if all processes are at one site. The other pairs of
    /// sites are two and three times as far apart. Processes take the sites in turn.
    /// </summary>
    public long SiteRoundTripMicros { get; init; }

    /// <summary>One in this many frames is lost and retransmitted after a delay. Zero disables loss.</summary>
    public required int LossOneIn { get; init; }

    /// <summary>The maximum delay before a process handles its input. Zero means immediately.</summary>
    public required long WakeMicros { get; init; }

    /// <summary>The typical latency of a write to the disk cache.</summary>
    public required long WriteMicros { get; init; }

    public required long SyncMicros { get; init; }

    public required int SegmentBytes { get; init; }

    /// <summary>The maximum clock drift, in parts per million.</summary>
    public required long ClockPpm { get; init; }

    /// <summary>The maximum wall clock offset.</summary>
    public required long WallErrorMicros { get; init; }

    /// <summary>The minimum Raft election timeout.</summary>
    public required long ElectionMicros { get; init; }

    /// <summary>
    /// True if the protocol's buffer and batch size limits are set low, so that the simulation reaches them.
    /// </summary>
    public required bool SmallLimits { get; init; }

    /// <summary>A bit mask of the fault kinds enabled for this seed.</summary>
    public required ulong FaultKinds { get; init; }

    /// <summary>The maximum time between two faults.</summary>
    public required long FaultGapMicros { get; init; }

    public required long FaultMicros { get; init; }

    /// <summary>True if faults never take down more nodes than the cluster tolerates.</summary>
    public required bool WithinTolerance { get; init; }

    /// <summary>
    /// True if faults target leaders and last long enough for a new election. Every second client process is slow to
    /// suspect an unresponsive leader, so it still sends requests to the old leader when that wakes up.
    /// </summary>
    public bool LeadersSleep { get; init; }

    public bool LeaseReads { get; init; }

    /// <summary>True if leaders' clocks run 20% slow and all other nodes' clocks run 20% fast.</summary>
    public bool LeadersClocksLag { get; init; }

    /// <summary>The maximum clock drift during a clock fault, in parts per million.</summary>
    public long FaultyClockPpm { get; init; } = 200_000;

    /// <summary>The name of the planted bug, or null if there is none.</summary>
    public string? Plant { get; init; }

    internal SimStrategy Cores => SimStrategy.Of(Strategy);

    /// <summary>The number of nodes that can be down while the cluster stays available.</summary>
    public int Tolerated => Math.Min(Founders - DataElements, (Founders - 1) / 2);

    /// <summary>Returns the round trip that the sites add between two processes.</summary>
    public long RoundTripMicros(int process, int other)
    {
        var (site, otherSite) = (process % Sites, other % Sites);
        return site == otherSite ? 0 : SiteRoundTripMicros * (site + otherSite);
    }

    /// <summary>Returns a process's round trips to the nodes.</summary>
    public NodeDistances DistancesOf(int process) =>
        new([.. Enumerable.Range(0, Nodes).Select(node => TimeSpan.FromMicroseconds(RoundTripMicros(process, node)))]);

    public static ClusterShape Draw(SimulatedStrategy strategy, ulong seed, string? plant)
    {
        var random = SimRandom.For(seed, Concern.Shape, (int)strategy);
        var (nodes, dataElements) = SimStrategy.Of(strategy).DrawSize(random);
        var dense = random.OneIn(2);
        var link = random.Of(60L, 200, 200, 800, 3_000, 12_000);
        var clients = (int)random.Between(1, 4);
        var slots = (int)random.Between(1, 3);
        var shape = new ClusterShape
        {
            Seed = seed,
            Strategy = strategy,
            Nodes = nodes,
            DataElements = dataElements,
            Fsync = !random.OneIn(3),
            Clients = clients,
            Slots = slots,
            Keys = (int)random.Of(1L, 2, 3, 5, 20),
            FaultyMicros = dense ? random.Between(2, 6) * 1_000_000 : random.Between(8, 25) * 1_000_000,
            ThinkMicros = clients * slots
                * (dense ? random.Of(4_000L, 15_000) : random.Of(30_000L, 80_000, 200_000)),
            TimeoutMicros = random.Of(200_000L, 1_000_000, 3_000_000),
            ReadPercent = random.Of(30, 50, 50, 70),
            ValueBytes = random.Of(60, 200, 200, 1_500),
            LinkMicros = link,
            LossOneIn = random.Of(0, 0, 1_000, 100),
            WakeMicros = random.Of(0L, 0, 100, 2_000),
            WriteMicros = random.Of(5L, 30, 300),
            SyncMicros = random.Of(100L, 800, 5_000, 30_000),
            SegmentBytes = random.Of(4_096, 32_768, 1 << 20),
            ClockPpm = random.Of(0L, 100, 5_000, 50_000),
            WallErrorMicros = random.Of(0L, 5_000, 500_000, 3_600_000_000),
            ElectionMicros = link > 2_000 ? 500_000 : random.Of(150_000L, 500_000),
            SmallLimits = random.OneIn(3),
            FaultKinds = random.Next() | random.Next(),
            FaultGapMicros = dense ? random.Of(60_000L, 250_000) : random.Of(400_000L, 1_500_000, 4_000_000),
            FaultMicros = dense ? random.Of(100_000L, 700_000) : random.Of(300_000L, 1_500_000, 5_000_000),
            WithinTolerance = random.OneIn(2),
            Plant = plant,
        };
        return shape.Cores.DrawCorner(shape, random);
    }

    public override string ToString()
    {
        var level = Volatile ? "memory" : Fsync ? "fsync" : "os";
        return $"{Cores.Describe(this)}, level {level}, {Clients} x {Slots} clients on {Keys} key{(Keys == 1 ? "" : "s")}, "
            + $"faults for {FaultyMicros / 1_000_000} s{(WithinTolerance ? " within the tolerance" : "")}"
            + $"{(MayLose ? ", may be LOST" : "")}, link "
            + $"latency {LinkMicros} us{(LeaseReads ? ", lease reads" : "")}";
    }
}
