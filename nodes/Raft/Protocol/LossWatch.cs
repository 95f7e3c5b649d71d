using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Finds out whether a quorum that remembers can ever form again, from what nodes answer about themselves
/// (R16; the argument is in docs/design/raft.md). A life is over when its node answers as a later process: the
/// question must have been asked after it was known that this life votes. Silence proves nothing.
/// </summary>
internal sealed class LossWatch(ulong firstQuestion, bool silenceIsLoss = false)
{
    private readonly Account[] _accounts = new Account[Limits.Nodes];
    private readonly ulong _first = firstQuestion;

    /// <summary>The newest voters anybody has told of.</summary>
    private VoterNote? _newest;
    private ulong _asked = firstQuestion;

    /// <summary>Only answers to later questions were given when <see cref="_newest"/> was known.</summary>
    private ulong _since = firstQuestion;

    /// <summary>
    /// Only answers to later questions were given when no quorum could form any more; 0: one may.
    /// </summary>
    private ulong _halted;

    /// <summary>No quorum that remembers can ever form again.</summary>
    public bool IsLost { get; private set; }

    /// <summary>
    /// The same, but so many founders never knew a term that none can have been elected: nothing was ever
    /// acknowledged, and a cluster may be founded anew.
    /// </summary>
    public bool HasNeverBegun { get; private set; }

    /// <summary>Numbers a question that is asked of all nodes now.</summary>
    public ulong Ask() => ++_asked;

    /// <summary>This process has another part than before: what was said of the last one is void.</summary>
    public void Forget()
    {
        _newest = null;
        Doubt();
    }

    /// <summary>Takes a node's answer, or our own.</summary>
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

    // Who said earlier that it had no part may be a founder since then.
    private static bool IsNewer(VoterNote one, VoterNote other) =>
        one.AsOf > other.AsOf || (one.HasBegun && !other.HasBegun);

    /// <summary>From now on only answers to later questions count.</summary>
    private void Doubt() => (_since, _halted, IsLost, HasNeverBegun) = (_asked, 0, false, false);

    // Of a joint configuration one half goes with the next change. Later quorums need none of its lives, so
    // that most of them are over counts only if that change cannot have been committed.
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

            // A later life of the node votes in the other half: this one never saw the next change.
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

    /// <summary>What a node said last.</summary>
    private readonly record struct Account(
        ulong Question, uint Incarnation, bool HasNote, ulong Logged, bool HasBegun);
}
