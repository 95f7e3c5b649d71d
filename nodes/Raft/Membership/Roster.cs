using Testbed.Wire;

namespace Testbed.Raft.Membership;

/// <summary>
/// An immutable configuration together with the member id in each slot. <see cref="ConfigurationChanger"/> creates the
/// next roster. A member keeps its slot until it is removed.
/// </summary>
internal sealed class Roster
{
    /// <summary>The member ids, indexed by slot. A free slot holds <see cref="MemberId.None"/>.</summary>
    private readonly MemberId[] _members;

    internal Roster(in Configuration configuration, ReadOnlySpan<MemberId> members, PeerSet entered)
    {
        Configuration = configuration;
        Entered = entered;
        _members = members.ToArray();
        Configuration.Check();
        Invariant.Holds(configuration.Members.Contains(entered), "R10 one part per member");
        for (var slot = 0; slot < PeerSet.Slots; slot++)
        {
            var seated = _members[slot] != MemberId.None;
            Invariant.Holds(seated == configuration.Members.Contains(slot), "R10 one part per member");
            Invariant.Holds(!seated || SlotOf(_members[slot]) == slot, "R10 one part per member");
        }
    }

    public static Roster Empty { get; } = new(default, new MemberId[PeerSet.Slots], default);

    public Configuration Configuration { get; }

    /// <summary>
    /// The members added by the change that produced this roster. The state of their logs is unknown.
    /// </summary>
    public PeerSet Entered { get; }

    /// <summary>The member ids, indexed by slot.</summary>
    internal ReadOnlySpan<MemberId> Members => _members;

    public MemberId this[int slot] => _members[slot];

    /// <summary>Returns a member's slot, or -1 if it is not in the roster.</summary>
    public int SlotOf(MemberId member) =>
        member == MemberId.None ? -1 : _members.AsSpan().IndexOf(member);

    /// <summary>
    /// Returns the slot of the given node in the incoming voter set, or -1 if the node is not in that set.
    /// </summary>
    public int VoterOn(NodeId node)
    {
        foreach (var slot in Configuration.Incoming)
        {
            if (_members[slot].Node == node)
            {
                return slot;
            }
        }

        return -1;
    }

    /// <summary>
    /// Builds the roster that a snapshot or a log's first record describes. Returns false if the record is
    /// inconsistent.
    /// </summary>
    public static bool TryRestore(RosterRecord record, out Roster roster)
    {
        roster = Empty;
        var members = new MemberId[PeerSet.Slots];
        var seats = new Seats(members);
        if (!seats.TryTake(record.Voters, out var incoming)
            || !seats.TryTake(record.VotersOutgoing, out var outgoing)
            || !seats.TryTake(record.Learners, out var learners)
            || !seats.TryTake(record.LearnersNext, out var next))
        {
            return false;
        }

        var fits = (learners & (incoming | outgoing)).IsEmpty && (outgoing & ~incoming).Contains(next)
            && (!outgoing.IsEmpty || !record.AutoLeave)
            && (!incoming.IsEmpty || (outgoing | learners).IsEmpty);
        if (fits)
        {
            var configuration = new Configuration
            {
                Incoming = incoming, Outgoing = outgoing, Learners = learners, LearnersNext = next,
                AutoLeave = record.AutoLeave,
            };
            roster = new Roster(configuration, members, configuration.Members);
        }

        return fits;
    }

    /// <summary>Returns the form stored in snapshots: one sorted list of members per role.</summary>
    public RosterRecord ToRecord() => new()
    {
        Voters = Of(Configuration.Incoming),
        VotersOutgoing = Of(Configuration.Outgoing),
        Learners = Of(Configuration.Learners),
        LearnersNext = Of(Configuration.LearnersNext),
        AutoLeave = Configuration.AutoLeave,
    };

    /// <summary>Returns the members in the given slots, sorted by member id.</summary>
    public MemberId[] Of(PeerSet slots)
    {
        var members = new MemberId[slots.Count];
        var count = 0;
        foreach (var slot in slots)
        {
            members[count++] = _members[slot];
        }

        Array.Sort(members);
        return members;
    }

    /// <summary>Assigns slots to members in order of appearance.</summary>
    private ref struct Seats(Span<MemberId> members)
    {
        private readonly Span<MemberId> _members = members;
        private int _taken;

        public bool TryTake(ReadOnlySpan<MemberId> list, out PeerSet slots)
        {
            slots = default;
            foreach (var member in list)
            {
                var slot = _members[.._taken].IndexOf(member);
                if (slot < 0)
                {
                    if (member == MemberId.None || _taken == PeerSet.Slots)
                    {
                        return false;
                    }

                    slot = _taken++;
                    _members[slot] = member;
                }
                else if (slots.Contains(slot))
                {
                    return false;
                }

                slots |= PeerSet.Of(slot);
            }

            return true;
        }
    }
}

/// <summary>A roster without slot numbers, as stored in snapshots.</summary>
internal sealed record RosterRecord
{
    public MemberId[] Voters { get; init; } = [];

    public MemberId[] VotersOutgoing { get; init; } = [];

    public MemberId[] Learners { get; init; } = [];

    public MemberId[] LearnersNext { get; init; } = [];

    public bool AutoLeave { get; init; }
}
