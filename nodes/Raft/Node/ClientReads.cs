using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>Serves client reads. Each read waits until this node has confirmed that it is still the leader.</summary>
internal sealed class ClientReads(
    RaftOptions options, RaftProtocol raft, ReadAnswers answers, Replies replies)
{
    private readonly PendingReads _waiting = new();
    private readonly ReadLease? _lease = options.LeaseReads
        ? new ReadLease(options.LeaseMicros, options.ClockDriftPercent) : null;

    public long Gets { get; private set; }

    public long Scans { get; private set; }
    public long Rounds { get; private set; }

    /// <summary>The number of reads served under a lease, without a read round.</summary>
    public long Leased { get; private set; }

    public int Count => _waiting.Count;

    /// <summary>True if the last batch reached its size limit, so more reads may be ready.</summary>
    public bool HasMore { get; private set; }

    public void Take(Endpoint from, in KvRequest request, ICoreOutput output)
    {
        if (_waiting.Count >= options.PendingReads)
        {
            replies.Refuse(from, KvReply.Overloaded(request.CorrelationId), output);
            return;
        }

        _waiting.Add() = new PendingRead(from, request.CorrelationId, request.Kind, request.Key, request.ScanLimit);
        if (request.Kind == KvKind.Get)
        {
            Gets++;
            answers.Expect(request.Key.Span);
        }

        Scans += request.Kind == KvKind.Scan ? 1 : 0;
    }

    /// <summary>
    /// Starts one read round for all reads that arrived since the previous round. No round is needed while a lease is
    /// valid: this node is then still the leader, and its commit index covers every completed write.
    /// </summary>
    public void BeginRounds()
    {
        var isLeased = _lease is not null && KeepLease(_lease);
        var isGuarded = !options.IsPlanted(RaftMutants.StaleLeaderRead);
        if (_waiting.Unassigned > 0 && raft.CanServeReads && (isLeased || IsRoundDue()))
        {
            var commit = raft.Commit;
            Leased += isLeased ? _waiting.Unassigned : 0;
            _waiting.Assign(isGuarded && !isLeased ? BeginRound() : 0, commit);
        }
    }

    /// <summary>
    /// Serves the reads whose round is confirmed and whose read index is applied, up to the batch limit.
    /// </summary>
    public void Serve(ICoreOutput output)
    {
        var bytes = 0L;
        answers.FetchExpected();
        while (bytes < options.ReadBytes
            && _waiting.TryTake(raft.Reads.Confirmed, raft.Applied, out var read))
        {
            bytes += answers.Answer(read, output);
        }

        HasMore = bytes >= options.ReadBytes;
    }

    /// <summary>Rejects all waiting reads with NotLeader after this node loses leadership.</summary>
    public void EndLeadership(ICoreOutput output)
    {
        while (_waiting.TryTakeAny(out var read))
        {
            replies.Answer(read.From, read.CorrelationId, KvStatus.NotLeader, output);
        }
    }

    /// <summary>
    /// Ends the lease for the rest of this term. To be called before leadership is offered to another node.
    /// </summary>
    public void EndLease()
    {
        // Update the lease's term first. Otherwise the next call to Follow could see a new term and re-enable the
        // lease.
        _lease?.Follow(raft.Term, raft.Role == RaftRole.Leader);
        _lease?.End();
    }

    /// <summary>Renews the lease if a renewal is due. Returns true if the lease is valid.</summary>
    private bool KeepLease(ReadLease lease)
    {
        lease.Follow(raft.Term, raft.Role == RaftRole.Leader);
        lease.Confirmed(raft.Reads.Confirmed);
        if (raft.CanServeReads && lease.IsDue(raft.NowMicros, options.HeartbeatMicros))
        {
            BeginRound();
            lease.Confirmed(raft.Reads.Confirmed);
        }

        return lease.Holds(raft.NowMicros);
    }

    /// <summary>
    /// Returns true if a new ReadIndex round should start. A round costs far more than a read, so reads are batched
    /// until they number at least half of the reads already in flight. Under low load no read is delayed, and under
    /// high load many reads share a round. Rounds that are in flight only because of the distance are no sign of load.
    /// </summary>
    private bool IsRoundDue()
    {
        var (rounds, reads) = _waiting.UnderWay(raft.Reads.Confirmed);
        var queued = rounds - options.BatchesInFlight;
        if (queued < 0)
        {
            return true;
        }

        return queued < options.ReadRounds && 2 * _waiting.Unassigned >= reads;
    }

    private ulong BeginRound()
    {
        var round = raft.Reads.Begin();
        _lease?.Sent(round, raft.NowMicros);
        Rounds++;
        return round;
    }
}
