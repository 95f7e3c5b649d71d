using System.Net;
using System.Net.Sockets;

namespace Testbed.Links;

/// <summary>Owns all links of a cluster and their rules. Disposal resets every connection.</summary>
internal sealed class ProxyServer : IAsyncDisposable
{
    /// <summary>
    /// The source name of the fallback link, used for callers that have no link of their own on a shared address.
    /// </summary>
    public const string Others = "others";

    /// <summary>
    /// The source name given to an unidentified caller on a shared address, such as a client redirected by a node.
    /// </summary>
    public const string Client = "client";

    private readonly IReadOnlyDictionary<IPAddress, string>? _parties;
    private readonly Dictionary<Link, Listener> _listeners = [];
    private readonly PortMirrors? _mirrors;

    /// <summary>Starts all listeners. Throws <see cref="AddressTakenException"/> if an address is in use.</summary>
    public ProxyServer(
        IReadOnlyList<LinkSpec> links, IReadOnlyDictionary<IPAddress, string>? parties = null,
        bool mirrorsPorts = false)
    {
        _parties = parties;
        Board = new RuleBoard(links);
        Links = [.. links.Select(spec => new Link(spec, Board))];
        foreach (var shared in Links.GroupBy(link => link.Spec.Listen.Port == 0 ? link : (object)link.Spec.Listen))
        {
            var (first, isAlone) = (shared.First(), shared.Count() == 1);
            var listener = new Listener(
                first.Spec.Listen, "link " + first.Spec.Name, isAlone ? Link.MaxConnections : int.MaxValue,
                isAlone ? first.CarryAsync : (client, stop) => RouteAsync([.. shared], client, stop));
            shared.ToList().ForEach(link => _listeners[link] = listener);
        }

        _mirrors = mirrorsPorts ? new PortMirrors(_listeners) : null;
    }

    public RuleBoard Board { get; }

    public PauseWatch Pauses { get; init; } = new(TimeProvider.System);

    /// <summary>The links, in command-line order.</summary>
    public IReadOnlyList<Link> Links { get; }

    private IEnumerable<LinkConnection> Connections => Links.SelectMany(link => link.Connections);

    public string AddressOf(Link link) => _listeners[link].Address;

    /// <summary>Replaces all rules. The new rules also apply to open connections.</summary>
    public void Apply(IReadOnlyDictionary<string, LinkRule> rules)
    {
        Board.Swap(rules);
        Connections.ToList().ForEach(connection => connection.Obey(Board.Current));
        RefreshPorts();
    }

    /// <summary>Probes every target now instead of at the next poll.</summary>
    public void RefreshPorts() => _mirrors?.Refresh();

    /// <summary>Resets the open connections of the given pairs once, and returns their number.</summary>
    public int Reset(IEnumerable<string> pairs)
    {
        var numbers = pairs.Select(pair => Board.PairOf(pair)).ToHashSet();
        return Connections.Count(connection => connection.IsOf(numbers) && connection.Abort());
    }

    public async ValueTask DisposeAsync()
    {
        _mirrors?.Dispose();
        await Task.WhenAll(_listeners.Values.Distinct().Select(listener => listener.DisposeAsync().AsTask()));
    }

    /// <summary>Routes a connection on a shared address to the link of the party that opened it.</summary>
    private async Task RouteAsync(Link[] links, Socket client, CancellationToken stop)
    {
        // The process lookup is too slow to run on the thread that forwards all traffic.
        await Task.Yield();
        var (from, door) = ((IPEndPoint)client.RemoteEndPoint!, links[0].Spec);
        var party = (_parties is { Count: > 0 } ? _parties.GetValueOrDefault(from.Address)
            : Dialler.PartyOf(from, door.Listen, [door.To, .. links.Select(link => link.Spec.From)])) ?? Client;
        var link = Array.Find(links, l => l.Spec.From == party) ?? Array.Find(links, l => l.Spec.From == Others);
        await (link?.CarryAsync(client, stop) ?? Task.CompletedTask);
    }
}
