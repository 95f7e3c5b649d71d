using System.Collections.ObjectModel;
using System.Globalization;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Machine.Timing;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Stores;

/// <summary>
/// The status fields that a node reports. Fields that the harness acts on have properties, and the rest are looked up
/// by name.
/// </summary>
internal sealed class NodeStatus(IEnumerable<KeyValuePair<string, string>> said)
    : ReadOnlyDictionary<string, string>(said.ToDictionary(StringComparer.Ordinal))
{
    /// <summary>The oldest release whose nodes the harness and today's nodes work with.</summary>
    public const string OldestRelease = "0.11.0";

    /// <summary>The line that refuses a node which <see cref="IsTooOld"/>. It follows the node's name.</summary>
    public const string TooOld =
        $"the node is older than Testbed {OldestRelease}; stop the cluster, and start it with a newer node program";

    /// <summary>
    /// True if the node predates <see cref="OldestRelease"/>. Nodes do not report their release, but that one added
    /// <c>store_used_bytes</c>. A node that is still reading its log reports neither field.
    /// </summary>
    public bool IsTooOld => ContainsKey("store_total_bytes") && !ContainsKey("store_used_bytes");

    public string Name => Text("node");

    public string Strategy => Text("strategy");

    public string Build => Text("build");

    /// <summary>The commit that the node program was built from.</summary>
    public string Source => Text("source");

    /// <summary>The node's role. A built-in node reports it among its fields.</summary>
    public RoleObservation Seen { get => field ?? new(ReportedRole) { Term = Number("term") }; private init; }

    public bool IsLeader => Seen.Role == NodeRole.Primary;

    public string KnownLeader => Text("leader");

    public long Term => Seen.Term ?? 0;

    public long? AppliedIndex => Number("applied_index");

    public long SnapshotsInstalled => Number("snapshots_installed") ?? 0;

    /// <summary>True if the node has caught up on all writes that it missed.</summary>
    public bool IsCaughtUp => Text("caught_up") == "1";

    public bool IsRemoved => Text("part") == "removed";

    /// <summary>True if no membership change is in progress.</summary>
    public bool AreMembersSettled => Text("membership_changing") == "0" && Text("voters_outgoing").Length == 0;

    /// <summary>The rebuild progress, or null if the node does not report it.</summary>
    public RebuildStatus? Rebuild => Text("standing") is { Length: > 0 } standing
        ? new RebuildStatus(
            standing, Number("came_back_empty") == 1, Number("slots_ready") ?? 0, Number("slots") ?? 0,
            Number("rebuilt_bytes") ?? 0, Number("rebuild_read_bytes") ?? 0, Number("rebuild_ms") ?? 0,
            Number("rebuild_left_ms") ?? 0)
        : null;

    /// <summary>The node's self-reported resource usage, used for remote clusters.</summary>
    public NodeUse Use => new()
    {
        CpuSeconds = Number("cpu_micros") / 1e6,
        RssBytes = Number("rss_bytes"),
        WorkingSetBytes = Number("working_set_bytes"),
        DiskReadBytes = Number("disk_read_bytes"),
        DiskWriteBytes = Number("disk_write_bytes"),
    };

    private NodeRole ReportedRole => Text("role") switch
    {
        "leader" => NodeRole.Primary,
        "" => NodeRole.Unknown,
        _ => NodeRole.Replica,
    };

    /// <summary>Returns the status of an external store's node. Its fields are only for tables and files.</summary>
    public static NodeStatus Of(RoleObservation seen)
    {
        var word = seen.Role switch
        {
            NodeRole.Primary => "leader",
            NodeRole.Replica => "follower",
            NodeRole.Unknown => "",
            _ => seen.Role.ToString().ToLowerInvariant(),
        };
        return new([new("role", word), new("term", FormattableString.Invariant($"{seen.Term}"))]) { Seen = seen };
    }

    /// <summary>Wraps a built-in node's response. Returns null if there was no response.</summary>
    public static NodeStatus? Of(IReadOnlyDictionary<string, string>? said) =>
        said is null ? null : new(said);

    /// <summary>Queries a node's status. Returns null if the node does not respond in time.</summary>
    public static Task<NodeStatus?> AskAsync(
        INodeProbe probe, string address, TimeSpan timeout, TimeProvider time, CancellationToken cancel) =>
        time.WithinAsync(timeout, token => probe.StatusAsync(address, token), cancel);

    /// <summary>Returns the claimant with the highest term in a single poll, or null if there is none.</summary>
    public static int? Leader(IReadOnlyList<NodeStatus?> statuses) => Enumerable.Range(0, statuses.Count)
        .Where(node => statuses[node] is { IsLeader: true }).Cast<int?>().MaxBy(node => statuses[node!.Value]!.Term);

    /// <summary>Builds a sample row for a node. The timestamp is left at 0.</summary>
    public static NodeRow Row(string name, string state, NodeUse use, NodeStatus? status) => new(
        0, name, state, use.CpuSeconds, use.RssBytes, use.WorkingSetBytes, use.CacheBytes,
        status?.Number("network_rx_bytes"), status?.Number("network_tx_bytes"), use.InterfaceRxBytes,
        use.InterfaceTxBytes, use.DiskReadBytes, use.DiskWriteBytes,
        status?.Number("store_payload_bytes"), status?.Number("store_total_bytes"), status?.Number("store_keys"),
        status?.Text("role") ?? "", status?.Number("gc_heap_bytes"), status?.Number("log_allocated_bytes"),
        status?.Text("standing") ?? "", status?.Number("slots_ready"), status?.Number("rebuilt_bytes"),
        status?.Number("rebuild_read_bytes"), status?.Rebuild?.FullRedundancySeconds, status?.Number("narrow_keys"),
        status?.Number("store_used_bytes"))
    {
        Seen = status?.Seen,
    };

    /// <summary>
    /// Returns a copy with <c>caught_up</c> set from the readiness probe, because external stores do not report that
    /// field.
    /// </summary>
    public async Task<NodeStatus> WithReadinessAsync(
        INodeProbe probe, string address, TimeSpan timeout, TimeProvider time, CancellationToken cancel)
    {
        var isReady = await time.WithinAsync(timeout, token => probe.IsServingAsync(address, token), cancel);
        return new(new Dictionary<string, string>(this) { ["caught_up"] = isReady ? "1" : "0" }) { Seen = Seen };
    }

    /// <summary>
    /// Returns the highest incarnation number under which the node is a voter, or 0 if it is not a voter.
    /// </summary>
    public long Voter(int node) => IncarnationIn("voters", node);

    public bool IsMember(int node) =>
        Voter(node) > 0 || IncarnationIn("voters_outgoing", node) > 0 || IncarnationIn("learners", node) > 0;

    /// <summary>
    /// Returns the node's newest incarnation in a list such as <c>n0.1 n2.3</c>, or 0 if it is not listed.
    /// </summary>
    public long IncarnationIn(string list, int node) => Text(list).Split(' ')
        .Select(word => word.Split('.') is [var name, var life] && name == FormattableString.Invariant($"n{node}")
            && long.TryParse(life, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                ? number : 0)
        .Max();

    /// <summary>Returns a field's value, or an empty string if the field is missing.</summary>
    public string Text(string name) => TryGetValue(name, out var text) ? text : "";

    /// <summary>Returns a field as an integer, or null if it is missing or not a number.</summary>
    public long? Number(string name) =>
        long.TryParse(Text(name), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? number : null;
}
