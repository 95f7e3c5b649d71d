using System.Net;
using k8s;
using k8s.Models;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Clusters;
using Testbed.Harness.Kubernetes.Pods;
using Testbed.Harness.Kubernetes.Relays;
using Testbed.Harness.Options;

namespace Testbed.Harness.Kubernetes.Attached;

/// <summary>Implements <c>--service</c>. All runs of a command share one relay, which is deleted at the end.</summary>
/// <param name="say">Tells the user about the relay.</param>
internal sealed class UserPods(Action<string> say) : IUserContainers, IAsyncDisposable
{
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(30);

    private readonly PodDirectory _pods = new();

    /// <summary>The parts that were opened, of which the last is closed first.</summary>
    private readonly Stack<IAsyncDisposable> _parts = new();
    private readonly Lock _lock = new();
    private readonly HashSet<string> _warned = [];
    private Task<Session>? _opening;
    private KubeApi? _api;

    public async Task<IReadOnlyList<NamedContainer>> ListAsync(
        ContainerChoice choice, string access, CancellationToken cancel)
    {
        lock (_lock)
        {
            _opening ??= OpenAsync(choice.Service!, cancel);
        }

        var session = await _opening;
        var scope = await ScopeAsync(session.Api, choice.Service!.Name);
        var listing = new PodListing(scope, session.Doors, DateTime.UtcNow)
        {
            Partitions = choice.Service.Partitions, Warn = SayOnce,
        };
        return await listing.ListAsync(choice.Names);
    }

    /// <summary>Checks every node, since a role may move to any of them.</summary>
    public async Task CheckAsync(FoundContainers found, ClusterOptions options, CancellationToken cancel)
    {
        var session = await _opening!;
        foreach (var node in options.Faults.Count == 0 ? [] : found.Nodes)
        {
            var name = PodListing.PartsOf(node.Id).Pod;
            var pod = _pods.Current(name) ?? throw new KubeException($"{name} has just been deleted; repeat the command");
            foreach (var kind in options.Faults)
            {
                var why = await WhyNotAsync(session, kind, pod, node);
                UsageException.ThrowIf(why is not null, TableLayout.Printable($"cannot {kind} {name}: {why}"));
            }

            if (options.Faults.Contains(FaultKinds.Delete) && pod.GetLabel(PodListing.CloudNativePgLabel) is not null)
            {
                SayOnce("WARNING: CloudNativePG does not hand over at a deletion: for up to 3 minutes by default, the primary "
                    + "serves only its open connections; to test a switchover or a crash, use --trigger");
            }
        }
    }

    public async Task<IUserNodes> AttachAsync(FoundContainers found, ClusterOptions options, CancellationToken cancel)
    {
        var (api, relay, doors, helper) = await _opening!;
        List<UserPod> nodes = [.. found.Nodes.Select(node => new UserPod(_pods, node.Id))];
        List<UserPod> coordinators = [.. found.Coordinators.Select(id => new UserPod(_pods, id))];

        // The stalls before the run are not its own.
        relay.TakeStalls();
        return new PodNodes(api, relay, nodes, new PodFaults(api, doors, helper, nodes, coordinators, cancel))
        {
            Warn = options.Warn,
            ProbeAddresses = [.. nodes.Zip(found.Nodes, (pod, node) => doors.AddressOf(pod.Name, node.Port))],
        };
    }

    public async ValueTask DisposeAsync()
    {
        while (_parts.TryPop(out var part))
        {
            await part.DisposeAsync();
        }

        _api?.Dispose();
    }

    private async Task<string?> WhyNotAsync(Session session, FaultKind kind, V1Pod pod, FoundNode node)
    {
        var container = PodListing.PartsOf(node.Id).Container;
        PodInside? inside = null;
        PodFiles? files = null;
        try
        {
            inside = await session.Doors.LookAsync(pod, container);
            files = kind.EndsNode ? await session.Doors.FilesAsync(pod, container) : null;
        }
        catch (KubeException e)
        {
            // Only a deletion may do without a shell, and the search has already warned of the refusal.
            if (kind != FaultKinds.Delete)
            {
                return $"{e.Message.TrimEnd('.')}; have it allowed";
            }
        }

        var why = PodHarm.WhyNot(kind, pod, node, inside, files);
        if (kind == FaultKinds.Partition)
        {
            return why ?? await session.Helper.WhyRefusedAsync(pod.Name());
        }

        return kind == FaultKinds.Delete ? why ?? await WhyUpgradedAsync(session.Api, pod) : why;
    }

    private static async Task<string?> WhyUpgradedAsync(KubeApi api, V1Pod pod)
    {
        if (PodDirectory.ControllerOf(pod) is not { Kind: "StatefulSet", ApiVersion: "apps/v1" } owner)
        {
            return null;
        }

        try
        {
            return PodHarm.WhyUpgraded(pod, await KubeApi.CallAsync(c =>
                api.Client.AppsV1.ReadNamespacedStatefulSetAsync(owner.Name, api.Namespace, cancellationToken: c)));
        }
        catch (KubeException e) when (e.Status == HttpStatusCode.Forbidden)
        {
            return PodHarm.WhyUpgraded(pod, set: null);
        }
    }

    private void SayOnce(string warning)
    {
        lock (_lock)
        {
            if (_warned.Add(warning))
            {
                say(TableLayout.Printable(warning));
            }
        }
    }

    private async Task<Session> OpenAsync(ServiceChoice choice, CancellationToken cancel)
    {
        var api = _api = await KubeApi.ConnectAsync(choice.Place, cancel);
        await KubeRights.RequireAsync(api, KubeRights.OfService(choice.Partitions));
        var watch = Opened(new PodWatch(api, selector: null, file: null, _pods.See));
        if (await Task.WhenAny(watch.Listed, Task.Delay(ListTimeout, cancel)) != watch.Listed)
        {
            cancel.ThrowIfCancellationRequested();
            throw new KubeException($"{api.Name} did not list its Pods in time; repeat the command");
        }

        // A mistake in the Service's name is found before anything is created.
        var scope = await ScopeAsync(api, choice.Name);
        var pod = Opened(new RelayPod(api, choice) { Warn = say });
        say($"starting the relay Pod {pod.Name} in {scope.Place}; it is deleted at the end");
        await pod.StartAsync([.. scope.Behind.Union(scope.FellowsOf(scope.Behind))], _pods, cancel);
        var relay = Opened(new RelayClient(ConnectAsync, RelayPod.Ports, pod.Key));
        if (!await relay.AnswersAsync(cancel))
        {
            throw new KubeException($"cannot reach the relay Pod: {relay.Failure}; {RelayPod.ImageAdvice}");
        }

        var doors = Opened(new PodDoors(api, _pods, relay));
        return new Session(api, relay, doors, new PartitionHelper(api, _pods, doors, choice.RelayImage));

        Task<PodPort> ConnectAsync(int port, CancellationToken limit) =>
            _pods.Find(pod.Name) is { } seen && !PodDirectory.HasEnded(seen)
                ? PodPort.OpenAsync(api, pod.Name, port, limit) : throw new KubeException("it was deleted, or has ended");
    }

    private async Task<ServiceScope> ScopeAsync(KubeApi api, string name)
    {
        var services = await KubeApi.CallAsync(
            c => api.Client.CoreV1.ListNamespacedServiceAsync(api.Namespace, cancellationToken: c));
        var slices = await KubeApi.CallAsync(
            c => api.Client.DiscoveryV1.ListNamespacedEndpointSliceAsync(api.Namespace, cancellationToken: c));
        return new ServiceScope(name, api.Place, services.Items, slices.Items, _pods.All);
    }

    private T Opened<T>(T part)
        where T : IAsyncDisposable
    {
        _parts.Push(part);
        return part;
    }

    private sealed record Session(KubeApi Api, RelayClient Relay, PodDoors Doors, PartitionHelper Helper);
}
