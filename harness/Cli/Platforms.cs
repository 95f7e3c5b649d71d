using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Docker;
using Testbed.Harness.Kubernetes;

namespace Testbed.Harness.Cli;

/// <summary>Plugs Docker and Kubernetes into the run engine, which depends on neither.</summary>
internal static class Platforms
{
    /// <summary>
    /// Returns the platform for a <c>--cluster</c> value, or null for cluster types that are built into the run engine.
    /// </summary>
    public static IPlatform? Of(ClusterKind kind) => kind switch
    {
        ClusterKind.Docker => new DockerPlatform(),
        ClusterKind.Kubernetes => new KubernetesPlatform(),
        _ => null,
    };
}
