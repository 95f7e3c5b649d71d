namespace Testbed.Raft.Membership;

/// <summary>
/// A quorum that needs a majority of both the new and the old voters (Raft paper, section 6). Either voter set may be
/// empty, and the sets may overlap.
/// </summary>
internal readonly record struct JointQuorum(MajorityQuorum Incoming, MajorityQuorum Outgoing)
{
    /// <summary>The highest index that both majorities have acknowledged.</summary>
    public ulong CommittedIndex(ReadOnlySpan<ulong> acknowledged) =>
        ulong.Min(Incoming.CommittedIndex(acknowledged), Outgoing.CommittedIndex(acknowledged));

    /// <summary>
    /// Tallies an election. Winning requires a majority in both voter sets; losing in either set loses the election.
    /// </summary>
    public VoteResult Result(PeerSet granted, PeerSet refused)
    {
        var incoming = Incoming.Result(granted, refused);
        var outgoing = Outgoing.Result(granted, refused);
        if (incoming == VoteResult.Lost || outgoing == VoteResult.Lost)
        {
            return VoteResult.Lost;
        }

        return incoming == outgoing ? incoming : VoteResult.Pending;
    }
}
