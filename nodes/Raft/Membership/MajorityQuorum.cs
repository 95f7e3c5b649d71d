namespace Testbed.Raft.Membership;

/// <summary>
/// A set of voters that decides by majority. An empty set approves everything, so a joint quorum with one empty voter
/// set reduces to a simple majority of the other set.
/// </summary>
internal readonly record struct MajorityQuorum(PeerSet Voters)
{
    /// <summary>The committed index of an empty quorum, which commits every entry.</summary>
    public const ulong Everything = ulong.MaxValue;

    public int Needed => Voters.Count / 2 + 1;

    /// <summary>
    /// Returns the highest index that a majority has acknowledged (section 5.3). <paramref name="acknowledged"/> is
    /// indexed by slot, and holds 0 for a voter that has not responded.
    /// </summary>
    public ulong CommittedIndex(ReadOnlySpan<ulong> acknowledged)
    {
        if (Voters.IsEmpty)
        {
            return Everything;
        }

        // Insertion sort in descending order, which is fastest for so few voters.
        Span<ulong> largest = stackalloc ulong[Voters.Count];
        var filled = 0;
        foreach (var slot in Voters)
        {
            var at = filled++;
            for (; at > 0 && largest[at - 1] < acknowledged[slot]; at--)
            {
                largest[at] = largest[at - 1];
            }

            largest[at] = acknowledged[slot];
        }

        return largest[Needed - 1];
    }

    /// <summary>Tallies a vote (section 5.2). Responses from non-voters are ignored.</summary>
    public VoteResult Result(PeerSet granted, PeerSet refused)
    {
        if (Voters.IsEmpty)
        {
            return VoteResult.Won;
        }

        var yes = (Voters & granted).Count;
        var open = (Voters & ~(granted | refused)).Count;
        return yes >= Needed ? VoteResult.Won : yes + open >= Needed ? VoteResult.Pending : VoteResult.Lost;
    }
}
