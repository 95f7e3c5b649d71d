namespace Testbed.Client;

/// <summary>
/// A thread-safe client for a key-value cluster of any strategy. At most <see cref="KvClientOptions.MaxInFlight"/>
/// operations may be outstanding. Further operations fail immediately with "client full".
/// </summary>
public interface IKvClient : IAsyncDisposable
{
    /// <summary>
    /// The error that made the client unusable, such as an internal bug, or null while it works. Operations still
    /// complete after such an error.
    /// </summary>
    string? Fault => null;

    /// <summary>Begins an operation; never blocks.</summary>
    void Submit(KvOperation operation);

    /// <summary>The client's counters (rounds, retries, hedges, bytes sent), by stable name.</summary>
    IReadOnlyDictionary<string, long> Counters();

    /// <summary>
    /// Warms up generic code that only a fault would run, without contacting the store. Returns the types that handle
    /// failures, so that the caller can compile them in advance.
    /// </summary>
    IEnumerable<Type> PrepareForFaults() => [GetType()];
}

public sealed record KvClientOptions
{
    /// <summary>
    /// An ECC client replicates values up to this size in full on every node, unless the width is fixed.
    /// </summary>
    public const int WholeValueBytes = 64;

    /// <summary><c>raft</c> or <c>ecc</c>.</summary>
    public required string Strategy { get; init; }

    /// <summary>host:port of every node, in node order.</summary>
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

    /// <summary>Data elements k of the ECC strategy; ignored for Raft.</summary>
    public int DataElements { get; init; } = 3;

    /// <summary>
    /// ECC only. If true, puts always encode at width k and wait for f + k nodes. This is a baseline for comparison
    /// with adaptive width.
    /// </summary>
    public bool FixedWidth { get; init; }

    /// <summary>
    /// ECC only. The minimum delay before an operation hedges to more nodes or reduces its width. If zero, the delay
    /// depends only on observed response times.
    /// </summary>
    public TimeSpan MinHedge { get; init; }

    /// <summary>The name of the isolation level required for transactions, or null if the workload has none.</summary>
    public string? Isolation { get; init; }

    /// <summary>The size of the largest value that the workload writes, or null if unknown.</summary>
    public long? MaxValueBytes { get; init; }

    /// <summary>Maximum operations outstanding.</summary>
    public int MaxInFlight { get; init; } = 4096;

    /// <summary>
    /// Seed of the client's identity and tie-breaks; every client process and instance needs its own.
    /// </summary>
    public required ulong Seed { get; init; }

    /// <summary>The name of a bug to plant in the client core, or null for none. Used only by tests.</summary>
    public string? TestPlant { get; init; }
}
