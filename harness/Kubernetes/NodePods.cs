using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Kubernetes.Pods;

namespace Testbed.Harness.Kubernetes;

/// <summary>Builds the <c>PodPlan</c> for each node from the cluster options.</summary>
internal static class NodePods
{
    public static string ImageOf(ClusterOptions options) =>
        options.NodeImage ?? options.System.Launcher.Image ?? options.Kube.Image;

    /// <summary>Returns true if nodes need a persistent volume. With durability <c>memory</c> they do not.</summary>
    public static bool KeepsData(ClusterOptions options) => !options.IsVolatile;

    public static IReadOnlyList<int> PortsOf(ClusterOptions options, Launch launch) =>
    [
        ContainerLayout.ClientPort, .. ContainerLayout.FurtherPorts(options.System).Values,
        .. launch.LinkProxy ? [PodLinks.DoorPort, PodLinks.ControlPort] : Array.Empty<int>(),
    ];

    public static PodPlan Of(ClusterOptions options, string cluster, NodeLaunch node, LinkPlan? links)
    {
        var command = ContainerCommand.Of(options, node);
        return new PodPlan
        {
            Cluster = cluster,
            Name = node.Name,
            Labels = KubeLabels.Of(cluster, options.Owner),
            Image = ImageOf(options),

            // A user-supplied image for the built-in nodes has its own entry point.
            Command = command.Program is { } program ? [program]
                : options.NodeImage is null ? PodSpecs.CommandOf("node/testbed-node") : [],
            Arguments = command.Arguments,
            Environment = command.Environment,
            SidecarImage = options.Kube.Image,
            LinkArguments = links is null
                ? [] : PodLinks.Arguments(links, ContainerLayout.CertificatesOf(options)),
            HasCertificates = options.Certificates is not null,
            NodeSelector = options.Kube.NodeSelector,
            Cpus = options.NodeCpus,
            MemoryBytes = options.NodeMemoryBytes,
            KeepsData = KeepsData(options),
        };
    }
}
