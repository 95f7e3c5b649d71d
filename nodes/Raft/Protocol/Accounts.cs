using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Exchanges status reports (<c>Account</c> messages) with other nodes to detect whether the cluster is LOST. Each
/// report contains the sender's current incarnation and its latest known voter set.
/// </summary>
internal sealed class Accounts(
    RaftOptions options, ProtocolTime time, MemberTracker members, ReplicaLog log, Election election,
    Reconfiguration changes, Founding founding, Mail mail)
{
    private readonly LossWatch _loss = new(options.Nonce >> 1, options.IsPlanted(RaftMutants.SilenceIsLoss));

    /// <summary>
    /// The voter set that was persisted before this node restarted. It is used until this process has a configuration.
    /// </summary>
    private VoterNote? _former = VoterNote.Read(options.FormerNote);
    private VoterNote? _note;
    private Roster? _noted;
    private long _askedMicros;

    /// <summary>
    /// True if a majority of voters have permanently lost their state, so no leader can ever be elected (invariant
    /// R16).
    /// </summary>
    public bool IsLost => _loss.IsLost && election.Leader == RaftProtocol.None;

    /// <summary>The latest known voter set, which may date from before a restart, or null if none is known.</summary>
    public VoterNote? Note
    {
        get
        {
            var configuration = members.Roster.Configuration;
            if (configuration.Members.IsEmpty)
            {
                _former ??= founding.Promise == 0 ? null : VoterNote.OfFounders(options.Nodes);
                _former = members.Incarnation > 1 && _former is { HasBegun: false }
                    ? _former with { HasBegun = true } : _former;
                return _former;
            }

            if (_note is null || _noted != members.Roster || _note.AsOf != changes.InForceUpTo
                || _note.Logged != log.LastConfiguration || _note.HasBegun != HasBegun)
            {
                _noted = members.Roster;
                _note = new VoterNote(
                    changes.InForceUpTo, log.LastConfiguration, members.Roster.Of(configuration.Incoming),
                    members.Roster.Of(configuration.Outgoing), HasBegun);
            }

            return _note;
        }
    }

    /// <summary>
    /// True if bootstrap must restart: so many initial members died before the first election that no leader can be
    /// elected, and this node has not yet acted as a member.
    /// </summary>
    public bool MustBeginAnew => _loss.HasNeverBegun && !HasBegun;

    /// <summary>
    /// True if other nodes may have relied on this node's state. It is false only for an initial member that is
    /// still in term 0. No leader can exist until a majority of the initial members have left term 0.
    /// </summary>
    private bool HasBegun => members.Incarnation > 1 || election.Term > 0;

    /// <summary>
    /// True if this process knows whether it is a member. While its bootstrap vote is unresolved it may still become an
    /// initial member, so it must not send a report that would imply that this member is dead.
    /// </summary>
    private bool IsCertain => members.Incarnation > 0 || founding.Promise == 0;

    /// <summary>Starts the timer for the periodic queries that are sent while there is no leader.</summary>
    public void Start() => _askedMicros = time.Now;

    /// <summary>
    /// Periodically requests a status report from every node while there is no leader. The query is encoded as a Join
    /// message without a nonce, so a node that does not answer it treats it as an empty join request.
    /// </summary>
    public void Ask()
    {
        if (time.Now - _askedMicros < options.ElectionTimeoutMicros / 2)
        {
            return;
        }

        _askedMicros = time.Now;
        var question = _loss.Ask();
        if (IsCertain)
        {
            _loss.Hear(options.Self.Index, question, members.Incarnation, Note);
        }

        for (var node = 0; node < Limits.Nodes; node++)
        {
            if (node != options.Self.Index)
            {
                mail.Send(node, new RaftMessage
                {
                    Kind = RaftMessageKind.Join, Term = election.Term, AccountQuestion = question,
                });
            }
        }
    }

    /// <summary>Replies to a status query with this node's incarnation and latest known voter set.</summary>
    public void Give(int to, ulong question)
    {
        if (IsCertain)
        {
            var account = new RaftMessage
            {
                Kind = RaftMessageKind.Account, Term = election.Term, Question = question,
                Payload = Note?.ToBytes() ?? default(ReadOnlyMemory<byte>),
            };

            // An incarnation that was given up would return after a crash, unless the log says so.
            mail.Send(to, account, afterDurable: members.Incarnation == 0);
        }
    }

    /// <summary>Discards conclusions about any earlier cluster after this process bootstraps a new one.</summary>
    public void BeginPart() => _loss.Forget();

    /// <summary>
    /// Resets the voter set to the initial members after a bootstrap that failed before the first election.
    /// </summary>
    public void GiveUpPart() => _former = VoterNote.OfFounders(options.Nodes);

    /// <summary>Records another node's status report.</summary>
    public void Hear(int from, in RaftMessage account) =>
        _loss.Hear(from, account.Question, account.From, VoterNote.Read(account.Payload));
}
