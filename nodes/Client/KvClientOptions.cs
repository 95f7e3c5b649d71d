namespace Testbed.Client;

public sealed record KvClientOptions
{
    /// <summary>
    /// The maximum size of a value that an ECC client replicates to every node instead of erasure-coding it. Does not
    /// apply if <c>FixedWidth</c> is set.
    /// </summary>
    public const int WholeValueBytes = 64;

    /// <summary>The replication strategy: <c>raft</c> or <c>ecc</c>.</summary>
    public required string Strategy { get; init; }

    /// <summary>The host:port address of each node, ordered by node id.</summary>
    public required IReadOnlyList<string> Nodes { get; init; }

    /// <summary>The node that is always tried first, even after it fails. If null, the client chooses.</summary>
    public int? PinnedNode { get; init; }

    /// <summary>
    /// The number of initial members at the start of <c>Nodes</c>. The others joined later. Zero means all nodes.
    /// </summary>
    public int Founders { get; init; }

    /// <summary>
    /// The name of the codec's <see cref="Testbed.Erasure.Kernel"/>. Null or empty selects the best available.
    /// </summary>
    public string? CodecKernel { get; init; }

    /// <summary>
    /// The directory with the cluster's certificate, or null to disable TLS. See <see cref="ClusterCertificate"/>.
    /// </summary>
    public string? Certificates { get; init; }

    /// <summary>True to always use gRPC. Otherwise gRPC is used only for nodes that lack the raw transport.</summary>
    public bool UsesGrpc { get; init; }

    /// <summary>The number of data elements (k) in the erasure code. Ignored for Raft.</summary>
    public int DataElements { get; init; } = 3;

    /// <summary>
    /// If true, ECC puts always use k data elements and wait for f + k nodes, instead of using fewer data elements when
    /// nodes are unavailable. This provides a baseline for evaluating the adaptive encoding.
    /// </summary>
    public bool FixedWidth { get; init; }

    /// <summary>
    /// The minimum delay before an ECC operation sends hedged requests or re-encodes with fewer data elements. If zero,
    /// the delay depends only on observed response times.
    /// </summary>
    public TimeSpan MinHedge { get; init; }

    /// <summary>The name of the isolation level required for transactions, or null if the workload has none.</summary>
    public string? Isolation { get; init; }

    /// <summary>The size of the largest value that the workload writes, or null if unknown.</summary>
    public long? MaxValueBytes { get; init; }

    /// <summary>The measured round trip to an external store, or zero if it is unknown.</summary>
    public TimeSpan RoundTrip { get; init; }

    /// <summary>
    /// The round trip to each built-in node, ordered by node id, or empty if all nodes are close by. The client fits
    /// its timeouts to these, and prefers near nodes.
    /// </summary>
    public IReadOnlyList<TimeSpan> NodeRoundTrips { get; init; } = [];

    /// <summary>The size of an external store's connection pool, or null for the client's default.</summary>
    public int? MaxConnections { get; init; }

    /// <summary>True if an external store's client only writes, over one connection that it never replaces.</summary>
    public bool IsSingleUse { get; init; }

    /// <summary>The maximum number of outstanding operations.</summary>
    public int MaxInFlight { get; init; } = 4096;

    /// <summary>
    /// The random seed for the client id and for tie-breaking. It must be unique to each client instance.
    /// </summary>
    public required ulong Seed { get; init; }

    /// <summary>The name of a deliberate bug to enable in the client, or null for none. For tests only.</summary>
    public string? TestPlant { get; init; }
}
