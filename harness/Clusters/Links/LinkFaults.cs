using Testbed.Faults;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Links;

/// <summary>The links that a fault affects, and its effect on them.</summary>
internal sealed record LinkRules(LinkSet Links, LinkEffect Effect)
{
    /// <summary>
    /// The effect on each directed link. A per-node rate limit applies only at the target node's end of the link.
    /// </summary>
    public IEnumerable<(LinkPair Pair, LinkEffect Effect)> ByPair =>
    [
        .. Links.Towards.Select(pair => (pair, Effect with { Egress = 0 })),
        .. Links.From.Select(pair => (pair, Effect with { Ingress = 0 })),
    ];
}

/// <summary>Provides the faults that are injected through the link proxy.</summary>
internal static class LinkFaults
{
    /// <param name="proxy">Returns the running cluster's link controller, or null if it has no proxy.</param>
    /// <param name="isUp">Returns true if a node's process runs and is not paused.</param>
    public static IEnumerable<FaultProvider> Of(Func<LinkController?> proxy, Func<int, bool> isUp)
    {
        return FaultKinds.All.Where(kind => kind.NeedsLinkProxy).Select(kind => new FaultProvider(
            kind,
            (fault, node, cancel) => Links(kind).InjectAsync(fault, node, cancel),
            (fault, node, cancel) => Links(kind).HealAsync(fault, node, cancel, fault.Target.IsGroup || isUp(node)))
        {
            Prepare = launch => launch with { LinkProxy = true },
        });

        LinkController Links(FaultKind kind) => proxy() ?? throw new NodeControlException(
            $"{kind} needs a cluster whose links run through the link proxy");
    }

    /// <summary>
    /// Builds the proxy command that applies the given faults. Effects on the same directed link are combined.
    /// </summary>
    public static string Command(IEnumerable<LinkRules> faults)
    {
        var rules = faults.SelectMany(fault => fault.ByPair)
            .GroupBy(rule => rule.Pair, rule => rule.Effect)
            .Select(rule => $"{rule.Key}:{rule.Aggregate((one, other) => one + other)}")
            .Order(StringComparer.Ordinal);
        return string.Join(' ', rules.Prepend("rules"));
    }
}
