using System.Collections.Concurrent;
using System.Net;
using System.Text.RegularExpressions;
using k8s.Models;
using Testbed.Clients;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Kubernetes.Pods;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Harness.Kubernetes.Attached;

/// <summary>
/// Finds the Pods that work together without sharing a label, from the connections and the configuration of those that
/// are already known. The search therefore need not enter the namespace's other Pods.
/// </summary>
internal sealed partial class PodTies(ServiceScope scope)
{
    private readonly ConcurrentDictionary<string, IReadOnlyList<OpenSocket>> _sockets = new();

    /// <summary>Returns true for a proxy, a router or a Sentinel.</summary>
    public static bool IsFront(NamedContainer container) =>
        KnownServer.All.Any(container.MayLeadTo) && !HoldsData(container);

    public void Note(V1Pod pod, IReadOnlyList<OpenSocket> sockets)
    {
        // A Pod in its machine's network also sees the connections of all other programs there.
        if (sockets.Count > 0 && pod.Spec.HostNetwork != true)
        {
            _sockets[pod.Name()] = sockets;
        }
    }

    /// <summary>Returns the other members beside a server, or the Pods to which a front leads.</summary>
    /// <param name="containers">The containers of the Pod.</param>
    /// <param name="withSentinels">True to include the Sentinels that watch a server.</param>
    public async Task<List<V1Pod>> FollowAsync(V1Pod pod, List<NamedContainer> containers, bool withSentinels)
    {
        if (containers.Find(HoldsData) is { } server)
        {
            var peers = PodsAt(Outgoing(pod.Name()).Concat(Incoming(pod.Name())));
            return peers.FindAll(peer => MayBeMember(peer, server) || (withSentinels && MayBeSentinel(peer)));
        }

        // An idle pooler has no connections, and a balancer's checks are brief.
        var fronts = containers.FindAll(IsFront);
        var named = await Task.WhenAll(fronts.Select(HostsNamedByAsync));
        return fronts.Count == 0 ? []
            : [.. PodsAt(Outgoing(pod.Name())).Union(scope.PodsAt(named.SelectMany(each => each).ToHashSet()))];
    }

    /// <summary>Returns the Pods that are connected to a port behind the Service.</summary>
    public List<V1Pod> Clients() => PodsAt(scope.Behind.SelectMany(pod => Incoming(pod.Name()))
        .Where(socket => scope.Targets.ContainsValue(socket.Local.Port)));

    /// <summary>Returns the Pod of the only server to which a server is connected, or null.</summary>
    public string? UpstreamOf(NamedContainer container, List<NamedContainer> all)
    {
        // A Sentinel or a proxy beside the server connects to every member.
        if (!HoldsData(container) || all.Exists(each => each.Pod == container.Pod && IsFront(each)))
        {
            return null;
        }

        var others = all.Where(each => each.Pod != container.Pod && HoldsData(each)).Select(each => each.Pod);
        var used = PodsAt(Outgoing(container.Pod!)).Select(pod => pod.Name());
        return used.Intersect(others).ToList() is [var only] ? only : null;
    }

    private static bool HoldsData(NamedContainer container) =>
        KnownServer.All.Any(server => container.Runs(server.Programs));

    // A backup or another client may use the tools of the server's image.
    private static bool MayBeMember(V1Pod pod, NamedContainer server)
    {
        var twins = pod.Spec.Containers.Where(each => each.Image == server.Image).ToList();
        var ports = twins.SelectMany(each => each.Ports ?? []).Select(port => port.ContainerPort);
        var hasClaim = (pod.Spec.Volumes ?? []).Any(volume => volume.PersistentVolumeClaim is not null);
        var isJob = PodDirectory.ControllerOf(pod)?.Kind == "Job";
        return twins.Count > 0 && !isJob && (hasClaim || ports.Intersect(server.Ports).Any());
    }

    private static bool MayBeSentinel(V1Pod pod) => pod.Spec.Containers
        .SelectMany(each => (string[])[pod.Name(), each.Name, each.Image, .. each.Command ?? [], .. each.Args ?? []])
        .Any(word => word.Contains("sentinel", StringComparison.OrdinalIgnoreCase));

    private static async Task<List<string>> HostsNamedByAsync(NamedContainer front)
    {
        // Kubernetes puts the address of every Service into the environment, so only names count there.
        var hosts = front.Variables.SelectMany(HostsIn).Where(host => !IPAddress.IsValid(host)).ToList();
        List<string> texts = [.. front.Commands, .. front.Arguments];
        var paths = texts.SelectMany(text => ConfigurationPath().Matches(text)).Select(match => match.Value).ToList();
        foreach (var path in paths.Distinct())
        {
            try
            {
                texts.Add(Comment().Replace(await front.Door.ReadAsync(path) ?? "", ""));
            }
            catch (IOException)
            {
                // The connections may still show the servers. If they do not, the user is asked to name them.
            }
        }

        return [.. hosts, .. texts.SelectMany(HostsIn)];
    }

    private static IEnumerable<string> HostsIn(string text) =>
        Host().Matches(text).Select(match => NamedContainer.WithoutClusterDomain(match.Groups["host"].Value));

    private List<V1Pod> PodsAt(IEnumerable<OpenSocket> sockets) =>
        scope.PodsAt(sockets.Select(socket => $"{socket.Remote.Address}").ToHashSet());

    private IEnumerable<OpenSocket> Incoming(string pod) => Connections(pod, areAccepted: true);

    private IEnumerable<OpenSocket> Outgoing(string pod) => Connections(pod, areAccepted: false);

    private IEnumerable<OpenSocket> Connections(string pod, bool areAccepted)
    {
        var byRole = _sockets.GetValueOrDefault(pod, []).ToLookup(socket => socket.Role);
        var ports = byRole[SocketRole.Listening].Select(socket => socket.Local.Port).ToHashSet();
        return byRole[SocketRole.Connected].Where(socket => ports.Contains(socket.Local.Port) == areAccepted);
    }

    [GeneratedRegex(@"[\w./-]+\.(?:cfg|cnf|conf|ini|toml|ya?ml)\b")]
    private static partial Regex ConfigurationPath();

    [GeneratedRegex(@"^\s*[#;].*", RegexOptions.Multiline)]
    private static partial Regex Comment();

    // A word counts only where a host belongs, since a user or a database often has the name of some Service.
    [GeneratedRegex(@"(?:(?i:host|addr)\w*[ =:'""]{1,4}|@)(?<host>[\w.-]+)|\b(?<host>[\w.-]+)[: ]\d{4,5}\b", RegexOptions.CultureInvariant)]
    private static partial Regex Host();
}
