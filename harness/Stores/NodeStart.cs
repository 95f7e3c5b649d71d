using Testbed.Operations;

namespace Testbed.Harness.Stores;

internal sealed record NodeStart
{
    public required int Node { get; init; }

    /// <summary>The host:port that this node uses for each node in the cluster, including itself.</summary>
    public required IReadOnlyList<string> Addresses { get; init; }

    /// <summary>
    /// The listening addresses of all nodes. Empty for built-in nodes, which use only <c>Addresses</c>.
    /// </summary>
    public IReadOnlyList<NodePlace> Places { get; init; } = [];

    public required ClusterLayout Layout { get; init; }

    /// <summary>The round trip from this node to each node. Empty if no delay is added.</summary>
    public IReadOnlyList<TimeSpan> RoundTrips { get; init; } = [];

    /// <summary>
    /// The number of initial members, starting from node 0. The other nodes join later. Zero means all nodes.
    /// </summary>
    public int Founders { get; init; }

    /// <summary>
    /// True if the node must join the existing cluster, because it is new or has lost its data. If a wiped node started
    /// as an initial member instead, it could vote twice in the same election.
    /// </summary>
    public bool Joins { get; init; }

    /// <summary>True if the node starts with a new cluster, as opposed to a restart or replacement.</summary>
    public bool IsInitial { get; init; }

    /// <summary>True if the node is the first to restart after a full outage, and must form the cluster.</summary>
    public bool Bootstraps { get; init; }

    public required Durability Durability { get; init; }
    public required string DataDirectory { get; init; }
    public required ulong Seed { get; init; }

    /// <summary>The host:port of the node's metrics endpoint, or "off".</summary>
    public required string Metrics { get; init; }

    /// <summary>The directory with the cluster's certificate, as seen by the node, or null to disable TLS.</summary>
    public string? Certificates { get; init; }

    /// <summary>True if the node exits when its standard input is closed.</summary>
    public bool EndsWithParent { get; init; }

    /// <summary>Extra arguments, used only by tests.</summary>
    public IReadOnlyList<string> TestArguments { get; init; } = [];
}
