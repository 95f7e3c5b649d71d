using Testbed.Workloads;

namespace Testbed.Harness.Load;

internal sealed record LoadOptions
{
    public const int DefaultMaxInFlight = 4096;

    public LoadShape Shape { get; init; } = LoadShape.Max;

    /// <summary>This generator's zero-based index, which selects its partition of the operation stream.</summary>
    public int Part { get; init; }

    /// <summary>
    /// The number of generators that share the operation stream. <c>Shape</c> is the total across all of them.
    /// </summary>
    public int Parts { get; init; } = 1;

    /// <summary>The number of operations after which a run ends. If null, only the duration limits the run.</summary>
    public long? OperationCount { get; init; }

    public ArrivalKind Arrival { get; init; } = ArrivalKind.Poisson;

    /// <summary>The number of closed-loop clients, each with one outstanding operation.</summary>
    public int Clients { get; init; } = 64;

    /// <summary>The number of independent store clients, which receive operations round-robin.</summary>
    public int Connections { get; init; } = 1;

    /// <summary>
    /// The number of nodes that client sessions are pinned to, or 0 to disable pinning. An open loop uses
    /// <see cref="Clients"/> sessions, and adds more if all of them are busy.
    /// </summary>
    public int PinnedNodes { get; init; }

    /// <summary>False if the history must name no nodes, because a client knows only its addresses' numbers.</summary>
    public bool RecordsNodes { get; init; } = true;

    /// <summary>True if replicas may serve the workload's reads. This never applies to the final read.</summary>
    public bool ReadsReplicas { get; init; }

    /// <summary>The connections that each client opens before the measurement, if it has a pool.</summary>
    public int OpenConnections { get; init; } = 1;

    /// <summary>The connections of each client that writes must leave to the reads.</summary>
    public int ConnectionsForReads { get; init; } = 1;

    /// <summary>The maximum number of outstanding operations in the open loop. Excess operations are shed.</summary>
    public int MaxInFlight { get; init; } = DefaultMaxInFlight;

    /// <summary>The number of outstanding operations, of all generators, for which the store has space.</summary>
    public int StoreInFlight { get; init; } = int.MaxValue;

    /// <summary>The number of concurrent operations in the load phase and the final read.</summary>
    public int LoadConcurrency { get; init; } = 64;

    /// <summary>The client's timeout for one operation.</summary>
    public long TimeoutMicros { get; init; } = 1_000_000;

    /// <summary>How often a workload's operation is sent again if it fails or its outcome is unknown.</summary>
    public int Retries { get; init; }

    /// <summary>The delay before each of those retries.</summary>
    public long BackoffNanos { get; init; }

    public required ulong Seed { get; init; }

    /// <summary>
    /// The writer id embedded in each value, starting at 1. It must be unique among the generators of a history.
    /// </summary>
    public uint Writer { get; init; } = 1;

    /// <summary>The number of attempts per record in the load phase. Each attempt writes a different value.</summary>
    public int InsertAttempts { get; init; } = 20;

    /// <summary>Stops loading if no insert succeeds for this long. If null, only the attempt limit applies.</summary>
    public long? InsertPatienceNanos { get; init; }

    /// <summary>An upper limit on <see cref="LoadConcurrency"/> that applies only to the initial inserts.</summary>
    public int MaxInsertsAtOnce { get; init; } = int.MaxValue;

    public int FinalReadAttempts { get; init; } = 30;

    /// <summary>The delay before a failed initial insert or final read is retried.</summary>
    public long RetryPauseMicros { get; init; } = 50_000;

    /// <summary>The maximum total size of the value buffers. Concurrency is reduced to stay within it.</summary>
    public long MaxBufferBytes { get; init; } = 1L << 30;
}
