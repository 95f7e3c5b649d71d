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
}

/// <summary>
/// Shows a model as a Compose project. Another platform needs only its own counterpart of this class.
/// </summary>
internal sealed class ModelCompose(ModelNetwork network) : IUserContainers
{
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(1);

    public List<Hit> Hits { get; } = [];

    /// <summary>The servers that the run took for its nodes, in its own order.</summary>
    public List<ModelServer> Nodes { get; private set; } = [];

    public Task<IReadOnlyList<NamedContainer>> ListAsync(
        ContainerChoice choice, string access, CancellationToken cancel) =>
        Task.FromResult<IReadOnlyList<NamedContainer>>(
            [.. network.Containers.Select(each => Listed(each, choice))
                .OrderBy(each => each.Name, StringComparer.Ordinal)]);

    public Task CheckAsync(FoundContainers found, ClusterOptions options, CancellationToken cancel) =>
        Task.CompletedTask;

    public Task<IUserNodes> AttachAsync(FoundContainers found, ClusterOptions options, CancellationToken cancel)
    {
        Nodes =
            [.. found.Nodes.Select(node => network.ServerIn(network.Containers.Single(each => each.Id == node.Id))!)];
        string[] addresses = [.. found.Nodes.Zip(Nodes, (node, server) => new Tunnel(server.Container, node).Address)];
        return Task.FromResult<IUserNodes>(new UserNodes(this, network.Time, addresses));
    }

    private NamedContainer Listed(ModelContainer container, ContainerChoice choice)
    {
        var twins = network.Containers.FindAll(each => each.Service == container.Service);
        var name = $"{network.Topology.Project}-{container.Service}-{twins.IndexOf(container) + 1}";
        var database = network.ServerIn(container)?.Cluster.Database;
        string[] words = container.Command.Split(' ');
        return new NamedContainer(container.Id, name, database is { UsesPatroni: true } ? [container.Command, "postgres"] : [container.Command])
        {
            ShortName = twins.Count == 1 ? container.Service : name,
            Hosts = [container.Service, container.Id[..12], container.InnerAddress],
            Arguments = database is { Product: Product.Redis, IsCache: false } ? [.. words, "--appendonly", "yes"] : words,
            Variables = container.Variables, Ports = container.Ports,
            IsChosen = choice.Names.Contains(container.Service) || choice.Names.Contains(name),
            Door = new Door(network, container),
        };
    }

    private sealed class Door(ModelNetwork network, ModelContainer container) : IContainerDoor
    {
        public int? PortBehind(string address) =>
            network.Find(address) is var (found, port) && found == container ? port : null;

        public INodeTunnel TunnelTo(FoundNode node, string? clientAddress) => new Tunnel(container, node);

        public Task<string> ReachAsync(string host, int port, bool mayMove) =>
            Task.FromResult(ModelNetwork.AddressOf(container, port));

        public Task<string?> ReadAsync(string path) => Task.FromResult(
            container.Files.TryGetValue(path, out var text) ? text ?? throw new IOException("the engine failed") : null);
    }

    private sealed class Tunnel(ModelContainer container, FoundNode node) : INodeTunnel
    {
        public string Address => node.Address ?? ModelNetwork.AddressOf(container, node.Port, way: 1);

        public Task PrepareAsync() => Task.CompletedTask;

        public ValueTask DisposeAsync() => default;
    }

    private sealed class UserNodes(ModelCompose project, TimeProvider time, string[] addresses) : IUserNodes
    {
        public IReadOnlyList<string> ProbeAddresses => addresses;

        public TimeSpan ProbeDelay => TimeSpan.Zero;

        public IReadOnlyDictionary<string, string> Facts { get; } = new Dictionary<string, string>();

        public IReadOnlyList<string> Notes => [];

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
            project.Hits.FindLast(each => each.Server == server)!.HealedAt = server.Cluster.Now;
            await Task.Delay(fault.Kind.EndsNode ? StartTime : TimeSpan.Zero, time);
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
