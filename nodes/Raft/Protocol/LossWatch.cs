using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Detects that so many voters have lost their state that no quorum can ever form again (invariant R16; see
/// docs/design/raft.md for the argument). Nodes answer numbered queries with their incarnation and the voters that they
/// know. A voter counts as dead only if a later process of its node answers a query that was sent after we learned of
/// that voter. A missing reply proves nothing.
/// </summary>
internal sealed class LossWatch(ulong firstQuestion, bool silenceIsLoss = false)
{
    private readonly Account[] _accounts = new Account[Limits.Nodes];
    private readonly ulong _first = firstQuestion;

    /// <summary>The newest voter set that any node has reported.</summary>
    private VoterNote? _newest;
    private ulong _asked = firstQuestion;

    /// <summary>
    /// The last query sent before <see cref="_newest"/> was known. Only replies to later queries count.
    /// </summary>
    private ulong _since = firstQuestion;

    /// <summary>
    /// The number of the last query sent before the loss of quorum was detected, or 0 if a quorum may still be
    /// possible.
    /// </summary>
    private ulong _halted;

    /// <summary>True if the voters that still have their state can never form a quorum again.</summary>
    public bool IsLost { get; private set; }

    /// <summary>
    /// True if no quorum can form, but so many initial members stayed in term 0 that no leader can have been elected.
    /// No write was ever acknowledged, so it is safe to bootstrap a new cluster.
    /// </summary>
    public bool HasNeverBegun { get; private set; }

    /// <summary>Returns the number for a new query to all nodes.</summary>
    public ulong Ask() => ++_asked;

    /// <summary>Resets loss detection after this process joins a new cluster.</summary>
    public void Forget()
    {
        _newest = null;
        Doubt();
    }

    /// <summary>Records a node's reply, or our own state, and checks again whether the cluster is lost.</summary>
    public void Hear(int node, ulong question, uint incarnation, VoterNote? note)
    {
        ref var account = ref _accounts[node];
        if (question <= _first || question > _asked || question < account.Question)
        {
            return;
        }

        account = new Account(
            question, incarnation, note is not null, note?.Logged ?? 0, note is { HasBegun: true });
        if (note is not null && (_newest is null || IsNewer(note, _newest)))
        {
            if (_newest is null || !note.HasVotersOf(_newest) || !_newest.HasBegun)
            {
                Doubt();
            }

            _newest = note;
        }

        if (_newest is not null
            && (IsHalfLost(_newest.Incoming, stays: true) || IsHalfLost(_newest.Outgoing, stays: false)))
        {
            var hasBegun = Array.Exists(_accounts, told => told.HasBegun);
            (IsLost, HasNeverBegun) = (IsLost || hasBegun, !hasBegun);
        }
    }

    // A record with HasBegun set supersedes one without it, because a node that reported no incarnation may since have
    // completed the bootstrap.
    private static bool IsNewer(VoterNote one, VoterNote other) =>
        one.AsOf > other.AsOf || (one.HasBegun && !other.HasBegun);

    /// <summary>Invalidates the replies to all queries sent so far.</summary>
    private void Doubt() => (_since, _halted, IsLost, HasNeverBegun) = (_asked, 0, false, false);

    // The next membership change drops the outgoing voters of a joint configuration, and later quorums do not need
    // them. Losing a majority of the outgoing voters is therefore fatal only if that change cannot have been committed.
    private bool IsHalfLost(MemberId[] voters, bool stays)
    {
        if (voters.Length == 0)
        {
            return false;
        }

        var (over, known, silent) = (0, 0, 0);
        foreach (var voter in voters)
        {
            ref readonly var account = ref _accounts[voter.Node.Index];

            // If the incoming voters include a later incarnation of this node, then this outgoing voter was already
            // dead and cannot have received the next membership change.
            var isReplaced = !stays && Array.Exists(_newest!.Incoming,
                life => life.Node == voter.Node && life.Incarnation > voter.Incarnation);
            var isOver = isReplaced || (account.Question > _since
                && (account.Incarnation == 0 || account.Incarnation > voter.Incarnation));
            var tells = isOver ? account.HasNote : _halted != 0 && account.Question > _halted;
            over += isOver ? 1 : 0;
            known += (isOver && account.HasNote) || (silenceIsLoss && account.Question <= _since) ? 1 : 0;
            silent += isReplaced || (tells && account.Logged <= _newest!.AsOf) ? 0 : 1;
        }

        var majority = (voters.Length / 2) + 1;
        if (voters.Length - over >= majority && !silenceIsLoss)
        {
            return false;
        }

        _halted = _halted == 0 ? _asked : _halted;
        return (stays && known >= majority) || silent < majority;
    }

    /// <summary>A node's latest reply.</summary>
    private readonly record struct Account(
        ulong Question, uint Incarnation, bool HasNote, ulong Logged, bool HasBegun);
}
