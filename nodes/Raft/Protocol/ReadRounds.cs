using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Confirms leadership for linearizable reads (ReadIndex; section 8 and thesis, 6.4). The leader sends a numbered round
/// of heartbeats and waits for a quorum to acknowledge it. Every heartbeat carries the latest round number.
/// </summary>
internal sealed class ReadRounds(
    RaftOptions options, ProtocolTime time, MemberTracker members, ReplicaLog log, Election election,
    Contacts contacts, Mail mail)
{
    private readonly Answer[] _answers = new Answer[PeerSet.Slots];

    /// <summary>Counts the acknowledgements of new rounds, to order them by arrival.</summary>
    private ulong _places;

    /// <summary>The time at which a round was last confirmed, or was started with no other round in flight.</summary>
    private long _progressMicros;

    /// <summary>
    /// The number of the latest round. It never decreases within a process, so replies from different terms cannot be
    /// confused.
    /// </summary>
    public ulong Latest { get; private set; }

    /// <summary>The highest round that a quorum has confirmed.</summary>
    public ulong Confirmed { get; private set; }

    /// <summary>The time at which an unconfirmed round is resent to all members.</summary>
    public long DueMicros =>
        Latest > Confirmed ? _progressMicros + options.ReadTimeoutMicros : long.MaxValue;

    /// <summary>Starts a new term as leader. Rounds from earlier terms must not confirm reads in this term.</summary>
    public void BeginLeadership()
    {
        Latest++;
        Confirmed = Latest;
    }

    /// <summary>
    /// Starts a read round. A quorum's acknowledgement proves that this node was leader when the round began, so the
    /// commit index at that time covers every earlier completed write. To save work on both sides, only a minimal
    /// quorum is contacted unless its replies are late.
    /// </summary>
    public ulong Begin()
    {
        _progressMicros = Latest == Confirmed ? time.Now : _progressMicros;
        Latest++;
        SendHeartbeats(QuickestQuorum());
        Confirm();
        return Latest;
    }

    /// <summary>Resends the round to all members if the replies are late.</summary>
    public void Tick()
    {
        if (time.Now >= DueMicros)
        {
            _progressMicros = time.Now;
            SendHeartbeats(members.Roster.Configuration.Members);
        }
    }

    /// <summary>Sends heartbeats with the commit index and the latest round number.</summary>
    public void SendHeartbeats(PeerSet slots)
    {
        foreach (var slot in slots)
        {
            if (slot != members.Self)
            {
                mail.SendToSlot(slot, new RaftMessage
                {
                    Kind = RaftMessageKind.Heartbeat, Term = election.Term, Index = members[slot].Match,
                    Commit = log.Commit, Trim = log.Trim, Round = Latest,
                });
            }
        }
    }

    public void Answered(int slot, ulong round)
    {
        round = options.IsPlanted(RaftMutants.StaleReadRound) ? Latest : round;
        ref var answer = ref _answers[slot];
        if (round > answer.Round && round <= Latest)
        {
            answer = new Answer(round, ++_places);
            Confirm();
        }
    }

    /// <summary>Clears a slot's acknowledgement when the slot gets a new member or this node becomes leader.</summary>
    public void Forget(int slot) => _answers[slot] = default;

    /// <summary>Recomputes the confirmed round after an acknowledgement or a membership change.</summary>
    public void Confirm()
    {
        Span<ulong> rounds = stackalloc ulong[PeerSet.Slots];
        foreach (var slot in members.Roster.Configuration.Voters)
        {
            rounds[slot] = slot == members.Self ? Latest : _answers[slot].Round;
        }

        var confirmed = members.Roster.Configuration.Quorum.CommittedIndex(rounds);
        if (confirmed > Confirmed)
        {
            (Confirmed, _progressMicros) = (confirmed, time.Now);
        }
    }

    private PeerSet QuickestQuorum()
    {
        var configuration = members.Roster.Configuration;
        var asked = members.Self >= 0 ? PeerSet.Of(members.Self) : default;
        while (configuration.Quorum.Result(asked, default) != VoteResult.Won)
        {
            var best = -1;
            foreach (var slot in configuration.Voters & ~asked)
            {
                best = best < 0 || IsQuicker(slot, best) ? slot : best;
            }

            asked |= PeerSet.Of(best);
        }

        return asked;
    }

    // Prefer the member that acknowledged the latest round first. Disconnected members rank last.
    private bool IsQuicker(int slot, int other)
    {
        var isCutOff = contacts.IsCutOff(slot);
        if (isCutOff != contacts.IsCutOff(other))
        {
            return !isCutOff;
        }

        var (one, two) = (_answers[slot], _answers[other]);
        return one.Round == two.Round ? one.Place < two.Place : one.Round > two.Round;
    }

    /// <summary>
    /// The latest round that a member has acknowledged, and the arrival order of that acknowledgement. A lower
    /// <c>Place</c> means an earlier arrival.
    /// </summary>
    private readonly record struct Answer(ulong Round, ulong Place);
}
