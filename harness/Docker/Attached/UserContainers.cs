using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Clusters;
using Testbed.Harness.Options;

namespace Testbed.Harness.Docker.Attached;

/// <summary>Implements <c>--compose</c> and <c>--containers</c> with a Docker engine.</summary>
internal sealed class UserContainers : IUserContainers, IAsyncDisposable
{
    private readonly Lock _lock = new();
    private Task<ContainerDoors>? _opening;

    public async Task<IReadOnlyList<NamedContainer>> ListAsync(
        ContainerChoice choice, string access, CancellationToken cancel)
    {
        lock (_lock)
        {
            _opening ??= OpenAsync(access, cancel);
        }

        return await ContainerListing.ListAsync(await _opening, choice);
    }

    public async Task CheckAsync(FoundContainers found, ClusterOptions options, CancellationToken cancel)
    {
        using var engine = await Engine.ConnectAsync(cancel);
        ContainerFaults.RequireLimits(engine.Info, options);
        await HarmRules.CheckAsync(engine, found, options);
    }

    public async Task<IUserNodes> AttachAsync(FoundContainers found, ClusterOptions options, CancellationToken cancel)
    {
        try
        {
            return await DockerNodes.AttachAsync(found, options, cancel);
        }
        catch (EngineException e)
        {
            throw new ClusterStartException(e.Message);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_opening is { IsCompletedSuccessfully: true })
        {
            await (await _opening).DisposeAsync();
        }
    }

    private static async Task<ContainerDoors> OpenAsync(string access, CancellationToken cancel) =>
        new(await Engine.ConnectAsync("or omit --compose and --containers", cancel), access);
}
