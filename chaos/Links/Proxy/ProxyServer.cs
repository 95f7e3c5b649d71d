using System.Net;
using System.Net.Sockets;

namespace Testbed.Links;

/// <summary>All links of a cluster and the rules they obey. Its end resets every connection.</summary>
internal sealed class ProxyServer : IAsyncDisposable
{
    /// <summary>Who dials a shared address and is none of its parties.</summary>
    public const string Others = "others";

    /// <summary>Who dials a shared address and cannot be named: a client that a node has sent there.</summary>
    public const string Client = "client";

    private readonly IReadOnlyDictionary<IPAddress, string>? _parties;
    private readonly Dictionary<Link, Listener> _listeners = [];
    private readonly PortMirrors? _mirrors;

    /// <summary>Throws <see cref="AddressTakenException"/> at the first address that is taken.</summary>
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

    /// <summary>In the order of the command line.</summary>
    public IReadOnlyList<Link> Links { get; }

    private IEnumerable<LinkConnection> Connections => Links.SelectMany(link => link.Connections);

    public string AddressOf(Link link) => _listeners[link].Address;

    /// <summary>Puts these rules in the place of all former ones, for living connections too.</summary>
    public void Apply(IReadOnlyDictionary<string, LinkRule> rules)
    {
        Board.Swap(rules);
        Connections.ToList().ForEach(connection => connection.Obey(Board.Current));
        RefreshPorts();
    }

    /// <summary>Probes every target now instead of at the next poll.</summary>
    public void RefreshPorts() => _mirrors?.Refresh();

    /// <summary>Resets the living connections of some pairs once; returns how many there were.</summary>
    public int Reset(IEnumerable<string> pairs)
    {
        var numbers = pairs.Select(pair => Board.PairOf(pair)).ToHashSet();
        return Connections.Count(connection => connection.IsOf(numbers) && connection.Abort());
    }

    public async ValueTask DisposeAsync()
    {
        _mirrors?.Dispose();
        await Task.WhenAll(_listeners.Values.Distinct().Select(listener => listener.DisposeAsync().AsTask()))
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Where several parties dial one address, each connection goes over the link of whoever dials.
    /// </summary>
    private async Task RouteAsync(Link[] links, Socket client, CancellationToken stop)
    {
        // Finding the process takes too long for the thread that carries all bytes.
        await Task.Yield();
        var (from, door) = ((IPEndPoint)client.RemoteEndPoint!, links[0].Spec);
        var party = (_parties is { Count: > 0 } ? _parties.GetValueOrDefault(from.Address)
            : Dialler.PartyOf(from, door.Listen, [door.To, .. links.Select(link => link.Spec.From)])) ?? Client;
        var link = Array.Find(links, l => l.Spec.From == party) ?? Array.Find(links, l => l.Spec.From == Others);
        await (link?.CarryAsync(client, stop) ?? Task.CompletedTask).ConfigureAwait(false);
    }
}
