using Testbed.Checker;
using Testbed.Results;
using Testbed.Simulator;

namespace Testbed.Harness.Stores.BuiltIn;

/// <summary>
/// Describes the Raft store. Every node holds a full copy, and all writes go through the leader's log.
/// </summary>
internal sealed class RaftSystem : OwnNodeSystem
{
    public static SystemOption Reads { get; } = new()
    {
        Name = "--reads",
        Key = "reads",
        Help = "How a raft primary serves reads: 'index' checks with a quorum first; 'lease' skips the check while the primary's lease "
            + "is valid, and requires clock rates within 10 % of each other.",
        Words = ["index", "lease"],
        Refusal = "--reads lease is for --system raft: ecc has no primary that could hold a lease",
        OnAttach = AttachRule.MustAgree,
    };

    public override string Name => "raft";

    public override string Kind => "Raft replication";

    public override SystemFacts Facts { get; } = new()
    {
        Title = "Raft", IsLinearizable = true, HasLeader = true, IsPredicted = true,
        Promises = Promises.Linearizable.With(Promise.Converges).With(Promise.LinearizableScans),
        ElectionTimeout = "500 ms, or a closed connection",
    };

    public override IReadOnlyList<SystemOption> Options { get; } = [Reads, Transport];

    public override BuiltInNode BuiltIn { get; } = new RaftBuiltInNode();
}

internal sealed class RaftBuiltInNode : BuiltInNode
{
    public override SimulatedStrategy Simulated => SimulatedStrategy.Raft;

    public override bool ChangesMembers => true;

    /// <summary>
    /// Returns true if the node is a voter in every active Raft configuration. While a wiped node is being replaced,
    /// the outgoing configuration still lists its old incarnation, so the restarted node cannot vote in that
    /// configuration.
    /// </summary>
    public override bool Votes(NodeStatus status) =>
        status.Text("part") == "voter"
        && (Outgoing(status) is not { Length: > 0 } outgoing || outgoing.Contains(
            $"{status.Name}.{status.Text("incarnation")}"));

    /// <summary>
    /// Returns true if the node is ready, is a voter and has caught up, since a lagging voter would delay commits. The
    /// catch-up check is skipped during a membership change, when no node reports being caught up.
    /// </summary>
    public override bool Serves(NodeStatus status) =>
        base.Serves(status) && Votes(status)
        && (status.IsCaughtUp || Outgoing(status).Length > 0);

    public override bool Counts(NodeStatus leading, int node) =>
        Words(leading, "voters").Concat(Outgoing(leading)).Any(member =>
            member.StartsWith(FormattableString.Invariant($"n{node}."), StringComparison.Ordinal));

    public override int MembersIn(NodeStatus status) =>
        Math.Max(Words(status, "voters").Length, Outgoing(status).Length);

    private static string[] Outgoing(NodeStatus status) => Words(status, "voters_outgoing");

    private static string[] Words(NodeStatus status, string list) =>
        status.Text(list).Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
