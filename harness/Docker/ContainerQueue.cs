using System.Collections.Concurrent;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Packets;
using Testbed.Harness.Docker.Images;
using Testbed.Injectors;

namespace Testbed.Harness.Docker;

/// <summary>
/// Applies netem to a container's outgoing packets. Node containers have neither <c>tc</c> nor NET_ADMIN, so each
/// command runs in a temporary container that shares the node's network namespace.
/// </summary>
/// <param name="running">Returns a node's container id, or null if the container has exited and its network namespace
/// is gone.</param>
internal sealed class ContainerQueue(ClusterContainers containers, string image, Func<int, string?> running)
    : IPacketQueue
{
    private const string Handle = "1:";

    private readonly ConcurrentDictionary<int, bool> _begun = new();

    /// <summary>Creates the queue, building an image from this machine's <c>tc</c> if necessary.</summary>
    public static async Task<ContainerQueue> CreateAsync(
        ClusterContainers containers, Func<int, string?> running, CancellationToken cancel)
    {
        var program = TrafficControl.Program ?? throw new ClusterStartException(TrafficControl.NotThere);
        var image = await NodeImage.EnsureAsync(containers.Engine, ProgramFiles.Of(program), "testbed-tc", cancel);
        return new ContainerQueue(containers, image.Name, running);
    }

    public async Task BeginAsync(int node, string netem, CancellationToken cancel)
    {
        _ = await RunAsync(node, $"qdisc replace dev eth0 root handle {Handle} netem {netem}")
            ?? throw new NodeControlException("the node is not running");
        _begun[node] = true;
    }

    public async Task<PacketCounts> CountAsync(int node, CancellationToken cancel) =>
        await RunAsync(node, "-s qdisc show dev eth0") is { } shown
            ? PacketCounts.Of(shown, Handle) : default;

    public async Task EndAsync(int node, CancellationToken cancel)
    {
        if (_begun.ContainsKey(node))
        {
            _ = await RunAsync(node, "qdisc del dev eth0 root");
        }

        _begun.TryRemove(node, out _);
    }

    /// <summary>Runs a <c>tc</c> command and returns its output. Returns null if the node is not running.</summary>
    private async Task<string?> RunAsync(int node, string command)
    {
        if (running(node) is not { } container)
        {
            return null;
        }

        var plan = containers.Plan("packets", image, command.Split(' '));
        plan.User = "0:0";
        (plan.HostConfig!.NetworkMode, plan.HostConfig.CapAdd) = ("container:" + container, ["NET_ADMIN"]);
        var tc = await containers.RunAsync(plan, TimeSpan.FromSeconds(30));
        return tc.ExitCode == 0 ? tc.Output : throw TrafficControl.Refusal(tc.Errors);
    }
}
