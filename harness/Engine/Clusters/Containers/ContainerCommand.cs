using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Systems;

namespace Testbed.Harness.Clusters.Containers;

/// <summary>What a node's container runs.</summary>
/// <param name="Program">Null: what the image starts by itself.</param>
/// <param name="Arguments">Its arguments.</param>
/// <param name="Environment">Its environment variables.</param>
internal sealed record ContainerCommand(
    string? Program, IReadOnlyList<string> Arguments, IReadOnlyDictionary<string, string> Environment)
{
    /// <summary>Where nodes listen, by the addresses for clients.</summary>
    public static IReadOnlyList<NodePlace> Places(SystemDescription system, IEnumerable<string> addresses)
    {
        var ports = (system.Needs?.MorePorts ?? []).Index()
            .ToDictionary(port => port.Item, port => ContainerLayout.ClientPort + 1 + port.Index);
        return
        [
            .. addresses.Select(address => new NodePlace
            {
                // A container has its network for itself, and on Kubernetes others dial a Service.
                Address = address, Listen = "0.0.0.0", Ports = ports,
                Reach = ports.TryGetValue(INodeNeeds.PeerPort, out var peer)
                    ? FormattableString.Invariant($"{NodePlace.HostOf(address)}:{peer}") : address,
            }),
        ];
    }

    /// <summary>That of a node which dials all nodes at <paramref name="addresses"/>.</summary>
    public static ContainerCommand Of(ClusterOptions options, int node, IReadOnlyList<string> addresses)
    {
        var system = options.System;
        if (system.Needs is not { } needs)
        {
            var inside = options with
            {
                TieToParent = false,
                Certificates = options.Certificates is null ? null : ContainerLayout.CertificateDirectory,
            };
            return new ContainerCommand(
                null,
                [
                    .. NodeProgram.Arguments(inside, node, addresses, ContainerLayout.DataDirectory, "off"),
                    "--listen", "*",
                ],
                CodecKernel.Forced is { } kernel ? new() { [CodecKernel.Variable] = kernel }
                    : new Dictionary<string, string>());
        }

        var start = new NodeStart
        {
            Node = node, Addresses = addresses, Places = Places(system, addresses),
            Layout = new ClusterLayout(options.Nodes, options.DataElements, options.Settings),
            Durability = options.Durability, DataFolder = ContainerLayout.DataDirectory, Seed = options.Seed,
            Metrics = "off",
        };

        // Whatever a given image would start by itself: the arguments are those of this program.
        return new ContainerCommand(
            (options.NodeImage ?? system.Image) is null ? null : Path.GetFileName(system.Program),
            [.. system.Arguments(start)],
            needs.Environment(start).Where(v => v.Value is not null).ToDictionary(v => v.Key, v => v.Value!));
    }
}
