using System.Text.Json.Serialization;
using static System.FormattableString;

namespace Testbed.Results;

[JsonConverter(typeof(JsonStringEnumConverter<ReplicaState>))]
public enum ReplicaState
{
    [JsonStringEnumMemberName("not-compared")]
    NotCompared,

    [JsonStringEnumMemberName("equal")]
    Equal,

    /// <summary>The replicas differ and have stopped converging.</summary>
    [JsonStringEnumMemberName("differ")]
    Differ,

    /// <summary>The replicas were still converging at the timeout, so the result is undecided.</summary>
    [JsonStringEnumMemberName("unsettled")]
    Unsettled,
}

/// <summary>The number of keys on which a node disagrees with the majority, with one example.</summary>
public sealed record ReplicaDifference(string Node, long Keys, string Key, string Holds, string OthersHold)
{
    /// <summary>The number of differing keys whose value fails its checksum.</summary>
    public long CorruptKeys { get; init; }
}

[JsonConverter(typeof(JsonStringEnumConverter<ReplicaGapKind>))]
public enum ReplicaGapKind
{
    [JsonStringEnumMemberName("down")]
    Down,

    /// <summary>The node was removed from the cluster and is no longer a replica.</summary>
    [JsonStringEnumMemberName("no-member")]
    NoMember,

    [JsonStringEnumMemberName("catching-up")]
    CatchingUp,

    /// <summary>The node is running, but did not respond for some or all keys.</summary>
    [JsonStringEnumMemberName("silent")]
    Silent,

    /// <summary>The node is configured to stay behind, so it is expected to differ.</summary>
    [JsonStringEnumMemberName("delayed")]
    Delayed,

    /// <summary>The node is a former primary that is read-only, and does not follow its successor.</summary>
    [JsonStringEnumMemberName("detached")]
    Detached,
}

/// <summary>A node that was partly or entirely excluded from the replica comparison.</summary>
/// <param name="Keys">The number of keys for which a silent node did not respond.</param>
public sealed record ReplicaGap(string Node, ReplicaGapKind Kind, long Keys = 0)
{
    public override string ToString() => Kind switch
    {
        ReplicaGapKind.Down => $"{Node} is down",
        ReplicaGapKind.NoMember => $"{Node} is not a member",
        ReplicaGapKind.CatchingUp => $"{Node} is still catching up",
        ReplicaGapKind.Delayed => $"{Node} is delayed on purpose",
        ReplicaGapKind.Detached => $"{Node} does not follow the primary",
        _ => Invariant($"{Node} did not respond for {Keys:N0} of the keys"),
    };
}

/// <summary>The result of reading from each node individually at the end of a run and comparing the data.</summary>
public sealed record ReplicaComparison(ReplicaState State)
{
    public string? WhyNot { get; init; }

    /// <summary>True if all responses matched, but they may all have come from the leader.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AgreeWithoutLocalReads { get; init; }

    /// <summary>The nodes that were compared.</summary>
    public IReadOnlyList<string> Nodes { get => field ?? []; init; }

    /// <summary>The nodes that were not compared because they were down, not members or unresponsive.</summary>
    public IReadOnlyList<string> Unasked { get => field ?? []; init; }

    /// <summary>The reasons why nodes were not fully compared. Empty in runs from earlier releases.</summary>
    public IReadOnlyList<ReplicaGap> Gaps { get => field ?? []; init; }

    /// <summary>True if every cluster member that should be up to date responded for every key.</summary>
    [JsonIgnore]
    public bool IsComplete =>
        Gaps.All(gap => gap.Kind is ReplicaGapKind.NoMember or ReplicaGapKind.Delayed) && Unasked.Count == Gaps.Count;

    /// <summary>The nodes that returned a value with a bad checksum, even if all nodes returned that value.</summary>
    public IReadOnlyList<string> Corrupt { get => field ?? []; init; }

    /// <summary>The number of keys stored on at least two of the compared nodes.</summary>
    public long Keys { get; init; }

    /// <summary>The time spent rereading keys that differed.</summary>
    public long WaitedNs { get; init; }

    public IReadOnlyList<ReplicaDifference> Differences { get => field ?? []; init; }

    /// <summary>True if the replicas differ and no value changed during the entire wait for convergence.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool StoodStill { get; init; }

    /// <summary>The newest write that each node holds, such as <c>1.35</c>. Set only if the replicas differ.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? LastWrites { get; init; }

    public static ReplicaComparison NotCompared(string why) => new(ReplicaState.NotCompared) { WhyNot = why };

    /// <summary>Describes the result in one sentence, which is printed after the word "replicas".</summary>
    public string Describe()
    {
        List<string> clauses = [DescribeState()];
        if (Corrupt.Count > 0)
        {
            clauses.Add("corrupt values on " + string.Join(", ", Corrupt));
        }

        clauses.AddRange(Gaps.Select(gap => gap.ToString()));
        if (Gaps.Count == 0 && Unasked.Count > 0 && State != ReplicaState.NotCompared)
        {
            clauses.Add("not compared: " + string.Join(", ", Unasked));
        }

        return string.Join("; ", clauses);
    }

    private string DescribeState() => State switch
    {
        ReplicaState.NotCompared => "not compared: " + WhyNot,
        ReplicaState.Equal when Gaps.Any(gap => gap.Kind == ReplicaGapKind.Silent) =>
            Invariant($"equal where they responded, on {Keys:N0} keys"),
        ReplicaState.Equal => Invariant($"equal on {Nodes.Count} nodes, all {Keys:N0} keys")
            + (WaitedNs > 0 ? Invariant($", after {WaitedNs / 1e9:0.0} s") : ""),
        _ => (State == ReplicaState.Unsettled ? "still catching up" : "differ")
            + Invariant($" after {WaitedNs / 1e9:0} s: ")
            + string.Join(", ", Differences.Select(node => Invariant($"{node.Node} on {node.Keys:N0}")))
            + Invariant($" of {Keys:N0} keys")
            + string.Concat(Differences.Take(1).Select(node =>
                $"; {node.Key} is {Named(node.Holds)} on {node.Node} and {Named(node.OthersHold)} elsewhere")),
    };

    /// <summary>Adds a prefix to a write's ID, which would otherwise look like a decimal number.</summary>
    private static string Named(string holding) => holding is [>= '0' and <= '9', ..] ? "from write " + holding : holding;
}
