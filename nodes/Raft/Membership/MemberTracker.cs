using Testbed.Wire;

namespace Testbed.Raft.Membership;

/// <summary>
/// Tracks the active configuration, this process's identity in it, and each member's replication progress and vote, by
/// slot. It does not allocate after <see cref="Adopt"/>.
/// </summary>
internal sealed class MemberTracker(int windowMessages, long windowBytes, NodeId self = default)
{
    private readonly ReplicaProgress[] _progress = new ReplicaProgress[PeerSet.Slots];

    /// <summary>The slots whose in-flight window is allocated. The next member in a slot reuses the window.</summary>
    private PeerSet _made;

    /// <summary>The members that granted and refused the current vote. The two sets are disjoint.</summary>
    private PeerSet _granted;
    private PeerSet _refused;

    /// <summary>The active configuration, from the latest applied change.</summary>
    public Roster Roster { get; private set; } = Roster.Empty;

    /// <summary>
    /// This node's incarnation, or 0 if it has not joined a cluster. It is set only once (invariant R8: a node that has
    /// lost its state never resumes its previous incarnation).
    /// </summary>
    public uint Incarnation { get; private set; }

    /// <summary>This node's slot in the roster, or -1 if it is not a member.</summary>
    public int Self { get; private set; } = -1;

    /// <summary>The replication progress of the member in a slot. Undefined for an unused slot.</summary>
    public ref ReplicaProgress this[int slot] => ref _progress[slot];

    /// <summary>Sets this process's incarnation, which must not change afterwards (invariant R8).</summary>
    public void TakePart(uint incarnation)
    {
        Invariant.Holds(Incarnation == 0 || Incarnation == incarnation, "R8 one vote per term");
        SetIncarnation(incarnation);
    }

    /// <summary>
    /// Resets the incarnation and membership after a bootstrap that failed before the first election.
    /// </summary>
    public void GiveUpPart()
    {
        Incarnation = 0;
        Restore(Roster.Empty, 1);
    }

    /// <summary>Restores the incarnation that is recorded in the log.</summary>
    public void RecoverPart(uint incarnation, int founders)
    {
        SetIncarnation(incarnation);
        if (incarnation == 1 && Roster.Configuration.Members.IsEmpty)
        {
            Found(founders);
        }
        else if (incarnation == 0)
        {
            // The node lost its state earlier and has not been readmitted yet.
            Restore(Roster.Empty, 1);
        }
    }

    /// <summary>
    /// Installs the initial configuration, in which all initial members are voters. It is implicit and has no log
    /// entry.
    /// </summary>
    public void Found(int nodes)
    {
        var voters = VoterNote.OfFounders(nodes).Incoming;
        var sane = Roster.TryRestore(new RosterRecord { Voters = voters }, out var roster);
        Invariant.Holds(sane, "R10 one part per member");
        Restore(roster, 1);
    }

    /// <summary>Activates a new roster. New members are first probed at index <paramref name="next"/>.</summary>
    public void Adopt(Roster roster, ulong next)
    {
        var (from, to) = (Roster.Configuration, roster.Configuration);
        if (!from.Members.IsEmpty)
        {
            from.CheckNext(to);
        }

        foreach (var slot in from.Members & to.Members)
        {
            Invariant.Holds(Roster[slot] == roster[slot], "R11 successive quorums meet");
        }

        Invariant.Holds((from.Members | roster.Entered).Contains(to.Members), "R11 successive quorums meet");
        Enter(roster, next);
    }

    /// <summary>Replaces all tracked state with the roster from a snapshot.</summary>
    public void Restore(Roster roster, ulong next)
    {
        Roster = Roster.Empty;
        ResetVotes();
        Invariant.Holds(roster.Entered == roster.Configuration.Members, "R10 one part per member");
        Enter(roster, next);
    }

    /// <summary>Returns the highest index that a quorum of voters has acknowledged.</summary>
    public ulong CommittedIndex(bool ignoresOutgoing = false)
    {
        var configuration = Roster.Configuration;
        Span<ulong> acknowledged = stackalloc ulong[PeerSet.Slots];
        foreach (var slot in configuration.Voters)
        {
            acknowledged[slot] = _progress[slot].Match;
        }

        return ignoresOutgoing ? configuration.Quorum.Incoming.CommittedIndex(acknowledged)
            : configuration.Quorum.CommittedIndex(acknowledged);
    }

    public void ResetVotes() => (_granted, _refused) = (default, default);

    /// <summary>Records a member's vote. Only its first response counts.</summary>
    public void RecordVote(int slot, bool granted)
    {
        var one = PeerSet.Of(slot) & ~(_granted | _refused);
        if (granted)
        {
            _granted |= one;
        }
        else
        {
            _refused |= one;
        }
    }

    /// <summary>
    /// Returns the result of the vote in the active configuration, with the numbers of granted and refused votes.
    /// </summary>
    public VoteResult TallyVotes(out int granted, out int refused)
    {
        var configuration = Roster.Configuration;
        granted = (_granted & configuration.Voters).Count;
        refused = (_refused & configuration.Voters).Count;
        return configuration.Quorum.Result(_granted, _refused);
    }

    private void Enter(Roster roster, ulong next)
    {
        foreach (var slot in roster.Entered & ~_made)
        {
            _progress[slot] = new ReplicaProgress(windowMessages, windowBytes);
        }

        foreach (var slot in roster.Entered)
        {
            _progress[slot].Begin(next);
        }

        // A new member must not inherit the vote of the slot's previous member.
        var stayed = roster.Configuration.Members & ~roster.Entered;
        (_granted, _refused) = (_granted & stayed, _refused & stayed);
        _made |= roster.Entered;
        Roster = roster;
        SetIncarnation(Incarnation);
    }

    private void SetIncarnation(uint incarnation) =>
        (Incarnation, Self) = (incarnation, Roster.SlotOf(new MemberId(self, incarnation)));
}
