using System.Collections.Concurrent;
using Testbed.Faults;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Clusters.Links;

/// <summary>
/// Imposes a network on the links between sites, and reads what crossed them. A reading is null if the proxy does not
/// answer, which the node host reports.
/// </summary>
internal sealed class SiteLinks(LinkController proxy, SiteNetwork network)
{
    private readonly IReadOnlyList<LinkRules> _rules = RulesOf(network);
    private readonly ConcurrentDictionary<int, (int Node, long Bytes)> _restarts = new();
    private readonly ConcurrentDictionary<int, SiteCatchUp> _catchUps = new();

    public SiteNetwork Network => network;

    /// <summary>The finished catch-ups, in the order of their faults.</summary>
    public IReadOnlyList<SiteCatchUp> CatchUps => [.. _catchUps.Values.OrderBy(each => each.FaultId)];

    private IReadOnlyList<LinkPair> Crossing => [.. _rules.SelectMany(rule => rule.Links.All)];

    /// <summary>Returns one rule for each direction between two sites, whose links share its bandwidth.</summary>
    public static IReadOnlyList<LinkRules> RulesOf(SiteNetwork network)
    {
        var directions = network.Sites.Pairs.SelectMany(pair => new[] { pair, (One: pair.Other, Other: pair.One) });
        return [.. directions.Select((direction, index) =>
        {
            var roundTrip = network.RoundTripBetween(direction.One, direction.Other);
            var effect = new LinkEffect(Stalls: false, roundTrip.TotalMilliseconds / 2);
            if (network.BytesPerSecond is { } limit)
            {
                effect = effect with { Trunk = index + 1, TrunkBytesPerSecond = limit };
            }

            var pairs = PairsOf(network.Sites, direction.One, direction.Other);
            return new LinkRules(new LinkSet(network.Sites.NameOf(direction.Other), pairs, []), effect);
        })];
    }

    /// <summary>Throws <see cref="NodeControlException"/> if the proxy does not take the rules.</summary>
    public async Task ImposeAsync()
    {
        await proxy.SetNetworkAsync([.. _rules.Where(rule => rule.Effect != default)]);
        await FindBypassesAsync();
    }

    public async Task LiftAsync() =>
        await proxy.SetNetworkAsync([]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Looks once for connections that cross sites without the proxy. They become flaws of the run.</summary>
    public Task FindBypassesAsync() =>
        proxy.Bypasses?.ScanNetworkAsync(new LinkSet("the sites", Crossing, [])) ?? Task.CompletedTask;

    /// <summary>Returns the bytes that have crossed sites since the cluster started.</summary>
    public Task<long?> CrossedBytesAsync() => BytesAsync(Crossing);

    /// <summary>Reads the delays that the proxy has added since each link's rule last changed.</summary>
    public async Task<SiteDelays?> DelaysAsync() =>
        await ReadAsync("delays") is { } delays ? new SiteDelays(delays, network.Sites, delays.Delays(Crossing)) : null;

    /// <summary>Begins to count the bytes of a node's catch-up. Call it while the node is still down.</summary>
    public async Task BeginCatchUpAsync(int faultId, int node)
    {
        if (await BytesAsync(CrossingAt(node)) is { } bytes)
        {
            _restarts[faultId] = (node, bytes);
        }
    }

    public async Task EndCatchUpAsync(int faultId)
    {
        if (_restarts.TryRemove(faultId, out var restart) && await BytesAsync(CrossingAt(restart.Node)) is { } bytes)
        {
            _catchUps[faultId] = new SiteCatchUp(faultId, LinkPlan.NodeName(restart.Node), bytes - restart.Bytes);
        }
    }

    /// <summary>Returns the links from the parties at one site to those at another.</summary>
    public static IReadOnlyList<LinkPair> PairsOf(SiteMap sites, int sourceSite, int sinkSite) =>
    [
        .. from source in sites.PartiesAt(sourceSite)
           from sink in sites.PartiesAt(sinkSite)
           select LinkPair.Of(source, sink, sites.Nodes),
    ];

    private List<LinkPair> CrossingAt(int node)
    {
        var name = LinkPlan.NodeName(node);
        return [.. Crossing.Where(pair => pair.Source == name || pair.Sink == name)];
    }

    private async Task<long?> BytesAsync(IReadOnlyList<LinkPair> pairs) =>
        (await ReadAsync("counters"))?.Sum(pairs).Bytes;

    private async Task<ProxyCounters?> ReadAsync(string command)
    {
        try
        {
            return await proxy.AskAsync(command, CancellationToken.None);
        }
        catch (NodeControlException)
        {
            return null;
        }
    }
}

/// <summary>One reading of the delays between sites.</summary>
/// <param name="all">The statistics of all links that cross sites.</param>
internal sealed class SiteDelays(ProxyCounters delays, SiteMap sites, PairDelays all)
{
    /// <inheritdoc cref="PairDelays.WhyTooLate"/>
    public string? WhyTooLate => all.WhyTooLate;

    /// <summary>Returns the measured round trip, or null unless both directions had traffic.</summary>
    public long? RoundTripNanos(int site, int other)
    {
        var there = delays.Delays(SiteLinks.PairsOf(sites, site, other));
        var back = delays.Delays(SiteLinks.PairsOf(sites, other, site));
        return there.Pieces > 0 && back.Pieces > 0 ? (long)((there.MedianMillis + back.MedianMillis) * 1e6) : null;
    }
}
