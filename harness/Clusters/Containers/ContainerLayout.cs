using Testbed.Harness.Stores;

namespace Testbed.Harness.Clusters.Containers;

/// <summary>The paths, ports and ids shared by Testbed's images and the hosts that run them.</summary>
internal static class ContainerLayout
{
    public const string HarnessImage = "testbed-harness";

    /// <summary>The unprivileged user and group id that the programs run as.</summary>
    public const int UserId = 65532;

    public const int ClientPort = 7000;
    public const string DataDirectory = "/data";
    public const string CertificateDirectory = "/certificates";

    /// <summary>The .NET installation directory in images that need the runtime.</summary>
    public const string DotnetRoot = "dotnet";

    public const string Dotnet = $"/{DotnetRoot}/dotnet";

    public static string At(string host, int port) => FormattableString.Invariant(
        $"{(host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host)}:{port}");

    /// <summary>Returns the certificate directory inside the container, or null if TLS is disabled.</summary>
    public static string? CertificatesOf(ClusterOptions options) =>
        options.Certificates is null ? null : CertificateDirectory;

    /// <summary>Returns a node's additional ports by name, numbered upwards from the client port.</summary>
    public static Dictionary<string, int> FurtherPorts(SystemDescription system) =>
        system.Launcher.MorePorts.Index().ToDictionary(
            port => port.Item, port => ClientPort + 1 + port.Index);

    /// <summary>Derives each node's listening addresses from its client address.</summary>
    public static IReadOnlyList<NodePlace> Places(SystemDescription system, IEnumerable<string> addresses)
    {
        var ports = FurtherPorts(system);
        return
        [
            .. addresses.Select(address => new NodePlace
            {
                // Listen on all interfaces: a container has its own network, and Kubernetes peers dial a Service.
                Address = address, Listen = "0.0.0.0", Ports = ports,
                Reach = ports.TryGetValue(NodePlace.PeerPort, out var peer)
                    ? FormattableString.Invariant($"{NodePlace.HostOf(address)}:{peer}") : address,
            }),
        ];
    }

    public static NodeSite SiteOf(ClusterOptions options, string address, IReadOnlyList<string> peers) =>
        new(address, peers, DataDirectory)
        {
            Places = Places(options.System, peers), Certificates = CertificatesOf(options),
        };
}
