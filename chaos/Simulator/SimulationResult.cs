namespace Testbed.Simulator;

public sealed record SimulationResult
{
    public required SimulationOptions Options { get; init; }

    /// <summary>A one-line description of the cluster, workload and fault settings.</summary>
    public required string Description { get; init; }

    /// <summary>A description of the violation, or null if the simulation passed.</summary>
    public required string? Violation { get; init; }

    /// <summary>A hash of all events. The same seed gives the same hash on any machine.</summary>
    public required ulong TraceHash { get; init; }

    public required long Events { get; init; }

    /// <summary>The elapsed virtual time.</summary>
    public required long SimulatedMicros { get; init; }

    public required SimulatedOperations Operations { get; init; }

    /// <summary>The faults that were applied, in plan order.</summary>
    public required IReadOnlyList<SimulatedFault> Faults { get; init; }

    /// <summary>The number of client processes during the fault phase.</summary>
    public required int Clients { get; init; }

    /// <summary>Counters of rare events, by name.</summary>
    public required IReadOnlyDictionary<string, long> Coverage { get; init; }
}

/// <summary>Operation counts by outcome.</summary>
/// <param name="Ok">Operations with a definite result.</param>
/// <param name="Unknown">Operations that may have taken effect.</param>
/// <param name="Failed">Operations that certainly had no effect.</param>
/// <param name="MaxPerClient">The most operations that any logical client started during the fault phase.</param>
public readonly record struct SimulatedOperations(long Ok, long Unknown, long Failed, int MaxPerClient);

/// <summary>One fault of a simulation.</summary>
/// <param name="Number">The fault's one-based number in the simulation's fault plan.</param>
/// <param name="Text">The fault's kind, target, start time and duration.</param>
public sealed record SimulatedFault(int Number, string Text);
