using Testbed.Harness.Clusters.Processes;
using Testbed.Tests.EndToEnd.Docker;

namespace Testbed.Tests.EndToEnd.Compose;

/// <summary>A Compose project of the folder Projects, under a name and a port that nobody else has.</summary>
internal sealed class UserProject(string file) : IAsyncDisposable
{
    private readonly Dictionary<string, string> _variables = [];

    public string Name { get; } = "testbed-e2e-" + Guid.NewGuid().ToString("N")[..8];

    public int Port { get; } = Ports.Choose(1)[0];

    public async Task UpAsync(params string[] images)
    {
        Installed.Program("docker-compose");
        Installed.Program("busybox");
        foreach (var image in images)
        {
            _variables["IMAGE_" + image] = await StandInImage.OfAsync(image);
        }

        _variables["PORT"] = $"{Port}";
        await ComposeAsync("up", "-d");
    }

    public async Task<string> ContainerAsync(string service) => Assert.Single(await DockerEngine.LinesAsync(
        "ps", "--all", "--format", "{{.Names}}", "--filter", $"label=com.docker.compose.project={Name}",
        "--filter", $"label=com.docker.compose.service={service}"));

    public async Task<string> InspectAsync(string service, string format) =>
        Assert.Single(await DockerEngine.LinesAsync("inspect", "--format", format, await ContainerAsync(service)));

    public async Task<string> ShellAsync(string service, string script) =>
        await Tool.MustAsync("docker", ["exec", await ContainerAsync(service), "sh", "-c", script]);

    public async Task<string> RoutesAsync(string service) => await File.ReadAllTextAsync(
        $"/proc/{await InspectAsync(service, "{{.State.Pid}}")}/net/route", TestContext.Current.CancellationToken);

    public Task AwaitAsync(string service, string condition) =>
        ShellAsync(service, $"until {condition}; do sleep 0.2; done");

    public async ValueTask DisposeAsync()
    {
        if (_variables.ContainsKey("PORT"))
        {
            await ComposeAsync("down", "--volumes", "--timeout", "0");
        }
    }

    private Task<string> ComposeAsync(params string[] words) => Tool.MustAsync(
        "docker-compose", ["--project-name", Name, "--file", file, .. words], _variables,
        Repository.Of("tests", "EndToEnd", "Compose", "Projects"));
}
