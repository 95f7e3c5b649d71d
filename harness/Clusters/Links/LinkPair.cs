namespace Testbed.Harness.Clusters.Links;

/// <summary>The traffic from one endpoint to another, regardless of which side opened the connection.</summary>
/// <param name="Source">The sender: a node's name or <see cref="LinkPlan.Client"/>.</param>
/// <param name="Sink">The receiver.</param>
internal readonly record struct LinkPair(string Source, string Sink)
{
    /// <summary>Names a pair of parties. The index <paramref name="nodes"/> stands for the clients.</summary>
    public static LinkPair Of(int source, int sink, int nodes) => new(NameOf(source, nodes), NameOf(sink, nodes));

    /// <summary>Formats the pair in the link proxy's syntax, such as <c>n0>n1</c>.</summary>
    public override string ToString() => Source + ">" + Sink;

    private static string NameOf(int party, int nodes) => party == nodes ? LinkPlan.Client : LinkPlan.NodeName(party);
}
