namespace Testbed.Simulator;

/// <summary>
/// A cluster and its faults, as a seed once drew them. Given to a simulation, it leaves only delays and
/// operations to the seed.
/// </summary>
internal sealed record SimScenario(ClusterShape Shape, IReadOnlyList<SimFault> Faults);
