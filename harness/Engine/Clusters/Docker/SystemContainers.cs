using Docker.DotNet.Models;
using Testbed.Harness.Clusters.Docker.Images;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Systems;

namespace Testbed.Harness.Clusters.Docker;

/// <summary>Containers as the system wants them whose nodes they hold, ours or one of others.</summary>
internal static class SystemContainers
{
    /// <summary>Further ports follow the one for clients; every container has all ports for itself.</summary>
    private const int FirstFurtherPort = 7001;

    /// <summary>How images are called that are made from the program of a system.</summary>
    public static string RepositoryOf(SystemDescription system) =>
        system.IsOwn ? NodeImage.Repository : "testbed-" + system.Name;

    /// <summary>Where nodes listen, by the addresses for clients.</summary>
    public static IReadOnlyList<NodePlace> Places(SystemDescription system, IEnumerable<string> addresses)
    {
        var ports = (system.Needs?.MorePorts ?? []).Index()
            .ToDictionary(port => port.Item, port => FirstFurtherPort + port.Index);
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

    /// <summary>Gives a node's container its program and variables.</summary>
    /// <param name="container">What the container shall be.</param>
    /// <param name="options">The cluster.</param>
    /// <param name="node">The node.</param>
    /// <param name="addresses">host:port of all nodes as this one dials them.</param>
    /// <param name="certificates">Folder there with the cluster's certificate; null: no TLS.</param>
    public static void Fit(
        CreateContainerParameters container, ClusterOptions options, int node,
        IReadOnlyList<string> addresses, string? certificates)
    {
        const string data = "/" + ImageArchive.DataFolder;
        var system = options.System;
        if (system.Needs is not { } needs)
        {
            container.Env = CodecKernel.Forced is { } kernel ? [$"{CodecKernel.Variable}={kernel}"] : [];
            container.Cmd =
            [
                .. NodeProgram.Arguments(
                    options with { TieToParent = false, Certificates = certificates }, node, addresses, data,
                    "off"),
                "--listen", "*",
            ];
            return;
        }

        var start = new NodeStart
        {
            Node = node, Addresses = addresses, Places = Places(system, addresses),
            Layout = new ClusterLayout(options.Nodes, options.DataElements, options.Settings),
            Durability = options.Durability, DataFolder = data, Seed = options.Seed,
            Metrics = "off",
        };
        container.Cmd = [.. system.Arguments(start)];
        container.Env = [.. needs.Environment(start).Where(v => v.Value is not null).Select(v => $"{v.Key}={v.Value}")];
        if ((options.NodeImage ?? system.Image) is not null)
        {
            // Whatever the image would start by itself: its arguments are those of this program.
            container.Entrypoint = [Path.GetFileName(system.Program)!];
        }
    }
}
