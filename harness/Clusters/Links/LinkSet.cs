using Testbed.Faults;

namespace Testbed.Harness.Clusters.Links;

/// <summary>The links that a fault affects, grouped by direction.</summary>
/// <param name="Name">The fault's target as shown in messages, such as <c>n1</c> or <c>n0,n1</c>.</param>
/// <param name="Towards">The target's incoming links.</param>
/// <param name="From">The target's outgoing links.</param>
internal sealed record LinkSet(string Name, IReadOnlyList<LinkPair> Towards, IReadOnlyList<LinkPair> From)
{
    public IReadOnlyList<LinkPair> All { get; } = [.. Towards, .. From];

    public IEnumerable<IReadOnlyList<LinkPair>> Directions => new[] { Towards, From }.Where(pairs => pairs.Count > 0);

    /// <summary>
    /// Returns true if every direction matches the predicate, or any direction if <c>isOneEnough</c> is set.
    /// </summary>
    public bool Show(Func<IReadOnlyList<LinkPair>, bool> shows, bool isOneEnough) =>
        isOneEnough ? Directions.Any(shows) : Directions.All(shows);

    /// <summary>Returns the links that a fault affects in a cluster of the given size.</summary>
    public static LinkSet Of(PlannedFault fault, int node, int nodes)
    {
        var reach = fault.Kind.Links
            ?? throw new InvalidOperationException($"{fault.Kind} is not a link fault");
        var (target, parties) = (fault.Target, Enumerable.Range(0, nodes + 1).ToList());
        var pairs = (from sink in parties
                     from source in parties
                     where reach.Covers(target, node, source, sink, nodes)
                     select (source, sink)).ToLookup(pair => IsThere(pair.sink));
        var name = target.Kind == TargetKind.Ring ? "nodes across the ring"
            : target.IsGroup ? target.ToString().Split('|')[0]
            : LinkPlan.NodeName(node);
        return new LinkSet(name, [.. pairs[true].Select(Named)], [.. pairs[false].Select(Named)]);

        bool IsThere(int party) => !target.IsGroup ? party == node
            : target.Kind == TargetKind.Ring || target.IsOnSide(party, nodes);
        LinkPair Named((int Source, int Sink) pair) => LinkPair.Of(pair.Source, pair.Sink, nodes);
    }

    /// <summary>Returns a copy without the given pairs.</summary>
    public LinkSet Without(IReadOnlyCollection<LinkPair> pairs) =>
        new(Name, [.. Towards.Except(pairs)], [.. From.Except(pairs)]);
}
