using Testbed.Wire;

namespace Testbed.Raft.Membership;

/// <summary>
/// A cluster configuration: the slots of the voters and learners (Raft paper, section 6; thesis, 4.2 and 4.3).
/// </summary>
internal readonly record struct Configuration
{
    /// <summary>The voters. In a joint configuration, the voters of the new configuration.</summary>
    public PeerSet Incoming { get; init; }

    /// <summary>The voters of the old configuration. Empty unless the configuration is joint.</summary>
    public PeerSet Outgoing { get; init; }

    /// <summary>Members that receive the log and do not vote. Disjoint from all voters.</summary>
    public PeerSet Learners { get; init; }

    /// <summary>
    /// The voters that are being demoted. They still vote in the old configuration, and become learners when the joint
    /// configuration ends.
    /// </summary>
    public PeerSet LearnersNext { get; init; }

    /// <summary>
    /// True if the leader leaves this joint configuration automatically once the entry that created it is applied.
    /// </summary>
    public bool AutoLeave { get; init; }

    public bool IsJoint => !Outgoing.IsEmpty;

    /// <summary>The union of the incoming and outgoing voters.</summary>
    public PeerSet Voters => Incoming | Outgoing;

    public PeerSet Members => Voters | Learners;

    public JointQuorum Quorum => new(new MajorityQuorum(Incoming), new MajorityQuorum(Outgoing));

    /// <summary>
    /// Checks invariant R10: a member has one role at a time, and only a joint configuration has pending changes.
    /// </summary>
    public void Check()
    {
        Invariant.Holds((Learners & Voters).IsEmpty, "R10 one part per member");
        Invariant.Holds((Outgoing & ~Incoming).Contains(LearnersNext), "R10 one part per member");
        Invariant.Holds(IsJoint || !AutoLeave, "R10 one part per member");
    }

    /// <summary>
    /// Checks invariant R11: every quorum of this configuration intersects every quorum of the next. This holds if at
    /// most one voter changes, or if the change enters or leaves a joint configuration that includes the other
    /// configuration's voter set.
    /// </summary>
    public void CheckNext(in Configuration next)
    {
        const string Id = "R11 successive quorums meet";
        if (IsJoint)
        {
            Invariant.Holds(!next.IsJoint && next.Incoming == Incoming, Id);
        }
        else if (next.IsJoint)
        {
            Invariant.Holds(next.Outgoing == Incoming, Id);
        }
        else
        {
            Invariant.Holds((Incoming ^ next.Incoming).Count <= 1, Id);
        }

        Invariant.Holds(!next.Incoming.IsEmpty, Id);
    }
}
