using Testbed.Harness.Clusters;
using Testbed.Harness.Docker.Images;

namespace Testbed.Harness.Docker;

/// <summary>Runs nodes in containers of a Docker engine.</summary>
internal sealed class DockerPlatform : IPlatform
{
    INodeHost IPlatform.CreateHost(ClusterOptions options) => new DockerHost(options);

    async Task IPlatform.PullAsync(string image, Action<string> progress, CancellationToken cancel)
    {
        using var engine = await Engine.ConnectAsync(cancel);
        await new ImagePull(image, progress).EnsureAsync(engine, cancel);
    }
}
