namespace Testbed.Harness.Clusters.Docker.Attached;

/// <summary>Implements <c>--compose</c> and <c>--containers</c> with a Docker engine.</summary>
internal sealed class UserContainers : IUserContainers
{
    public async Task<FoundContainers> FindAsync(
        ContainerChoice choice, ClusterOptions options, CancellationToken cancel)
    {
        using var engine = await Engine.ConnectAsync("or omit --compose and --containers", cancel);
        await using var toolbox = new Toolbox(engine, options);
        var named = await ContainerListing.ListAsync(engine, toolbox, options, choice);
        return await new NodeSearch(options).FindAsync(named, cancel);
    }

    public async Task CheckAsync(ClusterOptions options, CancellationToken cancel)
    {
        using var engine = await Engine.ConnectAsync(cancel);
        ContainerFaults.RequireLimits(engine.Info, options);
        await HarmRules.CheckAsync(engine, options);
    }

    public async Task<IUserNodes> AttachAsync(ClusterOptions options, CancellationToken cancel)
    {
        try
        {
            return await DockerNodes.AttachAsync(options, cancel);
        }
        catch (EngineException e)
        {
            throw new ClusterStartException(e.Message);
        }
    }
}
