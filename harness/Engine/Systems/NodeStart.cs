using Testbed.Operations;

namespace Testbed.Harness.Systems;

internal sealed record NodeStart
{
    public required int Node { get; init; }

    /// <summary>host:port of all nodes as this one sees them, its own included.</summary>
    public required IReadOnlyList<string> Addresses { get; init; }

    /// <summary>Where all nodes listen; empty for built-in nodes, which need only the addresses.</summary>
    public IReadOnlyList<NodePlace> Places { get; init; } = [];

    public required ClusterLayout Layout { get; init; }

    /// <summary>
    /// The number of initial members, starting from node 0. The other nodes join later. Zero means all nodes.
    /// </summary>
    public int Founders { get; init; }

    /// <summary>
    /// True if the node must join because it was added or lost its data. As an initial member it could vote twice.
    /// </summary>
    public bool Joins { get; init; }

    /// <summary>True if the node starts with a new cluster, as opposed to a restart or replacement.</summary>
    public bool IsInitial { get; init; }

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
