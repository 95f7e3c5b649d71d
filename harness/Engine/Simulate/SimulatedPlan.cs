using Testbed.Faults;
using Testbed.Simulator;

namespace Testbed.Harness.Simulate;

/// <summary>Faults for simulated clusters instead of those that their seeds draw.</summary>
/// <param name="Words">The options that say them, each with a space before it.</param>
/// <param name="Of">The plan of a cluster and its seed; null: the seed draws.</param>
internal sealed record SimulatedPlan(string Words, Func<SimulatedStrategy, ulong, FaultPlan?> Of)
{
    /// <summary>The seeds draw.</summary>
    public static SimulatedPlan None { get; } = new("", (_, _) => null);
}
