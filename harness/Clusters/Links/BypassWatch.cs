using System.Collections.Concurrent;
using System.Net;
using Testbed.Faults;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Stores;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Clusters.Links;

/// <summary>A route to a node that bypasses the link proxy.</summary>
/// <param name="From">The connecting node, or null for a UDP port, whose senders are unknown.</param>
/// <param name="Name">The port's name in the store description, or null if it is not declared there.</param>
internal sealed record Bypass(int? From, int To, int Port, string? Name)
{
    /// <summary>The value of <see cref="From"/> for a client program.</summary>
    public const int Client = -1;

    public override string ToString() => (From, Name) switch
    {
        (null, _) => $"n{To} receives UDP on {Placeholder}, but the link proxy carries only TCP",
        (Client, _) => Invariant($"the client connects directly to port {Port} of n{To}, bypassing the link proxy; ")
            + $"make it use only the addresses in its init message, or have nodes advertise {{reach_{Name ?? "NAME"}}}",
        (_, null) => Invariant($"n{From} dials port {Port} of n{To} directly, but the store description does not declare that port; ")
            + "make it a placeholder such as {bus_port}, and have other nodes dial {reach_bus}",
        _ => $"n{From} dials {Placeholder} of n{To} directly; in the store description, have other nodes dial "
            + $"{{reach_{Name}}}, or {{reach_host}} and {{reach_{Name}_port}}",
    };

    private string Placeholder =>
        Name == NodePlace.ClientPort ? "the client port {port}" : $"the {Name} port {{{Name}_port}}";
}

/// <summary>
/// Monitors an external store's sockets during link faults. If any connection bypasses the proxy, the fault was not
/// injected as planned.
/// </summary>
/// <param name="places">The nodes' listening addresses, as seen by the nodes.</param>
/// <param name="look">Returns one list of open sockets per node, including the node's sidecars, followed by one list
/// for the client programs. Must not throw.</param>
internal sealed class BypassWatch(
    IReadOnlyList<NodePlace> places, Func<Task<IReadOnlyList<OpenSocket>[]>> look, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    // Sleep nine times as long as each socket scan took, so that scanning uses at most 10% of the time.
    private const int RestPerLook = 9;

    private readonly ConcurrentDictionary<int, (CancellationTokenSource End, Task Watching)> _watches = new();
    private readonly ConcurrentDictionary<string, Cause> _found = new();

    /// <summary>
    /// Returns true if the named node depends on redirection, but Linux denied it. Such a node may also hide its
    /// sockets, so a scan that finds no bypass proves nothing.
    /// </summary>
    public Func<string, bool> WasRedirectDenied { get; init; } = _ => false;

    /// <summary>The first bypass detected for each port.</summary>
    public IReadOnlyList<Cause> Found => [.. _found.Values.OrderBy(cause => cause.Detail, StringComparer.Ordinal)];

    public static IEnumerable<Bypass> Find(
        IReadOnlyList<NodePlace> places, IReadOnlyList<OpenSocket>[] sockets, LinkSet links)
    {
        foreach (var (to, place) in places.Index())
        {
            var others = Enumerable.Range(0, sockets.Length).Where(party =>
                links.All.Contains(new(NameOf(party), NameOf(to)))
                || links.All.Contains(new(NameOf(to), NameOf(party)))).ToList();
            var host = IPEndPoint.Parse(place.Address).Address;
            foreach (var server in sockets[to].Where(socket => socket.Role != SocketRole.Connected && others.Count > 0))
            {
                var port = server.Local.Port;
                var name = place.Listeners.FirstOrDefault(each => IPEndPoint.Parse(each.Value).Port == port).Key;
                if (server.Role == SocketRole.Datagrams && name is not (null or NodePlace.ClientPort))
                {
                    yield return new Bypass(null, to, port, name);
                }

                foreach (var from in others.Where(node => server.Role == SocketRole.Listening
                    && sockets[node].Any(socket => Dials(socket, host, port))))
                {
                    yield return new Bypass(from == places.Count ? Bypass.Client : from, to, port, name);
                }
            }
        }

        string NameOf(int party) => party == places.Count ? LinkPlan.Client : LinkPlan.NodeName(party);
    }

    public void Begin(PlannedFault fault, LinkSet links)
    {
        var end = new CancellationTokenSource();
        _watches[fault.Id] = (end, Task.Run(() => WatchAsync(fault, links, end.Token)));
    }

    /// <summary>Scans the links between sites once, since a scan would disturb the measurement.</summary>
    public Task ScanNetworkAsync(LinkSet links) => ScanAsync(links, "the network between sites", faultId: null);

    /// <summary>Stops monitoring a fault. At least one scan completes, however short the fault was.</summary>
    public async Task EndAsync(PlannedFault fault)
    {
        if (_watches.TryRemove(fault.Id, out var watch))
        {
            await watch.End.CancelAsync();
            await watch.Watching;
        }
    }

    public void Dispose() => _watches.Values.ToList().ForEach(watch => watch.End.Cancel());

    /// <summary>
    /// Returns true if the socket is connected to the given host and port. A local process is reachable at any address
    /// of the machine, whereas a container has its own address.
    /// </summary>
    private static bool Dials(OpenSocket socket, IPAddress host, int port) =>
        socket is { Role: SocketRole.Connected, Remote: var there } && there.Port == port
        && (IPAddress.IsLoopback(host)
            ? IPAddress.IsLoopback(there.Address) || there.Address.Equals(socket.Local.Address)
            : there.Address.Equals(host));

    private async Task WatchAsync(PlannedFault fault, LinkSet links, CancellationToken end)
    {
        do
        {
            var begun = time.GetTimestamp();
            await ScanAsync(links, Invariant($"fault {fault.Id} ({fault.Kind})"), fault.Id);
            await Task.Delay(Interval + (time.GetElapsedTime(begun) * RestPerLook), time, end)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (!end.IsCancellationRequested);
    }

    private async Task ScanAsync(LinkSet links, string subject, int? faultId)
    {
        var nodes = links.All.Where(pair => pair.Source != LinkPlan.Client && pair.Sink != LinkPlan.Client)
            .SelectMany(pair => new[] { pair.Source, pair.Sink }).Distinct();
        if (nodes.FirstOrDefault(WasRedirectDenied) is { } denied)
        {
            Report(nameof(WasRedirectDenied), $"Linux forbids the harness to trace {denied}, so its connections were not "
                + "redirected; keep the store in the foreground and dumpable, give the harness the capability "
                + "SYS_PTRACE, or use {reach} or {peers} in the store description");
            return;
        }

        foreach (var bypass in Find(places, await look(), links))
        {
            Report(bypass.Name ?? "", bypass.ToString());
        }

        void Report(string key, string reason) =>
            _found.TryAdd(key, new Cause(CauseKind.FaultNotAsPlanned, $"{subject} was incomplete: {reason}") { Fault = faultId });
    }
}
