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

    /// <summary>They differ, and had stopped coming closer.</summary>
    [JsonStringEnumMemberName("differ")]
    Differ,

    /// <summary>They were still coming closer when the time was up: undecided.</summary>
    [JsonStringEnumMemberName("unsettled")]
    Unsettled,
}

/// <summary>The keys on which one node disagrees with most others, and one of them.</summary>
public sealed record ReplicaDifference(string Node, long Keys, string Key, string Holds, string OthersHold)
{
    /// <summary>Of those keys, the ones whose value fails its checksum.</summary>
    public long CorruptKeys { get; init; }
}

[JsonConverter(typeof(JsonStringEnumConverter<ReplicaGapKind>))]
public enum ReplicaGapKind
{
    [JsonStringEnumMemberName("down")]
    Down,

    /// <summary>The node was removed from the cluster, and is no replica any more.</summary>
    [JsonStringEnumMemberName("no-member")]
    NoMember,

    [JsonStringEnumMemberName("catching-up")]
    CatchingUp,

    /// <summary>The node runs, but gave no answer for some keys or for all.</summary>
    [JsonStringEnumMemberName("silent")]
    Silent,
}

/// <summary>A node that was not compared, or not on all keys.</summary>
/// <param name="Keys">How many keys a silent node did not answer.</param>
public sealed record ReplicaGap(string Node, ReplicaGapKind Kind, long Keys = 0)
{
    public override string ToString() => Kind switch
    {
        ReplicaGapKind.Down => $"{Node} is down",
        ReplicaGapKind.NoMember => $"{Node} is not a member",
        ReplicaGapKind.CatchingUp => $"{Node} is still catching up",
        _ => Invariant($"{Node} gave no answer for {Keys:N0} of the keys"),
    };
}

/// <summary>What the nodes held when each was asked alone, at the end of a run.</summary>
public sealed record ReplicaComparison(ReplicaState State)
{
    public string? WhyNot { get; init; }

    /// <summary>All answers were equal, but one leader may have given them all.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AgreeWithoutLocalReads { get; init; }

    /// <summary>The nodes that were compared.</summary>
    public IReadOnlyList<string> Nodes { get => field ?? []; init; }

    /// <summary>The others: they were down, were no members, or gave no answer.</summary>
    public IReadOnlyList<string> Unasked { get => field ?? []; init; }

    /// <summary>Why nodes were not compared, or only in part; empty in runs of earlier releases.</summary>
    public IReadOnlyList<ReplicaGap> Gaps { get => field ?? []; init; }

    /// <summary>Every member of the cluster answered for every key.</summary>
    [JsonIgnore]
    public bool IsComplete => Gaps.All(gap => gap.Kind == ReplicaGapKind.NoMember) && Unasked.Count == Gaps.Count;

    /// <summary>Those that showed a value that fails its checksum, even if all others showed it too.</summary>
    public IReadOnlyList<string> Corrupt { get => field ?? []; init; }

    /// <summary>Keys that lie on at least two of the compared nodes.</summary>
    public long Keys { get; init; }

    /// <summary>How long keys that differed were asked for again.</summary>
    public long WaitedNs { get; init; }

    public IReadOnlyList<ReplicaDifference> Differences { get => field ?? []; init; }

    /// <summary>The replicas differ, and no answer changed during the whole time that they had to settle.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool StoodStill { get; init; }

    /// <summary>Where replicas differ: by node, the newest write whose value it holds, such as <c>1.35</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? LastWrites { get; init; }

    public static ReplicaComparison NotCompared(string why) => new(ReplicaState.NotCompared) { WhyNot = why };

    /// <summary>One sentence, to follow the word "replicas".</summary>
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
        ReplicaState.Equal => Invariant($"equal on {Nodes.Count} nodes, all {Keys:N0} keys")
            + (WaitedNs > 0 ? Invariant($", after {WaitedNs / 1e9:0.0} s") : ""),
        _ => (State == ReplicaState.Unsettled ? "still catching up" : "differ")
            + Invariant($" after {WaitedNs / 1e9:0} s: ")
            + string.Join(", ", Differences.Select(node => Invariant($"{node.Node} on {node.Keys:N0}")))
            + Invariant($" of {Keys:N0} keys")
            + string.Concat(Differences.Take(1).Select(node =>
                $"; {node.Key} is {Named(node.Holds)} on {node.Node} and {Named(node.OthersHold)} elsewhere")),
    };

    /// <summary>The bare name of a write would read like a decimal number.</summary>
    private static string Named(string holding) => holding is [>= '0' and <= '9', ..] ? "from write " + holding : holding;
}
