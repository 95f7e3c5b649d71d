namespace Testbed.Harness.Systems;

/// <summary>
/// What nodes of an external store need beyond their arguments. Whoever starts them asks here; the built-in
/// stores need none of it.
/// </summary>
internal interface INodeNeeds
{
    /// <summary>The port for other nodes, where that is not the one for clients.</summary>
    const string PeerPort = "peer";

    /// <summary>Names of the ports that each node needs besides the one for clients.</summary>
    IReadOnlyList<string> MorePorts { get; }

    /// <summary>
    /// Variables of a node's environment; null takes one away, and a name that ends with <c>*</c> stands for
    /// all that begin so.
    /// </summary>
    IReadOnlyDictionary<string, string?> Environment(NodeStart node);

    /// <summary>Texts of files in a node's data directory that must be there when it first starts.</summary>
    IReadOnlyDictionary<string, string> Files(NodeStart node);

    /// <summary>
    /// A line of shell that starts a node's program, which it gets with its arguments as <c>$@</c>; null: it
    /// is started as it is.
    /// </summary>
    string? Shell(NodeStart node);

    /// <summary>Helper processes that run with a node as long as the cluster is there, by name.</summary>
    IReadOnlyDictionary<string, IReadOnlyList<string>> Sidecars(NodeStart node);

    /// <summary>
    /// Runs the setup steps after all nodes have started, such as forming the cluster. Null when they are
    /// done, else one line that says why not.
    /// </summary>
    Task<string?> FormAsync(IReadOnlyList<NodePlace> places, CancellationToken cancel);
}
