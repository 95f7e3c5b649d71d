namespace Testbed.Raft.Membership;

/// <summary>The kind of change to a member. The numeric values are stored in log entries.</summary>
internal enum MemberChangeKind : byte
{
    /// <summary>Adds a voter, or promotes a learner.</summary>
    Voter = 0,

    Remove = 1,

    /// <summary>Leaves the member unchanged. The entry only carries data for higher layers.</summary>
    Annotate = 2,

    /// <summary>Adds a learner, which receives the log but does not vote, or demotes a voter.</summary>
    Learner = 3,
}

internal readonly record struct MemberChange(MemberChangeKind Kind, MemberId Member);

/// <summary>How a configuration change goes from the old configuration to the new one.</summary>
internal enum Transition : byte
{
    /// <summary>Uses a single step if only one member changes, and <see cref="JointAutoLeave"/> otherwise.</summary>
    Automatic = 0,

    /// <summary>Uses a joint configuration that the leader leaves automatically.</summary>
    JointAutoLeave = 1,

    /// <summary>Uses a joint configuration that lasts until an explicit proposal to leave it.</summary>
    JointExplicit = 2,
}

/// <summary>
/// A proposed configuration change. An empty change with the automatic transition is a request to leave the joint
/// configuration.
/// </summary>
internal readonly record struct ConfigurationChange(
    Transition Transition, ReadOnlyMemory<MemberChange> Changes)
{
    /// <summary>The change that ends a joint configuration.</summary>
    public static ConfigurationChange LeaveJoint => default;

    public bool LeavesJoint => Transition == Transition.Automatic && Changes.IsEmpty;

    public bool EntersJoint => Transition != Transition.Automatic || Changes.Length > 1;

    /// <summary>True if the change enters a joint configuration that ends without a further proposal.</summary>
    public bool AutoLeave => EntersJoint && Transition != Transition.JointExplicit;
}

/// <summary>The reason why a configuration change is rejected.</summary>
internal enum ChangeError : byte
{
    /// <summary>The change is valid.</summary>
    None,

    /// <summary>A joint configuration must be left before the next one is entered.</summary>
    AlreadyJoint,

    /// <summary>There is no joint configuration to leave.</summary>
    NotJoint,

    /// <summary>The only change allowed in a joint configuration is to leave it.</summary>
    SimpleInJoint,

    /// <summary>A configuration without voters cannot become joint.</summary>
    NothingToJoin,

    /// <summary>The change would remove all voters.</summary>
    NoVotersLeft,

    /// <summary>The old and new majorities might not intersect, so the change needs a joint configuration.</summary>
    NeedsJoint,

    /// <summary>The change type is not recognized.</summary>
    UnknownKind,

    /// <summary>The change would exceed the maximum number of members.</summary>
    TooManyMembers,
}
