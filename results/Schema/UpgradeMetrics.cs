namespace Testbed.Results;

/// <summary>
/// The result of a rolling upgrade, which restarts the nodes one by one with another build, under load.
/// </summary>
/// <param name="From">The source version of the old build, as reported by the nodes.</param>
/// <param name="To">The source version of the new build. Empty if not all nodes were upgraded.</param>
/// <param name="Upgraded">The number of nodes that caught up while running the new build.</param>
/// <param name="TookNs">The time from stopping the first node until the last one caught up. Null if some node never
/// did.</param>
/// <param name="SlowestNs">The longest time that a node took to catch up after it began serving. Null if no node caught
/// up.</param>
public sealed record UpgradeMetrics(
    string From, string To, int Nodes, int Upgraded, long? TookNs, long? SlowestNs);
