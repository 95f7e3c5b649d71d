namespace Testbed.Harness.Clusters.Kubernetes;

/// <summary>Runs nodes in Pods of a Kubernetes.</summary>
internal sealed class KubernetesPlatform : IPlatform
{
    INodeHost IPlatform.CreateHost(ClusterOptions options) => new KubernetesHost(options);
}
