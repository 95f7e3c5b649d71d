using System.Globalization;
using System.Net;
using k8s.Models;
using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Kubernetes;
using Testbed.Harness.Kubernetes.Attached;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Options;

namespace Testbed.Tests.Unit.Topologies;

/// <summary>Shows a model as the objects of a namespace, from which the real listing makes its containers.</summary>
internal sealed class ModelPods(ModelNetwork network) : IPodDoors
{
    private const string Sidecar = "sidecar";

    private static readonly DateTime Started = DateTime.UnixEpoch;

    private readonly PodSetup _setup = network.Topology.Pods!;

    /// <summary>The containers to which the Service sends connections at first.</summary>
    private List<ModelContainer> Backends => _setup.Service switch
    {
        ServiceKind.Proxy => network.Containers.FindAll(each => each.Service == network.Topology.Fronts[0].Program),
        ServiceKind.Sentinels => ContainersOf(server => server.Member.Part == Part.Sentinel),
        ServiceKind.Routers => ContainersOf(server => server.Member.Part == Part.Router),
        ServiceKind.Primary => [network.Clusters[0].Servers[network.Topology.Fronts[^1].Targets[0]].Container],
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

    /// <summary>Refuses what the real check would, which needs a cluster for its other steps.</summary>
    public void Check(FoundContainers found, IEnumerable<FaultKind> faults)
    {
        foreach (var (node, kind) in found.Nodes.SelectMany(_ => faults, (node, kind) => (node, kind)))
        {
            var container = network.ContainerOf(node.Id);
            var inside = BareImageOf(container) is not null ? null
                : new PodInside(ModelCompose.CommandsOf(network, container), [], HasTimeout: true);

            // A chart's entry point is a script that an init container has copied into an empty directory.
            var script = _setup.IsChart ? "lr-x------ 255 -> /keys/start.sh\n" : "";
            var files = inside is null ? null : PodFiles.Parse("", $"{script}lrwx------ 7 -> {DataOf(container)}/file");
            var why = PodHarm.WhyNot(kind, PodOf(container), node, inside, files);
            UsageException.ThrowIf(why is not null, $"cannot {kind} {node.Name}: {why}");
        }
    }

    /// <summary>Returns false if a Pod is neither part of the Service's database nor installed with it.</summary>
    public bool IsRelated(ModelContainer container) =>
        IsLabelled(container) || container.Runs?[0] == 0
        || network.Topology.Fronts.Any(each => each.Program == container.Service);

    public Task<PodInside?> LookAsync(V1Pod pod, string container)
    {
        var model = ModelOf(pod);
        network.Entered.Add(model);
        if (model.Service == "web" && _setup.GuardsApplication)
        {
            throw new KubeException($"cannot run a shell in {pod.Name()}: a policy forbids it");
        }

        if (container != Sidecar && BareImageOf(model) is not null)
        {
            return Task.FromResult<PodInside?>(null);
        }

        var inside = container == Sidecar ? new PodInside(["sleep 5"], [], HasTimeout: true)
            : new PodInside(ModelCompose.CommandsOf(network, model), model.Variables, HasTimeout: true);
        return Task.FromResult<PodInside?>(inside with { Sockets = [.. SocketsOf(model)] });
    }

    public Task<IReadOnlyDictionary<string, string>> SecretAsync(string name) =>
        Task.FromResult<IReadOnlyDictionary<string, string>>(new Dictionary<string, string>());

    public IContainerDoor To(V1Pod pod, string? container) => new ModelDoor(network, ModelOf(pod));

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

    private ModelContainer ModelOf(V1Pod pod) => network.ContainerOf(pod.Spec.Containers[0].Name);

    private string DataOf(ModelContainer container) => network.ServerIn(container)?.Cluster.Database switch
    {
        { Product: Product.Postgres } => "/var/lib/postgresql",
        { IsMySql: true } => "/var/lib/mysql",
        _ => "/data",
    };

    private string? BareImageOf(ModelContainer container) => container.Runs?[0] == 0 ? _setup.BareImage : null;

    private bool IsLabelled(ModelContainer container) =>
        !_setup.IsScattered && (_setup.IsChart || container.Service == "web" || container.Runs?[0] == 0);

    /// <summary>Returns the containers to which one keeps connections. HAProxy keeps none while it is idle.</summary>
    private IEnumerable<ModelContainer> UsedBy(ModelContainer container)
    {
        if (container.Service == "web")
        {
            var hosts = network.Topology.Application!.Addresses.Select(address => address.Split(':')[0]);
            return network.Containers.Where(each => hosts.Contains(each.Service));
        }

        if (network.ServerIn(container) is not { } server)
        {
            var fronts = network.Topology.Fronts.Where(each => each.Program == container.Service && each.Program != "haproxy");
            return fronts.Select(each => network.Clusters[0].Servers[each.Targets[0]].Container);
        }

        var database = server.Cluster.Database;
        var isMesh = database is { Product: Product.MongoDb or Product.Etcd }
            or { IsMySql: true, Layout: Layout.Elected } or { Layout: Layout.Galera or Layout.Sharded };
        var used = server.Cluster.Servers.Where(each => each == server.Source
            || server.Member.Part is Part.Router or Part.Sentinel || (isMesh && each.Member.Part != Part.Router));
        return used.Where(each => each != server).Select(each => each.Container);
    }

    private IEnumerable<OpenSocket> SocketsOf(ModelContainer container)
    {
        const int ephemeral = 40_000;
        var clients =
            network.Containers.Where(each => each.Service != PodSetup.Name && UsedBy(each).Contains(container));
        return
        [
            .. container.Ports.Select(port => Socket(SocketRole.Listening, port, container, 0)),
            .. UsedBy(container).Select(each => Socket(SocketRole.Connected, ephemeral, each, each.Ports[0])),
            .. clients.Select(each => Socket(SocketRole.Connected, container.Ports[0], each, ephemeral)),
        ];

        OpenSocket Socket(SocketRole role, int port, ModelContainer other, int otherPort) => new(
            role, new(IPAddress.Parse(container.InnerAddress), port), new(IPAddress.Parse(other.InnerAddress), otherPort), "");
    }

    private V1Pod PodOf(ModelContainer container)
    {
        // A chart has a StatefulSet for each part of a database, and an operator owns all Pods of one.
        var server = network.ServerIn(container);
        var part = _setup.IsChart ? $"{server?.Member.Part} {server?.Member.Shard} {server?.Member.Source is null}" : "";
        var owner = container.Runs is [var database, _] ? $"{database} {part}" : container.Service;
        var main = new V1Container
        {
            Name = container.Id, Image = BareImageOf(container) ?? container.Command,
            Args = BareImageOf(container) is null
                ? ModelCompose.ArgumentsOf(network, container) : ["--data-dir=" + DataOf(container)],
            Ports = [.. container.Ports.Select(port => new V1ContainerPort { ContainerPort = port })],
            Env = [.. container.Variables.Select(each => each.Split('=', 2))
                .Select(each => new V1EnvVar { Name = each[0], Value = each[1] })],
            VolumeMounts = [new() { Name = "data", MountPath = DataOf(container) }, new() { Name = "keys", MountPath = "/keys" }],
        };
        var program = CommandLines.ProgramOf(ModelCompose.CommandsOf(network, container)[^1]);
        var sidecar = new V1Container { Name = Sidecar, Image = main.Image, Args = ["sh", "-c", $"while sleep 5; do pkill -HUP {program} ; done"] };
        V1Container[] containers = _setup.HasSidecar && server is { Member.HoldsData: true } ? [main, sidecar] : [main];
        var running = new V1ContainerState { Running = new() { StartedAt = Started } };
        return new V1Pod
        {
            Metadata = new()
            {
                Name = $"{container.Service.Replace('_', '-')}-{container.Number}", NamespaceProperty = "shop",
                OwnerReferences = [new() { Controller = true, Uid = _setup.IsScattered ? container.Id : owner }],
                Labels = IsLabelled(container) ? new Dictionary<string, string> { ["app.kubernetes.io/instance"] = "shop" } : null,
            },
            Spec = new()
            {
                Hostname = container.Service, TerminationGracePeriodSeconds = 5, Containers = containers,
                ShareProcessNamespace = !_setup.HidesProcesses,
                Volumes = [new() { Name = "data", PersistentVolumeClaim = server is null ? null : new() }, new() { Name = "keys", EmptyDir = new() }],
            },
            Status = new()
            {
                PodIPs = [new() { Ip = container.InnerAddress }],
                ContainerStatuses =
                    [.. containers.Select(each => new V1ContainerStatus { Name = each.Name, State = running })],
            },
        };
    }
}
