namespace Testbed.Harness.Stores;

/// <summary>A cluster's size, erasure code parameter and system-specific options.</summary>
/// <param name="DataElements">The number of data elements, k, of the erasure code. Replicated systems ignore
/// it.</param>
/// <param name="Settings">The values given for system-specific options.</param>
internal sealed record ClusterLayout(int Nodes, int DataElements, SystemSettings Settings);
