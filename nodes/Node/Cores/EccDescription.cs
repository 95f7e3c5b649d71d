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
          --width HOW           number of data elements for unary puts: 'adaptive' (default) uses fewer than k
                                while nodes are unavailable; 'fixed' always uses k; ecc only
          --hedge-after MILLIS  minimum delay before a unary call is retried on more nodes or with fewer data
                                elements (default: based on response times); ecc only
          --rebuild-rate BYTES  maximum bytes per second read from peers while rebuilding lost data
                                (default 419430400); ecc only
          --orphan-age SECONDS  age at which an unfinished write counts as abandoned and is dropped once all nodes
                                agree (default 60); must exceed the duration of any write; ecc only
        """;

    public override IReadOnlyList<string> Plants => [.. EccPlants.Names];

    public override IReadOnlyDictionary<string, int> Formats { get; } = new Dictionary<string, int>
    {
        ["records"] = EccNodeCore.RecordVersion,
    };

    public override string KeepsMembers =>
        "ecc does not support membership changes; a node that loses its data rebuilds it automatically";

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
        FormerNote = options.FormerNote,
        RebuildBytesPerSecond = options.Given.Number("--rebuild-rate", Limits.CatchUpBytesPerSecond, 1, long.MaxValue),
        CheckpointBytes = options.LogBytes,
        OrphanAgeMicros = 1_000_000L * options.Given.Number("--orphan-age", 60, 1, 365 * 24 * 3600),
        FixedWidth = IsFixedWidth(options.Given),
        MinHedgeMicros = 1_000L * HedgeMillis(options.Given),
        Distances = options.Distances,
        TestLie = options.TestLie,
        TestRot = options.Given.Has("--test-rot"),
    }.WithPlant(options.TestPlant);

    public override void RefuseOwnOptions(Arguments given)
    {
        NodeOptionsException.ThrowIf(IsFixedWidth(given), "--width fixed requires --strategy ecc");
        NodeOptionsException.ThrowIf(given.Has("--rebuild-rate"), "--rebuild-rate requires --strategy ecc");
        NodeOptionsException.ThrowIf(
            given.Has("--orphan-age"), "--orphan-age requires --strategy ecc");
        _ = HedgeMillis(given);
    }

    public override int DataElementsOf(int nodes, int founders, int asked)
    {
        var most = Math.Max(1, nodes - 1);
        NodeOptionsException.ThrowIf(founders != nodes, "--founders must equal the number of nodes: ecc does not support adding nodes");
        NodeOptionsException.ThrowIf(asked > most, $"--data-elements must be at most {most} for {nodes} nodes; got {asked}");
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
