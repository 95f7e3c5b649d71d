using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Docker;
using Testbed.Harness.Clusters.Kubernetes;

namespace Testbed.Harness.Cli;

/// <summary>Plugs Docker and Kubernetes into the engine, which knows neither.</summary>
internal static class Platforms
{
    /// <summary>That of a value of <c>--cluster</c>; null where the engine needs none.</summary>
    public static IPlatform? Of(ClusterKind kind) => kind switch
    {
        ClusterKind.Docker => new DockerPlatform(),
        ClusterKind.Kubernetes => new KubernetesPlatform(),
        _ => null,
    };
}
