namespace Testbed.Raft.Membership;

/// <summary>
/// Computes the roster that results from a configuration change, or the reason for rejecting the change. The methods
/// are pure: the result takes effect only when the caller adopts it. A rejected change yields the old roster.
/// </summary>
internal static class ConfigurationChanger
{
    /// <summary>Applies a change as a simple or a joint change, depending on its transition and size.</summary>
    public static ChangeError Apply(Roster now, in ConfigurationChange change, out Roster next)
    {
        if (change.LeavesJoint)
        {
            return LeaveJoint(now, out next);
        }

        return change.EntersJoint
            ? EnterJoint(now, change.AutoLeave, change.Changes.Span, out next)
            : Simple(now, change.Changes.Span, out next);
    }

    /// <summary>
    /// Changes the configuration in one step. At most one voter may be added or removed (thesis, 4.1); any number of
    /// learners may change.
    /// </summary>
    public static ChangeError Simple(Roster now, ReadOnlySpan<MemberChange> changes, out Roster next)
    {
        next = now;
        if (now.Configuration.IsJoint)
        {
            return ChangeError.SimpleInJoint;
        }

        var draft = new RosterDraft(now, stackalloc MemberId[PeerSet.Slots]);
        var error = draft.Apply(changes);
        if (error != ChangeError.None)
        {
            return error;
        }

        var made = draft.Seal(autoLeave: false);
        if ((now.Configuration.Incoming ^ made.Configuration.Incoming).Count > 1)
        {
            return ChangeError.NeedsJoint;
        }

        next = made;
        return ChangeError.None;
    }

    /// <summary>
    /// Enters a joint configuration (Raft paper, section 6). The current voters become the outgoing voter set, and the
    /// changes are applied to the incoming voter set.
    /// </summary>
    public static ChangeError EnterJoint(
        Roster now, bool autoLeave, ReadOnlySpan<MemberChange> changes, out Roster next)
    {
        next = now;
        if (now.Configuration.IsJoint)
        {
            return ChangeError.AlreadyJoint;
        }

        if (now.Configuration.Incoming.IsEmpty)
        {
            return ChangeError.NothingToJoin;
        }

        var draft = new RosterDraft(now, stackalloc MemberId[PeerSet.Slots]);
        draft.Join();
        var error = draft.Apply(changes);
        next = error == ChangeError.None ? draft.Seal(autoLeave) : now;
        return error;
    }

    /// <summary>
    /// Leaves a joint configuration. Only the incoming voters remain voters, and demoted voters become learners.
    /// </summary>
    public static ChangeError LeaveJoint(Roster now, out Roster next)
    {
        next = now;
        if (!now.Configuration.IsJoint)
        {
            return ChangeError.NotJoint;
        }

        var draft = new RosterDraft(now, stackalloc MemberId[PeerSet.Slots]);
        draft.Leave();
        next = draft.Seal(autoLeave: false);
        return ChangeError.None;
    }
}
