using Testbed.Raft;
using Testbed.Wire;
using static Testbed.Simulator.SimFaultKinds;

namespace Testbed.Simulator;

internal sealed class SimulatedRaft : SimStrategy
{
    // Must be shorter than the grace period after healing, after which every operation must succeed.
    private const long LongSuspicionMicros = 2_000_000;

    private const int LeaseDraw = 100;
    private const int SignDraw = 107;

    public override IReadOnlyList<string> PlantNames => RaftPlants.Names;

    public override bool HasLeader => true;

    public override bool HasCompareAndSet => true;

    public override bool ClientsCoordinate => false;

    public override bool ChangesMembers => true;

    public override bool CanReset => false;

    public override (int Nodes, int DataElements) DrawSize(SimRandom random) =>
        (random.Of(3, 3, 3, 5, 5, 4, 7), 0);

    public override ClusterShape DrawCorner(ClusterShape shape, SimRandom random) => WithLease(
        random.OneIn(4) ? WithMembers(WithChurn(shape, random))
        : random.OneIn(6) ? WithSleepers(shape, random)
        : WithMembers(shape));

    public override string Describe(ClusterShape shape) =>
        $"raft with {shape.Founders}{(shape.Spares > 0 ? $"+{shape.Spares}" : "")} nodes";

    public override IClusterChecks NewChecks(SimCluster cluster) =>
        new RaftChecks(cluster, NodeOptions(cluster.Shape, 0, 0, amnesia: false));

    public override INodeCore NewNode(ClusterShape shape, SimNode node, ulong nonce)
    {
        var amnesia = node.KnowsOfLostDisk || (shape.Volatile && node.HasVoted);
        return new RaftNodeCore(
            NodeOptions(shape, node.Index, nonce, amnesia) with { FormerNote = node.Note }, node.Store);
    }

    public override IClientCore NewClient(ClusterShape shape, int client) => new RaftClientCore(new RaftClientOptions
    {
        Nodes = shape.Nodes,
        Seed = SimRandom.Seed(shape.Seed, Concern.Core, 1_000 + client),
        MaxInFlight = shape.Slots,
        // Clients must switch to the new leader quickly, or they would never expose a lease that lasts too long.
        SuspicionMicros = shape.LeadersClocksLag ? shape.ElectionMicros / 10
            : shape.LeadersSleep && client % 2 == 0 ? LongSuspicionMicros
            : shape.ElectionMicros,
        Mutants = RaftPlants.Parse(shape.Plant),
    }.WithDistances(shape.DistancesOf(shape.Nodes + client)));

    private static RaftOptions NodeOptions(ClusterShape shape, int node, ulong nonce, bool amnesia)
    {
        var options = new RaftOptions
        {
            Self = new NodeId((byte)node),
            Nodes = shape.Founders,
            Volatile = shape.Volatile,
            Amnesia = amnesia,
            Nonce = nonce,
            SnapshotTimeoutMicros = 4 * shape.ElectionMicros,
            Seed = SimRandom.Seed(shape.Seed, Concern.Core, node),
            ElectionTimeoutMicros = shape.ElectionMicros,
            HeartbeatMicros = shape.ElectionMicros / 10,
            LogChunkBytes = shape.SmallLimits ? 700 : 16 * 1024,
            LeaseReads = shape.LeaseReads,
            Mutants = RaftPlants.Parse(shape.Plant),
        };
        options = shape.Snapshots?.Limit(options) ?? options;
        options = options.WithDistances(shape.DistancesOf(node));
        return shape.SmallLimits
            ? options with
            {
                // Limit each append to one or a few entries.
                AppendBytes = (shape.Seed & 2) == 0 ? 1 : 100, WindowMessages = 2, WindowBytes = 300,
                UncommittedBytes = 1_000,
                PendingReads = 4, ReadRounds = 1, ApplyBytes = 150, Sessions = Math.Max(3, shape.Clients),

                // Force scans to return one key per page.
                ScanReplyBytes = 1,
            }
            : options;
    }

    /// <summary>
    /// Enables lease reads for a third of the seeds, keeping clock drift within the lease bound of 10% between the
    /// fastest and slowest clock. With the <c>LeaseUnderDrift</c> bug planted, all clocks exceed the bound, and leaders
    /// are repeatedly partitioned away together with some clients.
    /// </summary>
    private static ClusterShape WithLease(ClusterShape shape) =>
        shape.Plant == nameof(RaftMutants.LeaseUnderDrift)
            ? shape with
            {
                LeaseReads = true, LeadersClocksLag = true, ElectionMicros = 500_000, LinkMicros = 200,
                ThinkMicros = shape.Clients * shape.Slots * 4_000,
                FaultKinds = Bits(PartitionOfAll),
                FaultGapMicros = 1_500_000, FaultMicros = 1_500_000, WithinTolerance = false,
            }
            : SimRandom.For(shape.Seed, Concern.Shape, LeaseDraw).OneIn(3)
                ? shape with { LeaseReads = true, ClockPpm = Math.Min(shape.ClockPpm, 45_000),
                    FaultyClockPpm = 45_000 }
                : shape;

    /// <summary>
    /// Configures frequent elections under load, with few nodes and single-entry appends. Either leaders with slow
    /// disks are cut off and killed, or a lossy network delivers old responses late. Only this configuration produces
    /// two elections between an append and its acknowledgement.
    /// </summary>
    private static ClusterShape WithChurn(ClusterShape shape, SimRandom random)
    {
        var deaths = random.OneIn(2);
        var kinds = deaths
            ? Bits(LeaderHunt) : Bits(ResetOut, Freeze);
        var others = Bits(
            Kill, PowerLoss, Pause, Stall, PartitionIn, PartitionOut, HalfOpen, SlowLinks);
        var link = deaths ? random.Of(200L, 800, 3_000) : random.Of(200L, 800);
        return shape with
        {
            Nodes = random.Of(3, 3, 3, 5),
            Fsync = !random.OneIn(4),
            FaultyMicros = random.Between(6, 15) * 1_000_000,
            ThinkMicros = shape.Clients * shape.Slots * random.Of(4_000L, 15_000),
            TimeoutMicros = 1_000_000,
            LinkMicros = link,
            LossOneIn = deaths ? shape.LossOneIn : random.Of(8, 20, 60),
            WakeMicros = 0,
            SyncMicros = deaths ? random.Of(2_000L, 5_000, 10_000) : random.Of(100L, 800),
            ElectionMicros = link > 2_000 ? 500_000 : random.Of(150_000L, 500_000),
            SmallLimits = true,
            FaultKinds = kinds | (random.Next() & random.Next() & others),
            FaultGapMicros = deaths ? random.Of(1_500_000, 4_000_000) : random.Of(60_000L, 250_000),
            FaultMicros = random.Of(300_000L, 1_000_000),
            WithinTolerance = false,
        };
    }

    /// <summary>
    /// Configures leaders that freeze long enough to be replaced. They wake up to old responses and to clients that
    /// still consider them the leader, after other clients have written to the successor. One machine freezes at a
    /// time, and heavy packet loss ensures that responses are always in flight.
    /// </summary>
    private static ClusterShape WithSleepers(ClusterShape shape, SimRandom random)
    {
        var clients = random.Of(2, 2, 3, 4);
        return shape with
        {
            Nodes = random.Of(3, 3, 5),
            Clients = clients,
            Keys = random.Of(1, 1, 2),
            FaultyMicros = random.Between(10, 20) * 1_000_000,
            ThinkMicros = clients * shape.Slots * random.Of(4_000L, 15_000),
            TimeoutMicros = random.Of(100_000L, 300_000),
            LinkMicros = random.Of(200L, 800),
            LossOneIn = random.Of(8, 20, 60),
            WakeMicros = 0,
            SyncMicros = random.Of(100L, 800),
            ElectionMicros = 150_000,
            FaultKinds = Bits(Freeze),
            FaultGapMicros = 2_000_000,
            FaultMicros = random.Of(500_000L, 1_500_000),
            WithinTolerance = true,
            LeadersSleep = true,
        };
    }

    /// <summary>
    /// Enables durability level memory, disk wipes, membership changes and small snapshots for some seeds, using
    /// separate random streams.
    /// </summary>
    private static ClusterShape WithMembers(ClusterShape shape)
    {
        var random = SimRandom.For(shape.Seed, Concern.Memory, 0);
        var isVolatile = random.OneIn(4);
        var operates = random.OneIn(3);
        var spares = operates ? (int)random.Below(3) : 0;
        var wipes = !isVolatile && random.OneIn(4);
        shape = shape with
        {
            Nodes = shape.Nodes + spares,
            Spares = spares,
            Operates = operates,
            Volatile = isVolatile,
            Fsync = shape.Fsync && !isVolatile,
            Wipes = wipes,
            MayLose = (isVolatile || wipes) && random.OneIn(15),
        };
        var signs = SimRandom.For(shape.Seed, Concern.Shape, SignDraw);
        if ((isVolatile || wipes) && signs.OneIn(2))
        {
            shape = shape with { KeepsSigns = true, MayLose = shape.MayLose || signs.OneIn(4) };
        }

        return random.OneIn(2)
            ? shape
            : shape with { Snapshots = SnapshotLimits.Draw(random),
                SegmentBytes = random.Of(4_096, 4_096, shape.SegmentBytes) };
    }
}
