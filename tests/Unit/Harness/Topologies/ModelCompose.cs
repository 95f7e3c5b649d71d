using Testbed.Faults;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Options;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Tests.Unit.Topologies;

/// <summary>A fault that reached a server.</summary>
internal sealed record Hit(ModelServer Server, bool WasPrimary, TimeSpan At)
{
    public TimeSpan HealedAt { get; set; } = TimeSpan.MaxValue;

    /// <summary>The time at which its Pod is Ready again.</summary>
    public TimeSpan ReadyAt { get; set; }
}

/// <summary>Shows a model as a Compose project or as Pods, and passes faults on to it.</summary>
internal sealed class ModelCompose(ModelNetwork network) : IUserContainers
{
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(1);

    public List<Hit> Hits { get; } = [];

    /// <summary>The servers that the run took for its nodes, in its own order.</summary>
    public List<ModelServer> Nodes { get; private set; } = [];

    private PodSetup? Pods => network.Topology.Pods;

    public static string[] CommandsOf(ModelNetwork network, ModelContainer container) =>
        network.ServerIn(container)?.Cluster.Database is { UsesPatroni: true } ? [container.Command, "postgres"] : [container.Command];

    public static string[] ArgumentsOf(ModelNetwork network, ModelContainer container)
    {
        var keepsLog = network.ServerIn(container)?.Cluster.Database is { Product: Product.Redis, IsCache: false };
        return (container.Command + (keepsLog ? " --appendonly yes" : "")).Split(' ');
    }

    public Task<IReadOnlyList<NamedContainer>> ListAsync(
        ContainerChoice choice, string access, CancellationToken cancel) => Pods is not null
        ? new ModelPods(network).ListAsync(choice)
        : Task.FromResult<IReadOnlyList<NamedContainer>>(
            [.. network.Containers.Select(each => Listed(each, choice))
                .OrderBy(each => each.Name, StringComparer.Ordinal)]);

    public Task CheckAsync(FoundContainers found, ClusterOptions options, CancellationToken cancel)
    {
        if (Pods is not null)
        {
            new ModelPods(network).Check(found, options.Faults);
        }

        return Task.CompletedTask;
    }

    public Task<IUserNodes> AttachAsync(FoundContainers found, ClusterOptions options, CancellationToken cancel)
    {
        Nodes = [.. found.Nodes.Select(node => network.ServerIn(network.ContainerOf(node.Id))!)];
        string[] addresses =
            [.. found.Nodes.Zip(Nodes, (node, server) => new ModelTunnel(server.Container, node).Address)];
        return Task.FromResult<IUserNodes>(new UserNodes(this, network.Time, addresses));
    }

    private NamedContainer Listed(ModelContainer container, ContainerChoice choice)
    {
        var twins = network.Containers.FindAll(each => each.Service == container.Service);
        var name = $"{network.Topology.Project}-{container.Service}-{twins.IndexOf(container) + 1}";
        return new NamedContainer(container.Id, name, CommandsOf(network, container))
        {
            ShortName = twins.Count == 1 ? container.Service : name,
            Hosts = [container.Service, container.Id[..12], container.InnerAddress],
            Arguments = ArgumentsOf(network, container),
            Variables = container.Variables, Ports = container.Ports,
            IsChosen = choice.Names.Contains(container.Service) || choice.Names.Contains(name),
            Door = new ModelDoor(network, container),
        };
    }

    private sealed class UserNodes(ModelCompose project, TimeProvider time, string[] addresses) : IUserNodes
    {
        public IReadOnlyList<string> ProbeAddresses => addresses;

        public TimeSpan ProbeDelay => TimeSpan.Zero;

        public IReadOnlyDictionary<string, string> Facts { get; } = new Dictionary<string, string>();

        public IReadOnlyList<string> Notes => [];

        public IReadOnlyList<int> UnreadyNodes =>
        [
            .. project.Hits.Where(hit => hit.ReadyAt > hit.Server.Cluster.Now || hit.Server.Health == Health.Paused)
                .Select(hit => project.Nodes.IndexOf(hit.Server)),
        ];

        public IReadOnlyList<NeighbourEvent>? NeighbourEvents(long nowNanos) => null;

        public string? HaltedState(int node) =>
            project.Nodes[node].Health switch { Health.Down => NodeRow.Down, Health.Paused => "paused", _ => null };

        public Task<NodeUse> SampleAsync(int node) => Task.FromResult<NodeUse>(default);

        public string LogCommand(int node) => "docker logs";

        public Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel)
        {
            var server = project.Nodes[node];
            project.Hits.Add(new Hit(server, server.IsPrimary, server.Cluster.Now));
            var health = fault.Kind == FaultKinds.Partition ? Health.CutOff : Health.Paused;
            server.Cluster.Break(server, fault.Kind.EndsNode ? Health.Down : health);
            return Task.FromResult<FaultEvidence>("injected");
        }

        public async Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel)
        {
            var server = project.Nodes[node];
            var hit = project.Hits.FindLast(each => each.Server == server)!;
            hit.HealedAt = server.Cluster.Now;
            await Task.Delay(fault.Kind.EndsNode ? project.Pods?.ReturnTime ?? StartTime : TimeSpan.Zero, time, cancel);
            hit.HealedAt = project.Pods is null ? hit.HealedAt : server.Cluster.Now;
            hit.ReadyAt = hit.HealedAt + (project.Pods?.ReadyDelay ?? TimeSpan.Zero);
            server.Cluster.Mend(server);
            return "healed";
        }

        public Task UndoFaultsAsync()
        {
            project.Nodes.FindAll(each => each.Health != Health.Up).ForEach(each => each.Cluster.Mend(each));
            return Task.CompletedTask;
        }

        public ValueTask DisposeAsync() => default;
    }
}
