namespace Testbed.Raft.Membership;

/// <summary>
/// A quorum that needs a majority of both the new and the old voters (section 6). Either half may be empty, and the
/// halves may overlap.
/// </summary>
internal readonly record struct JointQuorum(MajorityQuorum Incoming, MajorityQuorum Outgoing)
{
    /// <summary>The highest index that both majorities have acknowledged.</summary>
    public ulong CommittedIndex(ReadOnlySpan<ulong> acknowledged) =>
        ulong.Min(Incoming.CommittedIndex(acknowledged), Outgoing.CommittedIndex(acknowledged));

    /// <summary>
    /// Tallies a vote. It is won if it is won in both halves, and lost as soon as it is lost in either.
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
