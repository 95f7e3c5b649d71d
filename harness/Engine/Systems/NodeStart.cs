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

    /// <summary>The first so many nodes found the cluster, the others join it; 0: all.</summary>
    public int Founders { get; init; }

    /// <summary>It was added, or lost its data: as a founder it would vote twice.</summary>
    public bool Joins { get; init; }

    /// <summary>It starts with a new cluster: this is no restart and no replacement.</summary>
    public bool IsInitial { get; init; }

    public required Durability Durability { get; init; }
    public required string DataDirectory { get; init; }
    public required ulong Seed { get; init; }

    /// <summary>host:port of its metrics, or off.</summary>
    public required string Metrics { get; init; }

    /// <summary>Directory with the cluster's certificate, as the node sees it; null: no TLS.</summary>
    public string? Certificates { get; init; }

    /// <summary>It ends with its standard input.</summary>
    public bool EndsWithParent { get; init; }

    /// <summary>Test only: further arguments.</summary>
    public IReadOnlyList<string> TestArguments { get; init; } = [];
}
