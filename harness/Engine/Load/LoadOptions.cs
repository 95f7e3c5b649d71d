using Testbed.Workloads;

namespace Testbed.Harness.Load;

internal sealed record LoadOptions
{
    /// <summary>Offered operations per second of the open loop; null: closed loop.</summary>
    public double? RatePerSecond { get; init; }

    /// <summary>Which part of the stream this generator carries out, from 0.</summary>
    public int Part { get; init; }

    /// <summary>How many generators share the stream; the rate is that of all together.</summary>
    public int Parts { get; init; } = 1;

    /// <summary>Operations after which a run ends; null: its time alone ends it.</summary>
    public long? OperationCount { get; init; }

    public ArrivalKind Arrival { get; init; } = ArrivalKind.Poisson;

    /// <summary>Clients of the closed loop, each with one operation outstanding.</summary>
    public int Clients { get; init; } = 64;

    /// <summary>Independent clients of the store, which take the operations in turn.</summary>
    public int Connections { get; init; } = 1;

    /// <summary>
    /// Above 0: clients are sessions, spread over so many nodes. The open loop has <see cref="Clients"/> of them,
    /// and more while those are all busy.
    /// </summary>
    public int PinnedNodes { get; init; }

    /// <summary>The workload's reads may be answered by replicas; the final read never is.</summary>
    public bool ReadsReplicas { get; init; }

    /// <summary>Maximum operations outstanding in the open loop; what comes on top is shed.</summary>
    public int MaxInFlight { get; init; } = 4096;

    /// <summary>Operations outstanding while records are loaded and in the final read.</summary>
    public int LoadConcurrency { get; init; } = 64;

    /// <summary>Time after which the client gives up an operation.</summary>
    public long TimeoutMicros { get; init; } = 1_000_000;

    public required ulong Seed { get; init; }

    /// <summary>
    /// Writer number in the identity of values; each generator of one history needs its own, from 1.
    /// </summary>
    public uint Writer { get; init; } = 1;

    /// <summary>Attempts per record of the load phase; every one writes a value of its own.</summary>
    public int InsertAttempts { get; init; } = 20;

    /// <summary>Loading ends once no record was loaded for so long; null: only the attempts count.</summary>
    public long? InsertPatienceNanos { get; init; }

    /// <summary>Lowers <see cref="LoadConcurrency"/> while records are loaded.</summary>
    public int MaxInsertsAtOnce { get; init; } = int.MaxValue;

    public int FinalReadAttempts { get; init; } = 30;

    /// <summary>Pause before a failed load insert or final read is tried again.</summary>
    public long RetryPauseMicros { get; init; } = 50_000;

    /// <summary>Maximum bytes in value buffers; the operations in flight are bounded to keep it.</summary>
    public long MaxBufferBytes { get; init; } = 1L << 30;

    /// <summary>The schedule of the open loop; throws when there is none.</summary>
    internal ArrivalSchedule CreateSchedule() => Arrival == ArrivalKind.Constant
        ? ArrivalSchedule.Constant(RatePerSecond!.Value)
        : ArrivalSchedule.Poisson(RatePerSecond!.Value, Seed);
}
