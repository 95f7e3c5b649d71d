using Testbed.Ecc;
using Testbed.Wire;
using static Testbed.Simulator.SimFaultKinds;

namespace Testbed.Simulator;

internal sealed class SimulatedEcc : SimStrategy
{
    private const int WidthDraw = 101;
    private const int OrphanDraw = 102;
    private const int LateDraw = 103;
    private const int HotDraw = 104;
    private const int PullDraw = 105;
    private const int ClaimDraw = 106;

    public override IReadOnlyList<string> PlantNames => EccPlants.Names;

    public override bool HasLeader => false;

    public override bool HasCompareAndSet => false;

    public override bool ClientsCoordinate => true;

    public override bool ChangesMembers => false;

    public override bool CanReset => true;

    public override (int Nodes, int DataElements) DrawSize(SimRandom random) =>
        random.Of((3, 2), (5, 3), (5, 3), (5, 2), (6, 4), (4, 2), (7, 4), (9, 6));

    public override ClusterShape DrawCorner(ClusterShape shape, SimRandom random) => WithMemory(shape);

    public override string Describe(ClusterShape shape) =>
        $"ecc ({shape.Nodes},{shape.DataElements}){(shape.FixedWidth ? " of fixed width" : "")}";

    public override IClusterChecks NewChecks(SimCluster cluster) =>
        new EccChecks(cluster, node => NodeOptions(cluster.Shape, node, 0, amnesia: false));

    public override INodeCore NewNode(ClusterShape shape, SimNode node, ulong nonce)
    {
        var amnesia = shape.Volatile ? node.HasVoted : node.KnowsOfLostDisk;
        return new EccNodeCore(
            NodeOptions(shape, node.Index, nonce, amnesia) with { FormerNote = node.Note }, node.Store);
    }

    public override IClientCore NewClient(ClusterShape shape, int client) => new EccClientCore(new()
    {
        Nodes = shape.Nodes,
        DataElements = shape.DataElements,
        Seed = SimRandom.Seed(shape.Seed, Concern.Core, 1_000 + client),
        MaxInFlight = shape.Slots,
        TinyValueBytes = TinyValueBytes(shape),
        FixedWidth = shape.FixedWidth,
        Distances = shape.DistancesOf(shape.Nodes + client),
        Mutants = EccPlants.Parse(shape.Plant),
    });

    private static EccOptions NodeOptions(ClusterShape shape, int node, ulong nonce, bool amnesia)
    {
        var options = new EccOptions
        {
            Self = new NodeId((byte)node),
            Nodes = shape.Nodes,
            DataElements = shape.DataElements,
            Seed = SimRandom.Seed(shape.Seed, Concern.Core, node),
            TinyValueBytes = TinyValueBytes(shape),
            FixedWidth = shape.FixedWidth,
            DigestIntervalMicros = shape.ElectionMicros,
            Volatile = shape.Volatile,
            Nonce = nonce,
            Distances = shape.DistancesOf(node),
            Amnesia = amnesia,
            RebuildBytesPerSecond = shape.RebuildBytesPerSecond,
            RebuildBytesPerPull = shape.RebuildBytesPerPull,
            RebuildPagesAtOnce = shape.RebuildPagesAtOnce,
            CheckpointBytes = shape.CheckpointBytes,
            OrphanAgeMicros = shape.OrphanAgeMicros,
            Mutants = EccPlants.Parse(shape.Plant),
        };
        return shape.SmallLimits
            ? options with
            {
                FillsInFlight = 1, WidensInFlight = 1, WidensPerSecond = 50, GatewaySlots = 4,
                RebuildKeysPerPage = 1,
                CheckpointBytesPerTick = 300,
            }
            : options;
    }

    // Selects durability level memory and related settings for some seeds, using separate random streams.
    private static ClusterShape WithMemory(ClusterShape shape)
    {
        var random = SimRandom.For(shape.Seed, Concern.Memory, 0);
        var isVolatile = random.OneIn(2);
        var pulls = SimRandom.For(shape.Seed, Concern.Shape, PullDraw);
        shape = shape with
        {
            Volatile = isVolatile,
            Fsync = shape.Fsync && !isVolatile,
            MayLose = isVolatile && random.OneIn(6),
            RebuildBytesPerSecond = random.Of(1_000L, 20_000, 1_000_000_000),
            RebuildBytesPerPull = pulls.Of(1, 256 * 1024),
            RebuildPagesAtOnce = pulls.Of(1, 2, 4),
            FixedWidth = SimRandom.For(shape.Seed, Concern.Shape, WidthDraw).OneIn(8),
            CheckpointBytes = random.Of(2_000L, 20_000),
            OrphanAgeMicros = SimRandom.For(shape.Seed, Concern.Shape, OrphanDraw).Of(2_000_000L, 5_000_000),
        };
        var late = SimRandom.For(shape.Seed, Concern.Shape, LateDraw);
        return isVolatile && late.OneIn(4) ? WithLateWriters(shape, late)
            : !isVolatile && SimRandom.For(shape.Seed, Concern.Shape, HotDraw).OneIn(8) ? WithHotKey(shape)
            : WithAmnesia(shape, random);
    }

    /// <summary>
    /// Configures a hot-key scenario. All clients write one key continuously, and versions are replaced faster than a
    /// reader can fetch them. Reads therefore keep restarting until they pin a version.
    /// </summary>
    private static ClusterShape WithHotKey(ClusterShape shape) => shape with
    {
        Keys = 1,
        Clients = 4,
        Slots = 3,
        ThinkMicros = 1,
        ReadPercent = 30,
        LinkMicros = 3_000,
        WakeMicros = 0,
        WriteMicros = 5,
        SyncMicros = 100,
        FaultyMicros = 2_000_000,
    };

    /// <summary>
    /// Configures a scenario in which clients resume long after the nodes presumed them dead. Clients stall in the
    /// middle of an operation, nodes lose their state meanwhile, and unfinished pre-writes expire almost immediately.
    /// </summary>
    private static ClusterShape WithLateWriters(ClusterShape shape, SimRandom random)
    {
        var (nodes, dataElements) = random.Of((3, 2), (3, 2), (4, 2), (5, 3), (5, 2));
        var clients = (int)random.Between(2, 4);
        return shape with
        {
            Nodes = nodes,
            DataElements = dataElements,
            FixedWidth = false,
            MayLose = false,
            RebuildBytesPerSecond = 1_000_000_000,
            OrphanAgeMicros = random.Of(40_000L, 100_000),
            Clients = clients,

            // The load is often low enough that no other client touches a key for a while.
            Keys = random.Of(2, 5, 20),
            FaultyMicros = random.Between(10, 20) * 1_000_000,
            ThinkMicros = clients * shape.Slots * random.Of(2_000L, 10_000, 30_000),
            TimeoutMicros = 3_000_000,
            ReadPercent = random.Of(30, 60),
            ValueBytes = random.Of(60, 200),
            LinkMicros = random.Of(200L, 800),
            LossOneIn = 0,
            WakeMicros = 0,
            SmallLimits = false,
            FaultKinds = Bits(Kill, ClientStall, ClientDoze, ClientKill)
                | (random.Next() & Bits(ClientPause, PartitionOfAll)),
            FaultGapMicros = random.Of(60_000L, 150_000),
            FaultMicros = random.Of(300_000L, 1_000_000),
            KillMicros = random.Of(10_000L, 30_000),
            KillsWhoKnowsAlone = random.OneIn(2),
            WithinTolerance = false,
        };
    }

    /// <summary>
    /// Configures nodes that lose their state in quick succession under load, with few keys, short kills and stalled
    /// clients. Only this configuration produces operations that get one acknowledgement before a restart and another
    /// after the recovery.
    /// </summary>
    private static ClusterShape WithAmnesia(ClusterShape shape, SimRandom random)
    {
        if (!shape.Volatile || random.OneIn(2))
        {
            return shape;
        }

        var (nodes, dataElements) = random.Of((3, 2), (5, 3), (5, 3), (4, 2), (5, 2), (6, 4));
        var kinds = Bits(Kill, Wipe, ClientStall);
        var others = Bits(
            Stop, Pause, Partition, PartitionOfAll, PartitionIn, PartitionOut, Stall, Freeze, SlowLinks, HalfOpen,
            Reset, ClientPause, ClientKill, SlowProcess);
        return shape with
        {
            Nodes = nodes,
            DataElements = dataElements,
            FixedWidth = false,
            Keys = random.Of(1, 1, 2, 3),
            FaultyMicros = random.Between(4, 10) * 1_000_000,
            ThinkMicros = shape.Clients * shape.Slots * random.Of(2_000L, 8_000),
            TimeoutMicros = random.Of(1_000_000L, 3_000_000),
            ReadPercent = random.Of(20, 40),
            LinkMicros = random.Of(200L, 800, 3_000),

            // Keep many values below the erasure coding threshold. They are already fully replicated, so a write cannot
            // compensate for lost copies by adding redundancy.
            ValueBytes = random.Of(40, 60, 200),
            FaultKinds = kinds | (random.Next() & random.Next() & others),
            FaultGapMicros = random.Of(60_000L, 200_000),
            FaultMicros = random.Of(200_000L, 600_000, 1_500_000),
            KillMicros = random.Of(10_000L, 50_000, 300_000),
            KillsClaimants = SimRandom.For(shape.Seed, Concern.Shape, ClaimDraw).OneIn(6),
            WithinTolerance = false,
        };
    }

    // Vary the minimum size of erasure-coded values between seeds, so that small values are tested both coded and
    // replicated.
    private static int TinyValueBytes(ClusterShape shape) => (shape.Seed & 1) == 0 ? 16 : 64;
}
