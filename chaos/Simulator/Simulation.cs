using Testbed.Faults;

namespace Testbed.Simulator;

/// <summary>Runs simulations and minimizes failing ones.</summary>
public static class Simulation
{
    /// <summary>
    /// Runs one simulation to completion. The same options always give a bit-identical result. Throws
    /// <see cref="ArgumentException"/> if the options are invalid. When running many simulations, pass the same
    /// <c>memory</c> to reuse allocations.
    /// </summary>
    public static SimulationResult Run(SimulationOptions options, SimulationMemory? memory = null)
    {
        if (options.Clients is < 0 or > 4)
        {
            throw new ArgumentException("the number of client processes must be from 0 to 4");
        }

        if (options.Plant is { } plant && !PlantNames(options.Strategy).Contains(plant))
        {
            throw new ArgumentException($"unknown planted bug '{plant}' for {options.Strategy}");
        }

        return new SimCluster(options, memory ?? new SimulationMemory()).Run();
    }

    /// <summary>
    /// Minimizes a failing simulation by removing faults, then clients, then operations. Any violation counts as
    /// reproducing the failure. Runs at most <c>maxRuns</c> simulations.
    /// </summary>
    public static SimulationResult Shrink(SimulationResult failing, int maxRuns) =>
        new Shrinker(failing, maxRuns).Shrink();

    /// <summary>Returns true if the plan fits within the maximum duration of a simulation.</summary>
    public static bool Fits(FaultPlan plan) =>
        PhasesInLine.EndMicros(PhasesInLine.Of(plan)) <= SimulationLimits.LongestPlanMicros;

    /// <summary>
    /// Returns the names of the deliberate bugs that can be enabled in a strategy to test the simulator.
    /// </summary>
    public static IReadOnlyList<string> PlantNames(SimulatedStrategy strategy) =>
        SimStrategy.Of(strategy).PlantNames;
}
