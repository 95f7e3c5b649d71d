using System.Globalization;
using Testbed.Checker;
using Testbed.Results;
using Testbed.Simulator;

namespace Testbed.Harness.Stores.BuiltIn;

/// <summary>
/// Describes the leaderless ECC store. Each node holds one coded element of every value, and any k elements reconstruct
/// the value.
/// </summary>
internal sealed class EccSystem : OwnNodeSystem
{
    private const string FixedWidth = "fixed";

    public static SystemOption Width { get; } = new()
    {
        Name = "--width",
        Key = "width",
        Help = "How many data elements ecc splits a value into. 'adaptive' uses fewer than k while nodes are down or slow. 'fixed' "
            + "always uses k, and needs k + f live nodes to tolerate f failures.",
        Words = ["adaptive", FixedWidth],
        Refusal = "--width is for --system ecc; raft keeps a full copy on every node",
        OnAttach = AttachRule.Chosen,
    };

    /// <summary>The option that limits how fast nodes rebuild lost data.</summary>
    public static SystemOption RebuildRate { get; } = new()
    {
        Name = "--rebuild-rate",
        Key = "rebuild_bytes_per_second",
        Help = "Maximum bytes per second that an ecc node reads from its peers to rebuild lost data. [default: 400MiB]",
        Refusal = "--rebuild-rate is for --system ecc; raft sends snapshots",
    };

    public override string Name => "ecc";

    public override string Kind => "erasure coding";

    public override SystemFacts Facts { get; } = new()
    {
        Title = "ECC", IsLinearizable = true, Redundancy = Redundancy.ErasureCoding, IsPredicted = true,
        Promises = Promises.Linearizable.With(Promise.Converges).With(Promise.LinearizableScans),
    };

    public override IReadOnlyList<SystemOption> Options { get; } = [Width, RebuildRate, Transport];

    public override BuiltInNode BuiltIn { get; } = new EccBuiltInNode();

    public override SystemClient Client => new((options, settings, _) =>
        base.Client.Connect(options with { FixedWidth = IsFixed(settings) }, settings))
    {
        CanCompareAndSet = false,
    };

    /// <summary>Returns the number of nodes that can lose their data safely: f = min(n - k, (n - 1) / 2).</summary>
    public override int Survives(int nodes, int dataElements) =>
        Math.Min(nodes - dataElements, base.Survives(nodes, dataElements));

    /// <summary>
    /// Returns how many nodes can be down without loss of availability. With <c>--width fixed</c>, every write needs
    /// f + k live nodes, where f is the tolerance without that option and k is the number of data elements.
    /// </summary>
    public override int Tolerates(ClusterLayout cluster) => IsFixed(cluster.Settings)
        ? cluster.Nodes - (base.Tolerates(cluster) + cluster.DataElements)
        : base.Tolerates(cluster);

    public override string NameOf(ClusterLayout cluster) => string.Create(CultureInfo.InvariantCulture,
        $"{Name} ({cluster.Nodes},{cluster.DataElements}){(IsFixed(cluster.Settings) ? " of fixed width" : "")}");

    /// <summary>
    /// Returns the storage overhead: n/k for coded values, and n for tiny values, which are replicated unless the width
    /// is fixed.
    /// </summary>
    public override double StoredPerByte(ClusterLayout cluster, double tinyShare)
    {
        var copied = IsFixed(cluster.Settings) ? 0 : tinyShare;
        return cluster.Nodes * (copied + ((1 - copied) / cluster.DataElements));
    }

    private static bool IsFixed(SystemSettings settings) => settings[Width] == FixedWidth;
}

internal sealed class EccBuiltInNode : BuiltInNode
{
    public override SimulatedStrategy Simulated => SimulatedStrategy.Ecc;

    public override bool CanReset => true;

    public override bool Votes(NodeStatus status) => status.Text("standing") == "ready";
}
