using Testbed.Ecc;
using Testbed.Erasure;
using Testbed.Store;
using Testbed.Wire;

namespace Testbed.Node.Cores;

internal sealed class EccDescription : CoreDescription
{
    private static Kernel Kernel => Kernel.Named(Environment.GetEnvironmentVariable("TESTBED_SIMD"));

    public override string Name => "ecc";

    public override string Help => """
          --width HOW           how unary puts code a value: adaptive, as wide as the nodes that answer allow
                                (default); fixed, at k or not at all; ecc only
          --hedge-after MILLIS  least time before a unary call asks further nodes or codes narrower (default: as
                                response times say); ecc only
          --rebuild-rate BYTES  most bytes per second that this node reads from others to rebuild what it lost
                                (default 134217728); ecc only
          --orphan-age SECONDS  age from which a write that was begun and never ended counts as left behind by its client
                                and is dropped once all nodes agree (default 60); more than any write takes; ecc only
        """;

    public override IReadOnlyList<string> Plants => [.. EccPlants.Names];

    public override IReadOnlyDictionary<string, int> Formats { get; } = new Dictionary<string, int>
    {
        ["records"] = EccNodeCore.RecordVersion,
    };

    public override string KeepsMembers =>
        "the nodes of a coded cluster are fixed; a node that lost its data rebuilds it";

    public static EccOptions OptionsOf(NodeOptions options) => new EccOptions
    {
        Self = options.Id,
        Nodes = options.Nodes.Count,
        DataElements = options.DataElements,
        Kernel = Kernel,
        Seed = options.Seed,
        Volatile = options.IsVolatile,
        Nonce = options.Nonce,
        Amnesia = options.Amnesia,
        RebuildBytesPerSecond = options.Given.Number("--rebuild-rate", 128L << 20, 1, long.MaxValue),
        CheckpointBytes = options.LogBytes,
        OrphanAgeMicros = 1_000_000L * options.Given.Number("--orphan-age", 60, 1, 365 * 24 * 3600),
        FixedWidth = IsFixedWidth(options.Given),
        MinHedgeMicros = 1_000L * HedgeMillis(options.Given),
        TestLie = options.TestLie,
        TestRot = options.Given.Has("--test-rot"),
    }.WithPlant(options.TestPlant);

    public override void RefuseOwnOptions(Arguments given)
    {
        NodeOptionsException.ThrowIf(IsFixedWidth(given), "--width fixed: raft keeps full copies");
        NodeOptionsException.ThrowIf(given.Has("--rebuild-rate"), "--rebuild-rate is for ecc: raft sends snapshots");
        NodeOptionsException.ThrowIf(
            given.Has("--orphan-age"), "--orphan-age is for ecc: raft's clients leave nothing behind");
        _ = HedgeMillis(given);
    }

    public override int DataElementsOf(int nodes, int founders, int asked)
    {
        var most = Math.Max(1, nodes - 1);
        NodeOptionsException.ThrowIf(founders != nodes, "--founders: the nodes of an ecc cluster are fixed");
        NodeOptionsException.ThrowIf(asked > most, $"--data-elements {asked}: {nodes} nodes allow at most {most}");
        return asked;
    }

    public override ReadOnlyMemory<byte> AskReset(ulong id, uint incarnation) =>
        FrameWriter.Of(EccReset.Bytes, new EccReset(id, incarnation).Write);

    public override INodeCore Create(NodeOptions options) => new EccNodeCore(OptionsOf(options), new KvStore());

    public override IClientCore CreateClient(NodeOptions options) => new EccClientCore(new EccClientOptions
    {
        Nodes = options.Nodes.Count, DataElements = options.DataElements, Seed = options.Seed,
        Kernel = Kernel, MaxInFlight = 1,
    });

    public override string ShapeOf(int founders, int dataElements) => $"{Name} ({founders},{dataElements})";

    private static bool IsFixedWidth(Arguments given) =>
        given.OneOf("--width", "adaptive", "adaptive", "fixed") == "fixed";

    private static int HedgeMillis(Arguments given) => given.Number("--hedge-after", 0, 0, 600_000);
}
