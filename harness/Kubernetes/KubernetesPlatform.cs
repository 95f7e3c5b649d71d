using Testbed.Harness.Clusters;

namespace Testbed.Harness.Kubernetes;

/// <summary>Runs nodes in Kubernetes Pods.</summary>
internal sealed class KubernetesPlatform : IPlatform
{
    INodeHost IPlatform.CreateHost(ClusterOptions options) => new KubernetesHost(options);
}
