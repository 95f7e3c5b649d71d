using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Clusters.Kubernetes.Pods;
using Testbed.Harness.Clusters.Links;

namespace Testbed.Harness.Clusters.Kubernetes;

/// <summary>What the Pods of a cluster are made of, by its options.</summary>
internal static class NodePods
{
    /// <summary>The port of a node for everybody.</summary>
    public const int GrpcPort = 7000;

    /// <summary>The image of the nodes.</summary>
    public static string ImageOf(ClusterOptions options) =>
        options.NodeImage ?? options.System.Image ?? options.Kube.Image;

    /// <summary>At the lowest level nothing is kept, and no volume is needed for it.</summary>
    public static bool KeepsData(ClusterOptions options) => options.Durability != "memory";

    /// <summary>The ports of a Pod that others reach.</summary>
    public static IReadOnlyList<int> PortsOf(ClusterOptions options) =>
    [
        GrpcPort, .. ContainerCommand.Places(options.System, [":"])[0].Ports.Values,
        .. options.LinkProxy ? [PodLinks.DoorPort, PodLinks.ControlPort] : Array.Empty<int>(),
    ];

    /// <summary>The Pod of a node.</summary>
    /// <param name="options">The cluster.</param>
    /// <param name="cluster">Its id.</param>
    /// <param name="node">The node.</param>
    /// <param name="direct">host:port of all nodes.</param>
    /// <param name="joins">A former Pod had data that are gone: the node must not believe it founds a cluster.</param>
    public static PodPlan Of(
        ClusterOptions options, string cluster, int node, IReadOnlyList<string> direct, bool joins)
    {
        var links = options.LinkProxy ? PodLinks.PlanOf(node, GrpcPort, direct) : null;
        var certificates = options.Certificates is null ? null : PodSpecs.CertificateFolder;
        var command = ContainerCommand.Of(options, node, links?.NodeView(node) ?? direct);
        return new PodPlan
        {
            Cluster = cluster,
            Name = LinkPlan.NodeName(node),
            Labels = KubeLabels.Of(cluster, options.Owner),
            Image = ImageOf(options),

            // An image that somebody named for our nodes starts their program itself.
            Command = options.System.IsOwn && options.NodeImage is null
                ? PodSpecs.CommandOf("node/testbed-node")
                : command.Program is { } program ? [program] : [],
            Arguments =
                [.. command.Arguments, .. joins && options.System.IsOwn ? ["--join"] : Array.Empty<string>()],
            Environment = command.Environment,
            BesideImage = options.Kube.Image,
            LinkArguments = links is null ? [] : PodLinks.Arguments(links, certificates),
            HasCertificates = certificates is not null,
            Cpus = options.NodeCpus,
            MemoryBytes = options.NodeMemoryBytes,
            KeepsData = KeepsData(options),
        };
    }
}
