using System.Collections.Concurrent;
using Docker.DotNet.Models;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Clusters.Docker.Images;
using Testbed.Harness.Clusters.Packets;
using Testbed.Harness.Clusters.Processes;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Docker;

/// <summary>
/// The packets that a container sends. Nodes have neither the right nor the program to change what becomes of
/// them: each command runs in a container of its own that shares the node's network, and is gone afterwards.
/// </summary>
internal sealed class ContainerQueue : IPacketQueue
{
    private const string Handle = "1:";

    private readonly Engine _engine;
    private readonly string _image;
    private readonly Dictionary<string, string> _labels;
    private readonly IReadOnlyList<ContainerNode> _nodes;
    private readonly ConcurrentDictionary<int, bool> _begun = new();

    private ContainerQueue(
        Engine engine, string image, Dictionary<string, string> labels, IReadOnlyList<ContainerNode> nodes)
    {
        _engine = engine;
        _image = image;
        _labels = new Dictionary<string, string>(labels) { [ContainerLabels.Node] = "packets" };
        _nodes = nodes;
    }

    /// <summary>Has an image made of this machine's <c>tc</c>; throws <see cref="ClusterStartException"/>.</summary>
    public static async Task<ContainerQueue> CreateAsync(
        Engine engine, Dictionary<string, string> labels, IReadOnlyList<ContainerNode> nodes,
        CancellationToken cancel)
    {
        var program = TrafficControl.Program ?? throw new ClusterStartException(TrafficControl.NotThere);
        var image = await NodeImage.EnsureAsync(engine, program, null, cancel, "testbed-tc").ConfigureAwait(false);
        return new ContainerQueue(engine, image.Name, labels, nodes);
    }

    /// <inheritdoc/>
    public async Task BeginAsync(int node, string netem, CancellationToken cancel)
    {
        await RunAsync(node, $"qdisc replace dev eth0 root handle {Handle} netem {netem}").ConfigureAwait(false);
        _begun[node] = true;
    }

    /// <inheritdoc/>
    public async Task<PacketCounts> CountAsync(int node, CancellationToken cancel) => IsGone(node)
        ? default : PacketCounts.Of(await RunAsync(node, "-s qdisc show dev eth0").ConfigureAwait(false), Handle);

    /// <inheritdoc/>
    public async Task EndAsync(int node, CancellationToken cancel)
    {
        if (_begun.ContainsKey(node) && !IsGone(node))
        {
            await RunAsync(node, "qdisc del dev eth0 root").ConfigureAwait(false);
        }

        _begun.TryRemove(node, out _);
    }

    /// <summary>The network of a container, with all that was changed in it, ends with the node.</summary>
    private bool IsGone(int node) => _nodes[node].State is NodeState.Down or NodeState.Starting;

    private async Task<string> RunAsync(int node, string command)
    {
        try
        {
            var made = await Engine.CallAsync(c => _engine.Client.Containers.CreateContainerAsync(
                new CreateContainerParameters
                {
                    Image = _image,
                    Cmd = [.. command.Split(' ')],
                    User = "0:0",
                    Labels = _labels,
                    Healthcheck = new HealthcheckConfig { Test = ["NONE"] },
                    HostConfig = new HostConfig
                    {
                        NetworkMode = "container:" + _nodes[node].Container,
                        CapDrop = ["ALL"],
                        CapAdd = ["NET_ADMIN"],
                        SecurityOpt = ["no-new-privileges"],
                    },
                },
                c)).ConfigureAwait(false);
            try
            {
                return await FinishAsync(made.ID).ConfigureAwait(false);
            }
            finally
            {
                await Removal.ContainerAsync(_engine, made.ID).ConfigureAwait(false);
            }
        }
        catch (EngineException e)
        {
            throw new NodeControlException(e.Message);
        }
    }

    /// <summary>Starts a container and returns what it printed until its end.</summary>
    private async Task<string> FinishAsync(string container)
    {
        var containers = _engine.Client.Containers;
        await Engine.CallAsync(
            c => containers.StartContainerAsync(container, new ContainerStartParameters(), c))
            .ConfigureAwait(false);
        var ended = await Engine.CallAsync(c => containers.WaitContainerAsync(container, c))
            .ConfigureAwait(false);
        var (output, errors) = await Engine.CallAsync(async c =>
        {
            using var stream = await containers.GetContainerLogsAsync(
                container, new ContainerLogsParameters { ShowStdout = true, ShowStderr = true }, c)
                .ConfigureAwait(false);
            return await stream.ReadOutputToEndAsync(c).ConfigureAwait(false);
        }).ConfigureAwait(false);
        return ended.StatusCode == 0 ? output : throw TrafficControl.Refusal(errors);
    }
}
