using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// A get or scan that waits for a read round and for the store to reach the round's commit index.
/// </summary>
/// <param name="Key">A slice of the request buffer. It is held for at most one round, or until leadership is
/// lost.</param>
internal readonly record struct PendingRead(
    Endpoint From, ulong CorrelationId, KvKind Kind, ReadOnlyMemory<byte> Key, int ScanLimit);

/// <summary>
/// The queue of waiting reads in arrival order. Reads that are assigned to a round come first, followed by the reads
/// that wait for the next round.
/// </summary>
internal sealed class PendingReads
{
    private readonly RingQueue<PendingRead> _reads = new(256);
    private readonly RingQueue<Round> _rounds = new();
    private int _assigned;

    public int Count => _reads.Count;

    /// <summary>The number of reads not yet assigned to a round.</summary>
    public int Unassigned => _reads.Count - _assigned;

    public ref PendingRead Add() => ref _reads.Add();

    /// <summary>Counts the unconfirmed rounds and the reads that wait for them.</summary>
    public (int Rounds, int Reads) UnderWay(ulong confirmedRound)
    {
        var (rounds, reads) = (0, 0);
        for (var i = 0; i < _rounds.Count; i++)
        {
            var isUnderWay = _rounds[i].Number > confirmedRound;
            rounds += isUnderWay ? 1 : 0;
            reads += isUnderWay ? _rounds[i].Reads : 0;
        }

        return (rounds, reads);
    }

    /// <summary>
    /// Assigns all unassigned reads to a round. <c>commit</c> is the commit index at the start of the round.
    /// </summary>
    public void Assign(ulong round, ulong commit)
    {
        _rounds.Add() = new Round(round, commit, Unassigned);
        _assigned = _reads.Count;
    }

    /// <summary>
    /// Takes the oldest read if its round is confirmed and the store has reached its commit index.
    /// </summary>
    public bool TryTake(ulong confirmedRound, ulong applied, out PendingRead read)
    {
        read = default;
        if (_rounds.Count == 0 || _rounds[0].Number > confirmedRound || _rounds[0].Commit > applied)
        {
            return false;
        }

        ref var round = ref _rounds[0];
        Take(out read);
        if (--round.Reads == 0)
        {
            _rounds.RemoveFront();
        }

        return true;
    }

    /// <summary>Dequeues the oldest read regardless of its round. Used after leadership is lost.</summary>
    public bool TryTakeAny(out PendingRead read)
    {
        read = default;
        if (_reads.Count == 0)
        {
            _rounds.RemoveFront(_rounds.Count);
            return false;
        }

        Take(out read);
        return true;
    }

    private void Take(out PendingRead read)
    {
        read = _reads[0];
        _reads.RemoveFront();
        _assigned -= _assigned > 0 ? 1 : 0;
    }

    private record struct Round(ulong Number, ulong Commit, int Reads);
}
