namespace Testbed.Simulator;

/// <summary>Thrown when an invariant is violated. It ends the simulation.</summary>
internal sealed class SimulationViolation(string message) : Exception(message);
