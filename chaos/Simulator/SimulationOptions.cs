using Testbed.Faults;

namespace Testbed.Simulator;

public enum SimulatedStrategy : byte
{
    Raft = 0,

    /// <summary>The erasure-coded cluster.</summary>
    Ecc = 1,
}

/// <summary>The options of a simulation. The seed determines everything that is not specified here.</summary>
public sealed record SimulationOptions
{
    public required SimulatedStrategy Strategy { get; init; }

    /// <summary>The seed that determines the cluster, workload, faults and all delays.</summary>
    public required ulong Seed { get; init; }

    /// <summary>The numbers of the faults to keep. If null, all are kept.</summary>
    public IReadOnlyList<int>? KeepFaults { get; init; }

    /// <summary>The number of client processes. If null, it is derived from the seed.</summary>
    public int? Clients { get; init; }

    /// <summary>
    /// The maximum number of operations per logical client during the fault phase. Null means unlimited.
    /// </summary>
    public int? Operations { get; init; }

    /// <summary>
    /// A fault plan to use instead of random faults. Its times are relative to the start of the simulation, and it must
    /// end within <see cref="SimulationLimits.LongestPlanMicros"/>.
    /// </summary>
    public FaultPlan? Plan { get; init; }

    /// <summary>
    /// The size limit of each store during the fault phase, for testing full stores. Null means the default.
    /// </summary>
    public long? StoreBytes { get; init; }

    /// <summary>Receives one line per event. Null disables tracing.</summary>
    public Action<string>? Trace { get; init; }

    /// <summary>
    /// The name of a bug to plant in the strategy, or null. For tests only; see docs/design/simulation.md.
    /// </summary>
    public string? Plant { get; init; }

    /// <summary>A fixed cluster and faults to use instead of those generated from the seed.</summary>
    internal SimScenario? Scenario { get; init; }
}

public static class SimulationLimits
{
    /// <summary>
    /// The maximum duration of a fault plan: ten minutes, plus a margin for faults that start at the end and have no
    /// heal time.
    /// </summary>
    public const long LongestPlanMicros = 610_000_000;

    /// <summary>The number of events after which a runaway simulation is aborted.</summary>
    public const long Events = 20_000_000;
}
