using System.Globalization;
using k8s.Models;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Kubernetes.Attached;
using Testbed.Harness.Options;

namespace Testbed.Tests.Unit.Topologies;

/// <summary>Shows a model as the objects of a namespace, from which the real listing makes its containers.</summary>
internal sealed class ModelPods(ModelNetwork network) : IPodDoors
{
    private static readonly DateTime Started = DateTime.UnixEpoch;

    private readonly PodSetup _setup = network.Topology.Pods!;

    /// <summary>The containers to which the Service sends connections at first.</summary>
    private List<ModelContainer> Backends => _setup.Service switch
    {
        ServiceKind.Proxy => network.Containers.FindAll(each => each.Service == network.Topology.Fronts[0].Program),
        ServiceKind.Sentinels => ContainersOf(server => server.Member.Part == Part.Sentinel),
        ServiceKind.Routers => ContainersOf(server => server.Member.Part == Part.Router),
        ServiceKind.Primary => ContainersOf(server => server == server.Cluster.Servers[0]),
        ServiceKind.Replicas => ContainersOf(server => server.Member.HoldsData && !server.IsPrimary),
        _ => ContainersOf(server => server.Member.HoldsData),
    };

    /// <summary>The container and the port that a connection to the Service reaches.</summary>
    public (ModelContainer Container, int Port) Target => _setup.Service switch
    {
        ServiceKind.Proxy => (Backends[0], network.Topology.Fronts[0].Port),
        ServiceKind.Primary =>
            (network.Containers.Single(each => each.Service == PodSetup.Name), network.Topology.Main.Port),
        _ => (Backends[0], Backends[0].Ports[0]),
    };

    public async Task<IReadOnlyList<NamedContainer>> ListAsync(ContainerChoice choice)
    {
        var port = Target.Port;
        var isHeadless = _setup.Service == ServiceKind.Headless;
        var service = new V1Service
        {
            Metadata = new() { Name = PodSetup.Name, NamespaceProperty = "shop" },
            Spec = new() { ClusterIP = isHeadless ? "None" : "10.96.0.9", Ports = [new() { Name = "db", Port = isHeadless ? port : 7000 }] },
        };
        var slice = new V1EndpointSlice
        {
            Metadata = new() { Labels = new Dictionary<string, string> { ["kubernetes.io/service-name"] = PodSetup.Name } },
            Ports = [new() { Name = "db", Port = port }],
            Endpoints = [.. Backends.Select(each => new V1Endpoint { Addresses = [each.InnerAddress] })],
        };
        var pods = network.Containers.Where(each => each.Service != PodSetup.Name).Select(PodOf);
        var scope = new ServiceScope(choice.Service!.Name, "the namespace shop", [service], [slice], pods);
        return await new PodListing(scope, this, Started.AddDays(1)).ListAsync(choice.Names);
    }

    public Task<PodInside?> LookAsync(V1Pod pod, string container)
    {
        var model = ModelOf(container);
        return Task.FromResult<PodInside?>(
            new(ModelCompose.CommandsOf(network, model), model.Variables, HasTimeout: true));
    }

    public Task<IReadOnlyDictionary<string, string>> SecretAsync(string name) =>
        Task.FromResult<IReadOnlyDictionary<string, string>>(new Dictionary<string, string>());

    public IContainerDoor To(V1Pod pod, string container) => new ModelDoor(network, ModelOf(container));

    public IContainerDoor To(V1Service service) => new ModelDoor(network, Target.Container) { OnlyPort = Target.Port };

    public string ReachAnnounced(string address)
    {
        var parts = address.Split(':');
        return network.Containers.Find(each => each.InnerAddress == parts[0]) is { } container
            ? ModelNetwork.AddressOf(container, int.Parse(parts[1], CultureInfo.InvariantCulture)) : address;
    }

    public string NameTunnels(string text) => text;

    private List<ModelContainer> ContainersOf(Predicate<ModelServer> isMeant) =>
        network.Clusters[0].Servers.FindAll(isMeant).ConvertAll(server => server.Container);

    private ModelContainer ModelOf(string container) => network.Containers.Single(each => each.Id == container);

    private V1Pod PodOf(ModelContainer container)
    {
        // A chart has a StatefulSet for each part of a database, and an operator owns all Pods of one.
        var server = network.ServerIn(container);
        var part = _setup.IsChart ? $"{server?.Member.Part} {server?.Member.Shard} {server?.Member.Source is null}" : "";
        var owner = container.Runs is [var database, _] ? $"{database} {part}" : container.Service;

        // Only an application of the same installation shows the harness its login.
        var isInstalledTogether = _setup.IsChart || container.Service == "web" || container.Runs?[0] == 0;
        return new V1Pod
        {
            Metadata = new()
            {
                Name = $"{container.Service.Replace('_', '-')}-{container.Number}", NamespaceProperty = "shop",
                OwnerReferences = [new() { Controller = true, Uid = owner }],
                Labels = isInstalledTogether ? new Dictionary<string, string> { ["app.kubernetes.io/instance"] = "shop" } : null,
            },
            Spec = new()
            {
                Hostname = container.Service, TerminationGracePeriodSeconds = 5,
                Containers = [new()
                {
                    Name = container.Id, Image = container.Command, Args = ModelCompose.ArgumentsOf(network, container),
                    Ports = [.. container.Ports.Select(port => new V1ContainerPort { ContainerPort = port })],
                }],
            },
            Status = new()
            {
                PodIPs = [new() { Ip = container.InnerAddress }],
                ContainerStatuses =
                    [new() { Name = container.Id, State = new() { Running = new() { StartedAt = Started } } }],
            },
        };
    }
}
