using Testbed.Workloads;

namespace Testbed.Harness.Options.Parts;

/// <summary>The options that say how much load is offered, by how many clients, and for how long.</summary>
internal sealed class LoadSettings(RunSpec spec)
{
    /// <summary>An internal option that is derived from the workload. Users cannot set it directly.</summary>
    public static readonly Flag<long> OperationCountFlag =
        new("operationcount", Forms.Count(1, long.MaxValue), "The number of operations after which the measurement phase ends.");

    /// <summary>An internal option for a load that a comparison chose, and that may be too much for a store.</summary>
    public static readonly Flag<bool> MayOverloadFlag =
        new("may-overload", Forms.Switch, "Operations that are shed are a result, and do not make the run VOID.");

    public LoadShape Shape => AskedShape.Within(WarmupNanos, DurationNanos);

    /// <summary>The value of <c>--rate</c>, before its stages are fitted to the warm-up and the duration.</summary>
    public LoadShape AskedShape => spec.Get(Flags.Rate);

    /// <summary>The share of the peak that <c>--rate</c> asks for, or null once the rate is known.</summary>
    public PeakShare? Share => AskedShape as PeakShare;

    public bool MayOverload => spec.Get(MayOverloadFlag);

    public bool IsRateChosen => spec.IsExplicit(Flags.Rate);

    public int Retries => spec.Get(Flags.Retries);

    public long BackoffNanos => spec.Get(Flags.Backoff);

    public string Arrival => spec.Get(Flags.Arrival);

    public int Clients => spec.Get(Flags.Clients);

    public bool AreClientsChosen => spec.IsExplicit(Flags.Clients);

    public int Connections => spec.Get(Flags.Connections);

    public bool PinsClients => spec.Get(Flags.PinClients);

    /// <summary>The number of generator processes, or 0 if the harness generates the load itself.</summary>
    public int Generators => spec.Get(Flags.Generators);

    /// <summary>The number of independent store clients that send the load to each node.</summary>
    public int PoolsPerNode => Math.Max(1, Generators) * (PinsClients ? 1 : Connections);

    /// <summary>The number of further store clients, which only load and read back the records.</summary>
    public int IdlePools => PinsClients || Generators > 0 ? Connections : 0;

    public long DurationNanos => spec.Get(Flags.Duration);

    public bool IsDurationChosen => spec.IsExplicit(Flags.Duration);

    public bool UntilInterrupted => spec.Get(Flags.UntilInterrupted);

    /// <summary>
    /// The time to plan for, including the warm-up. A run that waits for Ctrl-C usually ends long before its limit.
    /// </summary>
    public long ExpectedNanos =>
        WarmupNanos + (UntilInterrupted ? Math.Min(DurationNanos, Flags.Duration.Default) : DurationNanos);

    /// <summary>The number of operations after which the measurement ends, or null for no limit.</summary>
    public long? OperationCount => spec.Find(OperationCountFlag);

    public long Precondition => spec.Get(Flags.Precondition);

    public long WarmupNanos => spec.Get(Flags.Warmup);

    public bool IsWarmupChosen => spec.IsExplicit(Flags.Warmup);

    public long TimeoutNanos => spec.Get(Flags.Timeout);

    public bool IsTimeoutChosen => spec.IsExplicit(Flags.Timeout);

    public long MaxLagNanos => spec.Get(Flags.MaxLag);

    public bool IsMaxLagChosen => spec.IsExplicit(Flags.MaxLag);

    public bool FailFast => spec.Get(Flags.FailFast);

    public LoadSettings WithDuration(long nanos) => new(spec.Derive(Flags.Duration, nanos));
}
