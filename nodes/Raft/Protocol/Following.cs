using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>The follower side of log replication (Raft paper, section 5.3).</summary>
internal sealed class Following(
    RaftOptions options, MemberTracker members, ReplicaLog log, Election election, Mail mail)
{
    /// <summary>True if replies are held until the acknowledged entries are durable.</summary>
    private readonly bool _answersWait = !options.IsPlanted(RaftMutants.AckBeforeDurable);

    /// <summary>
    /// Appends the leader's entries if our log matches at the preceding index. Otherwise rejects them with a hint.
    /// </summary>
    public void OnAppend(int from, in RaftMessage message)
    {
        log.HearCommit(message.Commit);
        if (!Holds(message.Index, message.LogTerm))
        {
            // Skip our entries whose term is higher than the leader's term at the probed index: they cannot match the
            // leader's log.
            var hint = ulong.Max(log.Commit, ulong.Min(message.Index, log.Entries.LastIndex));
            hint = log.Entries.HighestWithin(hint, message.LogTerm, log.Commit);
            mail.Reply(
                from, message,
                new RaftMessage
                {
                    Kind = RaftMessageKind.AppendReply, Term = election.Term, Index = message.Index,
                    AgreesAtMost = hint, LogTerm = log.Entries.Term(hint),
                },
                _answersWait);
            return;
        }

        var last = log.Accept(message.Entries.Span, message.Index);
        log.Advance(ulong.Min(message.Commit, last));
        log.HearTrim(message.Trim);
        Acknowledge(from, message.From, last);
    }

    public void OnHeartbeat(int from, in RaftMessage message)
    {
        log.HearCommit(message.Commit);

        // Commit only up to the leader's match index for us. Later entries may come from another leader.
        log.Advance(ulong.Min(message.Commit, ulong.Min(message.Index, log.Entries.LastIndex)));
        log.HearTrim(message.Trim);
        mail.Reply(
            from, message,
            new RaftMessage
            {
                Kind = RaftMessageKind.HeartbeatReply, Term = election.Term, Round = message.Round,
            });
    }

    /// <summary>Tells the leader that our log matches its log up to the given index.</summary>
    public void Acknowledge(int to, uint incarnation, ulong last) =>
        mail.Acknowledge(to, incarnation, election.Term, last, _answersWait);

    /// <summary>
    /// Performs the consistency check of section 5.3. Committed entries always match, by leader completeness (invariant
    /// R4).
    /// </summary>
    private bool Holds(ulong index, ulong term)
    {
        // A node without a configuration cannot accept entries. It needs a snapshot first.
        var entries = log.Entries;
        if (index > entries.LastIndex || members.Roster.Configuration.Members.IsEmpty)
        {
            return false;
        }

        if (options.IsPlanted(RaftMutants.AppendWithoutMatching))
        {
            return true;
        }

        var known = index >= entries.BaseIndex;
        var same = known && entries.Term(index) == term;
        Invariant.Holds(index > log.Commit || same || !known, "R4 leader completeness");
        return same || index <= log.Commit;
    }
}
