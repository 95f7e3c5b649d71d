using Testbed.Harness.Clusters;
using Testbed.Harness.Docker.Images;

namespace Testbed.Harness.Docker;

/// <summary>Runs nodes in containers of a Docker engine.</summary>
internal sealed class DockerPlatform : IPlatform
{
    bool IPlatform.PublishesBeyondLoopback => Engine.IsRemote;

    INodeHost IPlatform.CreateHost(ClusterOptions options) => new DockerHost(options);

    async Task<string?> IPlatform.PullAsync(string image, Action<string> progress, CancellationToken cancel)
    {
        using var engine = await Engine.ConnectAsync(cancel);
        var name = await new ImagePull(image, progress).EnsureAsync(engine, cancel);
        return (await Engine.CallAsync(c => engine.Client.Images.InspectImageAsync(name, c))).ID;
    }
}
