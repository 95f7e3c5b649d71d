using Testbed.Raft.Snapshots;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Receives snapshots in chunks, either from the leader (section 7) or from the local log during recovery. A snapshot
/// has no effect until it is complete; it then replaces the state atomically.
/// </summary>
internal sealed class SnapshotReceiver(
    RaftOptions options, RaftProtocol raft, StateMachine machine, Checkpoints checkpoints,
    SnapshotSender sender, ClientWrites writes, SnapshotBacklog backlog, Traffic traffic)
{
    private SnapshotStaging? _staging;
    private (int Node, ulong Term) _from;

    /// <summary>The log sequence numbers of the first and last chunks.</summary>
    private LogSequence _firstRecord;
    private LogSequence _lastRecord;

    /// <summary>The number of snapshots installed from other nodes.</summary>
    public long Installed { get; private set; }

    /// <summary>The number of snapshots discarded because of a corrupt chunk.</summary>
    public long Damaged { get; private set; }

    /// <summary>True if a snapshot newer than the applied state has been partially received.</summary>
    public bool IsBusy => _staging is { } staging && staging.Index > raft.Applied;

    /// <summary>Discards the partially received snapshot.</summary>
    public void Forget() => _staging = null;

    /// <summary>
    /// Accepts the next chunk in sequence. An out-of-order chunk only triggers a progress reply. The first chunk from a
    /// different leader or snapshot restarts the transfer.
    /// </summary>
    public void OnPiece(int from, in RaftMessage chunk, ICoreOutput output)
    {
        if (chunk.Index <= raft.Applied)
        {
            raft.AcknowledgeSnapshot(from, chunk.From, chunk.Index);
            return;
        }

        var same = _staging is { } now && _from == (from, chunk.Term) && now.Index == chunk.Index
            && now.Term == chunk.LogTerm;
        if (!same && chunk.Piece == 0)
        {
            // Chunks of two snapshots must not interleave in the log.
            checkpoints.Cancel();
            _staging = new SnapshotStaging(chunk.Index, chunk.LogTerm);
            (_from, same) = ((from, chunk.Term), true);
        }

        if (same && _staging!.Pieces == chunk.Piece)
        {
            if (!_staging.TryTake(chunk.Payload))
            {
                Damaged++;
                (_staging, same) = (null, false);
            }
            else
            {
                Keep(chunk, output);
            }
        }

        if (same && _staging!.IsComplete)
        {
            Install(from, chunk.From, output);
            return;
        }

        var reply = new RaftMessage
        {
            Kind = RaftMessageKind.SnapshotReply, Term = raft.Term, From = raft.Incarnation, To = chunk.From,
            Index = chunk.Index, PiecesHeld = same ? _staging!.Pieces : 0,
        };

        // This reply lets the leader send more chunks, so delay it while the disk is behind.
        var to = Endpoint.Peer(new NodeId((byte)from));
        output.End(reply.Write(backlog.IsLong
            ? output.BeginAfterDurable(to, RaftMessage.HeadBytes) : output.Begin(to, RaftMessage.HeadBytes)));
        traffic.MessagesSent++;
    }

    /// <summary>Replays a chunk of a checkpoint, or of a leader's snapshot, during log recovery.</summary>
    public void Recover(
        ulong index, ulong term, uint number, ReadOnlyMemory<byte> piece, LogSequence sequence)
    {
        if (number == 0)
        {
            (_staging, _firstRecord) = (new SnapshotStaging(index, term), sequence);
        }

        // Ignore a snapshot whose first chunk is missing. It was abandoned, or partly released after a later snapshot.
        if (_staging is not { } staging || staging.Index != index || staging.Term != term
            || staging.Pieces != number
            || !staging.TryTake(piece))
        {
            _staging = null;
        }
        else if (staging.IsComplete)
        {
            _staging = null;
            if (!staging.Book.MayBeOf(options.Nodes))
            {
                throw RaftRecords.Foreign(options.Nodes);
            }

            TryTakeState(staging);
            checkpoints.FoundSnapshot();
        }
    }

    private void Keep(in RaftMessage chunk, ICoreOutput output)
    {
        if (options.Volatile)
        {
            return;
        }

        var sequence = RaftRecords.AppendSnapshot(
            chunk.Index, chunk.LogTerm, (uint)chunk.Piece, chunk.Payload.Span, output);
        backlog.Add(sequence, chunk.Payload.Length);
        traffic.Records++;
        _firstRecord = chunk.Piece == 0 ? sequence : _firstRecord;
        _lastRecord = chunk.IsLast ? sequence : _lastRecord;
    }

    /// <summary>Installs the complete snapshot immediately, and acknowledges it once it is durable.</summary>
    private void Install(int from, uint incarnation, ICoreOutput output)
    {
        var staged = _staging!;
        _staging = null;
        staged.Store.EndLoad();
        if (TryTakeState(staged, options.IsPlanted(RaftMutants.SnapshotSkip) ? 1UL : 0))
        {
            Installed++;
            writes.LoseResults(output);
            raft.RestoredUnder(_lastRecord);
            if (options.Volatile)
            {
                raft.StorageDone(_lastRecord);
            }
            else
            {
                checkpoints.ReleaseBefore(_firstRecord, staged.Index);
            }
        }

        raft.AcknowledgeSnapshot(from, incarnation, staged.Index);
    }

    private bool TryTakeState(SnapshotStaging staged, ulong skipped = 0)
    {
        if (!raft.Restore(staged.Index + skipped, staged.Term, staged.Roster, staged.Book))
        {
            return false;
        }

        checkpoints.Cancel();
        sender.End();
        staged.Sessions.LosesSessions = machine.Sessions.LosesSessions;
        staged.Store.LimitBytes = machine.Store.LimitBytes;
        (machine.Store, machine.Sessions) = (staged.Store, staged.Sessions);
        return true;
    }
}
