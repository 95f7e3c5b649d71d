using k8s.Models;
using Testbed.Evaluation;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Kubernetes.Pods;

namespace Testbed.Harness.Kubernetes.Attached;

/// <summary>
/// Decides which Pods of a namespace a Service concerns. It goes by the endpoints, since a failover manager may write
/// those itself, and the Service then has no selector.
/// </summary>
internal sealed class ServiceScope
{
    /// <summary>Helm's charts and most operators give this label to all parts of one installation.</summary>
    private const string InstanceLabel = "app.kubernetes.io/instance";

    private const int MaxOffers = 10;

    private readonly ILookup<string, V1EndpointSlice> _slices;

    /// <summary>Throws <see cref="UsageException"/> if the Service is missing, or leads to no Pod.</summary>
    /// <param name="place">The namespace and the context, for messages.</param>
    public ServiceScope(
        string name, string place, IEnumerable<V1Service> services, IEnumerable<V1EndpointSlice> slices,
        IEnumerable<V1Pod> pods)
    {
        Place = place;
        Services = [.. services];
        Pods = [.. pods.Where(pod => !PodDirectory.HasEnded(pod) && pod.GetLabel(ContainerLabels.Cluster) is null)];
        var offers = string.Join(", ", Services.Take(MaxOffers).Select(each => each.Name()));
        Service = Services.Find(each => each.Name() == name) ?? throw new UsageException(TableLayout.Printable(
            $"--service: there is no Service '{name}' in {place}; "
            + (offers.Length == 0 ? "choose another --namespace or --context" : $"choose one such as {offers}, or another --namespace")));

        _slices = slices.ToLookup(slice => slice.GetLabel("kubernetes.io/service-name"));
        var own = SlicesOf(Service);
        var endpoints = EndpointsOf(own).ToList();
        Behind = PodsOf(Service);
        Ready = Behind.FindAll(pod => endpoints.Exists(each => each.Conditions?.Ready != false && LeadsTo(each, pod)));
        UsageException.ThrowIf(Behind.Count == 0, $"--service: no Pod is behind the Service {name} in {place}; "
            + "repeat the command when the database is ready, or for a server elsewhere, use --nodes URL and --trigger");

        var targets = own.SelectMany(slice => slice.Ports ?? []).ToList();
        foreach (var port in (Service.Spec.Ports ?? []).Where(port => port.Protocol is null or "TCP"))
        {
            Targets[port.Port] = targets.Find(each => (each.Name ?? "") == (port.Name ?? ""))?.Port ?? port.Port;
        }
    }

    public string Place { get; }

    public V1Service Service { get; }

    public List<V1Service> Services { get; }

    /// <summary>The user's Pods that have not ended.</summary>
    public List<V1Pod> Pods { get; }

    public List<V1Pod> Behind { get; }

    /// <summary>The Pods to which the Service sends connections now.</summary>
    public List<V1Pod> Ready { get; }

    /// <summary>The port of the Pods behind each port of the Service.</summary>
    public Dictionary<int, int> Targets { get; } = [];

    public static bool IsHeadless(V1Service service) => service.Spec.ClusterIP is null or "" or "None";

    /// <summary>Returns the names and the address by which other Pods reach a Service.</summary>
    public static IEnumerable<string> HostsOf(V1Service service) =>
        Qualified(service.Name(), service.Namespace()).Concat(IsHeadless(service) ? [] : [service.Spec.ClusterIP]);

    /// <summary>Returns the names and the addresses by which servers announce a Pod.</summary>
    public static IEnumerable<string> HostsOf(V1Pod pod)
    {
        var host = pod.Spec.Hostname ?? pod.Name();
        var names = pod.Spec.Subdomain is [_, ..] subdomain ? Qualified($"{host}.{subdomain}", pod.Namespace()) : [];
        return [host, .. names, .. (pod.Status?.PodIPs ?? []).Select(each => each.Ip)];
    }

    /// <summary>
    /// Returns the Pods that may belong to one database with these. The servers decide which ones do.
    /// </summary>
    public List<V1Pod> FellowsOf(List<V1Pod> some) =>
        Pods.FindAll(pod => some.Exists(other => AreFellows(pod, other)));

    /// <summary>Returns the Pods that one of these names or addresses leads to, directly or by a Service.</summary>
    public List<V1Pod> PodsAt(IReadOnlySet<string> hosts)
    {
        // The address of a Pod in its machine's network is that of other programs too.
        var direct = Pods.Where(pod => pod.Spec.HostNetwork != true && HostsOf(pod).Any(hosts.Contains));
        return [.. direct.Union(Services.Where(each => HostsOf(each).Any(hosts.Contains)).SelectMany(PodsOf))];
    }

    // An operator may give each member its own controller. The members' names then still have one domain.
    private static bool AreFellows(V1Pod pod, V1Pod other) => other == pod || PodDirectory.AreSiblings(pod, other)
        || (pod.GetLabel(InstanceLabel) is { } instance && instance == other.GetLabel(InstanceLabel))
        || (pod.Spec.Subdomain is [_, ..] domain && domain == other.Spec.Subdomain);

    private static string[] Qualified(string name, string space) => [name, $"{name}.{space}", $"{name}.{space}.svc"];

    private static IEnumerable<V1Endpoint> EndpointsOf(IEnumerable<V1EndpointSlice> slices) =>
        slices.SelectMany(slice => slice.Endpoints ?? []);

    // Pods in their machine's network share its address, so an address counts only without a reference.
    private static bool LeadsTo(V1Endpoint endpoint, V1Pod pod) => endpoint.TargetRef is { Kind: "Pod" } target
        ? target.Name == pod.Name() && (target.NamespaceProperty ?? pod.Namespace()) == pod.Namespace()
        : pod.Spec.HostNetwork != true && HostsOf(pod).Intersect(endpoint.Addresses).Any();

    private List<V1Pod> PodsOf(V1Service service)
    {
        var endpoints = EndpointsOf(SlicesOf(service)).ToList();
        return Pods.FindAll(pod => endpoints.Exists(each => LeadsTo(each, pod)));
    }

    // Some operators point a headless Service at the address of another one.
    private List<V1EndpointSlice> SlicesOf(V1Service service)
    {
        var addresses = EndpointsOf(_slices[service.Name()]).SelectMany(each => each.Addresses).ToList();
        var next = Services.Find(each => addresses.Contains(each.Spec.ClusterIP)) ?? service;
        return [.. _slices[next.Name()]];
    }
}
