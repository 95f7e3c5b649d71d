namespace Testbed.Simulator;

/// <summary>
/// A fixed cluster configuration and fault list, captured from a seed. When a simulation uses one, its own seed
/// determines only delays and operations.
/// </summary>
internal sealed record SimScenario(ClusterShape Shape, IReadOnlyList<SimFault> Faults);
