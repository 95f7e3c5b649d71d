using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Exchanges accounts with other nodes to detect whether the cluster is LOST. An account is a node's report of its
/// current incarnation and of the voters that it knows.
/// </summary>
internal sealed class Accounts(
    RaftOptions options, ProtocolTime time, MemberTracker members, ReplicaLog log, Election election,
    Reconfiguration changes, Founding founding, Mail mail)
{
    private readonly LossWatch _loss = new(options.Nonce >> 1, options.IsPlanted(RaftMutants.SilenceIsLoss));

    /// <summary>
    /// The voter note saved by an earlier process. It is used until this process has a configuration.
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

    /// <summary>The voters known to this process or to its predecessor. Null if neither knows any.</summary>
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
    /// True if bootstrap must restart: too many founders died before the first election for it ever to succeed, and
    /// this node has not yet acted as a member.
    /// </summary>
    public bool MustBeginAnew => _loss.HasNeverBegun && !HasBegun;

    /// <summary>
    /// False for a founder at durability level "memory" that is still in term 0, so no other node can have relied on
    /// it. A cluster has no leader until a majority of its founders have left term 0.
    /// </summary>
    private bool HasBegun => !options.Volatile || members.Incarnation > 1 || election.Term > 0;

    /// <summary>
    /// False while this process has an unresolved founding promise. It may be about to become a founder, so it must not
    /// report that the founder's incarnation is dead.
    /// </summary>
    private bool IsCertain => members.Incarnation > 0 || founding.Promise == 0;

    /// <summary>Starts the timer for the periodic queries that are sent while there is no leader.</summary>
    public void Start() => _askedMicros = time.Now;

    /// <summary>
    /// Periodically requests an account from every node while there is no leader. The query is sent as a Join message,
    /// which members and nodes that cannot reply yet treat as an empty join request.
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

    /// <summary>Replies to a query with this node's incarnation and voter note.</summary>
    public void Give(int to, ulong question)
    {
        if (IsCertain)
        {
            mail.Send(to, new RaftMessage
            {
                Kind = RaftMessageKind.Account, Term = election.Term, Question = question,
                Payload = Note?.ToBytes() ?? default(ReadOnlyMemory<byte>),
            });
        }
    }

    /// <summary>Discards the accounts of any earlier cluster when this process becomes a founder.</summary>
    public void BeginPart() => _loss.Forget();

    /// <summary>Resets the voter note when this process discards an unused founder identity.</summary>
    public void GiveUpPart() => _former = VoterNote.OfFounders(options.Nodes);

    /// <summary>Records another node's account.</summary>
    public void Hear(int from, in RaftMessage account) =>
        _loss.Hear(from, account.Question, account.From, VoterNote.Read(account.Payload));
}
