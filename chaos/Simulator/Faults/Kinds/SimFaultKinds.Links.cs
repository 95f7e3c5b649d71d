using System.Numerics;

namespace Testbed.Simulator;

/// <content>Network faults.</content>
internal static partial class SimFaultKinds
{
    private const long FlapMicros = 150_000;

    /// <summary>Blocks traffic between two groups of nodes, given by a bit mask.</summary>
    public static SimFaultKind Partition { get; } = new()
    {
        Takes = SmallerSide,
        Whom = Sides,
        Act = Block,
        Blocks = (acting, from, to) => acting.AreApart(from, to) && acting.AreNodes(from, to),
    };

    /// <summary>Like <c>Partition</c>, but clients are partitioned too.</summary>
    public static SimFaultKind PartitionOfAll { get; } = new()
    {
        Takes = SmallerSide,
        Whom = Sides,
        Act = Block,
        Blocks = (acting, from, to) => acting.AreApart(from, to),
    };

    /// <summary>Blocks traffic from the other nodes to the node.</summary>
    public static SimFaultKind PartitionIn { get; } = new()
    {
        Takes = One,
        Act = Block,
        Blocks = (acting, from, to) => to == acting.Node && acting.AreNodes(from, to),
    };

    /// <summary>Blocks traffic from the node to the other nodes.</summary>
    public static SimFaultKind PartitionOut { get; } = new()
    {
        Takes = One,
        Act = Block,
        Blocks = (acting, from, to) => from == acting.Node && acting.AreNodes(from, to),
    };

    /// <summary>Lets each node reach only its neighbours in a ring, so nodes see different majorities.</summary>
    public static SimFaultKind Ring { get; } = new()
    {
        Takes = (_, nodes) => nodes / 2,
        Whom = Nobody,
        Act = Block,
        Blocks = (acting, from, to) =>
        {
            var nodes = acting.Cluster.Shape.Nodes;
            return acting.AreNodes(from, to) && (from - to + nodes) % nodes is not 1
                && (to - from + nodes) % nodes is not 1;
        },
    };

    /// <summary>Splits the cluster into two halves, with one node that reaches both.</summary>
    public static SimFaultKind Bridge { get; } = new()
    {
        Takes = (_, nodes) => nodes / 2,
        Whom = Nobody,
        Act = Block,
        Blocks = (acting, from, to) =>
        {
            var half = acting.Cluster.Shape.Nodes / 2;
            return acting.AreNodes(from, to) && from != acting.Node && to != acting.Node
                && (from < half) != (to < half);
        },
    };

    /// <summary>A partition that is repeatedly applied and healed.</summary>
    public static SimFaultKind Flapping { get; } = new()
    {
        Takes = SmallerSide,
        Whom = Sides,
        Lasts = acting => Math.Min(acting.Fault.ForMicros, 1 + acting.Random.Below(FlapMicros)),
        Act = Block,
        Returns = acting =>
            acting.Cluster.Now + FlapMicros < acting.Fault.AtMicros + acting.Fault.ForMicros
                ? acting.Random.Below(FlapMicros) : null,
        Blocks = (acting, from, to) => acting.AreApart(from, to) && acting.AreNodes(from, to),
    };

    /// <summary>Blocks one direction between two processes.</summary>
    public static SimFaultKind Stall { get; } = new()
    {
        Act = Block,
        Blocks = (acting, from, to) => from == acting.Node
            && to == (int)(acting.Fault.Detail
                % (uint)(acting.Cluster.Shape.Nodes + acting.Cluster.Shape.Clients)),
    };

    /// <summary>Breaks a stream. Both ends detect it quickly.</summary>
    public static SimFaultKind Reset { get; } = new() { Act = acting => BreakOne(acting, halfOpen: false) };

    /// <summary>Breaks a stream. One end detects it only after a long delay.</summary>
    public static SimFaultKind HalfOpen { get; } = new() { Act = acting => BreakOne(acting, halfOpen: true) };

    public static SimFaultKind SlowLinks { get; } = new()
    {
        Act = acting => acting.SetLinks(5 + (int)(acting.Fault.Detail % 60), 0),
        Undo = acting => acting.SetLinks(1, 0),
    };

    public static SimFaultKind LossyLinks { get; } = new()
    {
        Act = acting => acting.SetLinks(1, 2 + (int)(acting.Fault.Detail % 20)),
        Undo = acting => acting.SetLinks(1, 0),
    };

    /// <summary>Breaks a node's outgoing connections to its peers. Its incoming connections stay open.</summary>
    public static SimFaultKind ResetOut { get; } = new()
    {
        Act = acting =>
        {
            for (var other = 0; other < acting.Cluster.Shape.Nodes; other++)
            {
                acting.Cluster.Network.BreakBetween(acting.Node, other);
            }
        },
    };

    private static void Block(ActingFault acting) => acting.Block();

    private static void BreakOne(ActingFault acting, bool halfOpen)
    {
        var streams = acting.Cluster.Network.Streams;
        acting.Cluster.Network.Break(streams[(int)(acting.Fault.Detail % (uint)streams.Count)], halfOpen);
    }

    private static string Sides(SimFault fault) =>
        fault.IsPlanned ? $":{fault.Target}" : $":{fault.Detail & 0xFFFF:x}";

    private static int SmallerSide(SimFault fault, int nodes)
    {
        var one = BitOperations.PopCount(fault.Detail & ((1UL << nodes) - 1));
        return Math.Min(one, nodes - one);
    }
}
