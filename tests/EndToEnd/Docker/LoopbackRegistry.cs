using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Testbed.Tests.EndToEnd.Docker;

/// <summary>Debian's <c>docker-registry</c> on a free loopback port.</summary>
internal sealed class LoopbackRegistry(Process server, string address) : IAsyncDisposable
{
    public string Address => address;

    /// <summary>The variable that makes the harness look for official images here.</summary>
    public (string Name, string Value) Variable => ("TESTBED_REGISTRY", address);

    public static async Task<LoopbackRegistry> StartAsync(string directory)
    {
        var cancel = TestContext.Current.CancellationToken;
        var configuration = Path.Combine(directory, "registry.yml");
        await File.WriteAllTextAsync(configuration, $$"""
            version: 0.1
            log: { accesslog: { disabled: true } }
            storage: { filesystem: { rootdirectory: "{{directory}}/registry" } }
            http: { addr: "127.0.0.1:0" }
            """, cancel);
        var server = Process.Start(new ProcessStartInfo(Installed.Program("docker-registry"), ["serve", configuration])
        {
            RedirectStandardError = true,
        })!;
        while (await server.StandardError.ReadLineAsync(cancel) is { } line)
        {
            if (Regex.Match(line, @"listening on ([\d.:]+)") is { Success: true } listening)
            {
                _ = server.StandardError.ReadToEndAsync(cancel);
                return new LoopbackRegistry(server, listening.Groups[1].Value);
            }
        }

        throw new InvalidOperationException("docker-registry did not start");
    }

    /// <summary>Also removes the engine's tags that name this registry.</summary>
    public async ValueTask DisposeAsync()
    {
        server.Kill();
        server.Dispose();
        var images = await DockerEngine.LinesAsync("images", "--format", "{{.Repository}}:{{.Tag}}");
        foreach (var image in images.Where(image => image.StartsWith(address + "/", StringComparison.Ordinal)))
        {
            await DockerEngine.LinesAsync("rmi", image);
        }
    }
}
