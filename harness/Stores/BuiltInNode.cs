using Testbed.Client;
using Testbed.Simulator;

namespace Testbed.Harness.Stores;

/// <summary>
/// The part of a store that exists only if its nodes run <c>testbed-node</c>. Such a node reports its build, bytes,
/// members and progress, injects disk and clock faults itself, is told its own address for each peer, and rejoins
/// without help after it has lost its data. Each protocol adds the meaning of its nodes' status.
/// </summary>
internal abstract class BuiltInNode
{
    public const int PortInUse = 69;

    /// <summary>The code with which a node must exit when its disk fails.</summary>
    public int DiskFailedCode => 74;

    /// <summary>The further arguments of a node in a container.</summary>
    public IReadOnlyList<string> ContainerArguments => ["--listen", "*"];

    /// <summary>The name of an image that is built from the program.</summary>
    public string Repository => "testbed-node";

    /// <summary>The simulator's strategy that runs the same core.</summary>
    public abstract SimulatedStrategy Simulated { get; }

    /// <summary>True if the store supports adding and removing nodes and transferring leadership.</summary>
    public virtual bool ChangesMembers => false;

    /// <summary>
    /// True if the nodes can be reset to an empty state after unrecoverable data loss (the LOST state).
    /// </summary>
    public virtual bool CanReset => false;

    /// <summary>Returns true if a node's exit code says that its port was taken.</summary>
    public bool IsPortTaken(int? exitCode) => exitCode == PortInUse;

    /// <summary>
    /// Returns true if a node with this status is a voter that has all the state it ever acknowledged.
    /// </summary>
    public abstract bool Votes(NodeStatus status);

    /// <summary>
    /// Returns true if a node with this status is fully serving, so that another node may be taken down.
    /// </summary>
    public virtual bool Serves(NodeStatus status) => status.Text("ready") == "1";

    /// <summary>Returns true if the given leader status lists the node as a voter.</summary>
    public virtual bool Counts(NodeStatus leading, int node) => true;

    /// <summary>Returns the member count in a node's status, or 0 if it is not reported.</summary>
    public virtual int MembersIn(NodeStatus status) => 0;

    /// <summary>Connects to each node, so that it can show its own copy of a key without a client.</summary>
    public List<NodeProbe> Connect(IEnumerable<string> addresses, string? certificates) =>
        [.. addresses.Select(address => new NodeProbe(address, certificates))];

    /// <summary>
    /// Returns an error message if a node's wire protocol version differs from the harness's, or the node is too old.
    /// Otherwise returns null. A node of another wire version would reject the client until it times out.
    /// </summary>
    /// <param name="any">True to check all responding nodes, and false to check only the first.</param>
    public async Task<string?> WireMismatchAsync(
        IEnumerable<string> addresses, string? certificates, bool any, CancellationToken cancel)
    {
        using var probe = new GrpcNodeProbe(certificates);
        return await WireMismatchAsync(probe, addresses, any, cancel);
    }

    /// <summary>Checks for a version mismatch using an existing probe.</summary>
    public async Task<string?> WireMismatchAsync(
        INodeProbe probe, IEnumerable<string> addresses, bool any, CancellationToken cancel)
    {
        foreach (var address in addresses)
        {
            if (!await probe.IsServingAsync(address, cancel))
            {
                continue;
            }

            if (await probe.WireRefusalAsync(address, cancel) is { } refusal)
            {
                return $"{address}: {refusal}; use the same version for the harness and the nodes";
            }

            if (await probe.StatusAsync(address, cancel) is { IsTooOld: true })
            {
                return $"{address}: {NodeStatus.TooOld}";
            }

            if (!any)
            {
                return null;
            }
        }

        return null;
    }
}
