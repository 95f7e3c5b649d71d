namespace Testbed.Harness.Clusters.Packets;

/// <summary>
/// Applies the kernel's netem qdisc to a node's packets. On failure, methods throw
/// <see cref="Injectors.NodeControlException"/> with the kernel's error message.
/// </summary>
internal interface IPacketQueue
{
    /// <summary>Installs netem for a node.</summary>
    /// <param name="netem">The netem options in <c>tc</c> syntax, such as <c>loss 5%</c>.</param>
    Task BeginAsync(int node, string netem, CancellationToken cancel);

    /// <summary>Returns netem's packet counters for a node.</summary>
    Task<PacketCounts> CountAsync(int node, CancellationToken cancel);

    Task EndAsync(int node, CancellationToken cancel);
}
