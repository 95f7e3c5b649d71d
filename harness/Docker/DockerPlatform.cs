namespace Testbed.Harness.Clusters.Docker;

/// <summary>Runs nodes in containers of a Docker engine.</summary>
internal sealed class DockerPlatform : IPlatform
{
    INodeHost IPlatform.CreateHost(ClusterOptions options) => new DockerHost(options);
}
