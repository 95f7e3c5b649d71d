namespace Testbed.Clients;

/// <summary>The other programs that run in the containers of a store's usual deployments.</summary>
internal sealed record Companions
{
    /// <summary>The balancers and poolers that speak the store's protocol.</summary>
    public string[] Proxies { get; init; } = [];

    /// <summary>Proxies that run in an interpreter, so that their name is only somewhere in the command line.</summary>
    public string[] InterpretedProxies { get; init; } = [];

    /// <summary>The ports on which proxies usually take writes, even if their container exposes none.</summary>
    public int[] ProxyPorts { get; init; } = [];

    /// <summary>The programs that take part in electing a primary, but hold none of its data.</summary>
    public string[] Coordinators { get; init; } = [];

    /// <summary>The managers that may have a witness: a separate server that only takes part in elections.</summary>
    public string[] ManagersWithWitness { get; init; } = [];

    /// <summary>The programs that create or copy a server's data before it starts.</summary>
    public string[] SetUpPrograms { get; init; } = [];

    /// <summary>The beginnings of the names of Bitnami's images for the server and its proxies.</summary>
    public required string[] BitnamiImages { get; init; }

    /// <summary>Returns true if a container runs a manager, which starts the server when it sees fit.</summary>
    public Func<IServerContainer, bool> RunsManager { get; init; } = _ => false;

    /// <summary>Returns true if a container's server only keeps the state of a coordinator.</summary>
    public Func<IServerContainer, bool> RunsMonitor { get; init; } = _ => false;

    /// <summary>Returns the server program in which a container's manager keeps its state, or null.</summary>
    public Func<IServerContainer, Task<string?>> StateKeeperOfAsync { get; init; } =
        _ => Task.FromResult<string?>(null);

    public static IEnumerable<Companions> All => KnownServer.All.Select(server => server.Companions);
}
