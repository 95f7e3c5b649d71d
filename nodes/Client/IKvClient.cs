namespace Testbed.Client;

/// <summary>
/// A client of a key-value cluster, whichever strategy it uses. Thread-safe. At most
/// <see cref="KvClientOptions.MaxInFlight"/> operations are outstanding; one more ends at once as failed,
/// "client full".
/// </summary>
public interface IKvClient : IAsyncDisposable
{
    /// <summary>
    /// Why the client is of no use any more, such as a bug in it; null while it works. Operations still end.
    /// </summary>
    string? Fault => null;

    /// <summary>Begins an operation; never blocks.</summary>
    void Submit(KvOperation operation);

    /// <summary>The client's counters (rounds, retries, hedges, bytes sent), by stable name.</summary>
    IReadOnlyDictionary<string, long> Counters();
}

public sealed record KvClientOptions
{
    /// <summary>
    /// Values of up to this many bytes an ECC client keeps whole on every node, unless puts have a fixed
    /// width.
    /// </summary>
    public const int WholeValueBytes = 64;

    /// <summary><c>raft</c> or <c>ecc</c>.</summary>
    public required string Strategy { get; init; }

    /// <summary>host:port of every node, in node order.</summary>
    public required IReadOnlyList<string> Nodes { get; init; }

    /// <summary>The node that is asked first, whatever becomes of it; null: the client chooses.</summary>
    public int? PinnedNode { get; init; }

    /// <summary>
    /// The first so many nodes founded the cluster, the others were added to it; 0: all. Nodes that are added
    /// after the client has connected are not found by it.
    /// </summary>
    public int Founders { get; init; }

    /// <summary>
    /// Kernel of the codec by its name, see <see cref="Testbed.Erasure.Kernel"/>; null or empty: the best.
    /// </summary>
    public string? CodecKernel { get; init; }

    /// <summary>
    /// Directory with the certificate of the cluster, see <see cref="ClusterCertificate"/>; null: it speaks
    /// without TLS.
    /// </summary>
    public string? Certificates { get; init; }

    /// <summary>True: streams are gRPC calls. False: only those to nodes that speak nothing else.</summary>
    public bool UsesGrpc { get; init; }

    /// <summary>Data elements k of the ECC strategy; ignored for Raft.</summary>
    public int DataElements { get; init; } = 3;

    /// <summary>
    /// ECC only: puts always code at width k, wait for f + k nodes and never step down; a baseline.
    /// </summary>
    public bool FixedWidth { get; init; }

    /// <summary>
    /// ECC only: least time before an operation asks further nodes or codes narrower; zero: as response times
    /// say.
    /// </summary>
    public TimeSpan MinHedge { get; init; }

    /// <summary>The isolation level that transactions are held to, by its word; null: there will be none.</summary>
    public string? Isolation { get; init; }

    /// <summary>The longest value that the workload writes; null: not known.</summary>
    public long? MaxValueBytes { get; init; }

    /// <summary>Maximum operations outstanding.</summary>
    public int MaxInFlight { get; init; } = 4096;

    /// <summary>
    /// Seed of the client's identity and tie-breaks; every client process and instance needs its own.
    /// </summary>
    public required ulong Seed { get; init; }

    /// <summary>Test only: name of a bug planted in the client's core; null: none.</summary>
    public string? TestPlant { get; init; }
}
