using System.Numerics;
using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// Coordinates puts, deletes, gets and scans. It processes replies, runs timers and discards replies from superseded
/// incarnations (the crash vector rule, CV). Every client has an engine. Every node also has one, for thin clients and
/// for its own repairs.
/// </summary>
internal sealed class OperationEngine
{
    /// <summary>
    /// The error when too few nodes have capacity for a write. Nodes use the same text for their other limits.
    /// </summary>
    internal const string NoRoom = "a resource limit was reached and the request was not executed; try again";

    /// <summary>The error returned while more than f nodes have lost their data.</summary>
    internal const string Lost = "LOST: more nodes are empty than the cluster tolerates";
    private const long TimerGrainMicros = 1_000;

    private readonly OperationTable _table;
    private readonly Rounds _rounds;
    private readonly TagClock _clock = new();
    private readonly OperationMachines _machines;
    private readonly Action<int, uint>? _heard;
    private long _timersCheckedAt = long.MinValue / 2;

    /// <summary>Creates an engine that initially considers all nodes down.</summary>
    /// <param name="port">The output for the engine's messages.</param>
    /// <param name="heard">An optional callback, invoked whenever a reply reveals a newer incarnation of a
    /// node.</param>
    internal OperationEngine(
        EccCode code, in EngineOptions options, IEnginePort port, Action<int, uint>? heard)
    {
        Counters = new EngineCounters(code.DataElements);
        _table = new OperationTable(code, options.Slots, Counters);
        _rounds = new Rounds(code, options, Counters, port);
        _machines = new OperationMachines(_table, _rounds, _clock);
        _heard = heard;
    }

    internal EccCode Code => _rounds.Code;

    internal PeerHealth Health => _rounds.Health;

    internal EngineCounters Counters { get; }

    internal long NowMicros => _rounds.NowMicros;

    internal int ActiveCount => _table.Count;

    /// <inheritdoc cref="OperationTable.LastVersion"/>
    internal EccVersion LastVersion => _table.LastVersion;

    /// <summary>
    /// Sets the client ID and the starting point for operation IDs. Must be called before the first operation.
    /// </summary>
    internal void Identify(uint clientId, ulong firstId)
    {
        _clock.ClientId = clientId;
        _table.BeginIds(firstId);
    }

    /// <summary>
    /// Advances the clock before each batch of inputs. Checks the timers at most once per millisecond.
    /// </summary>
    internal void Tick(CoreTime now)
    {
        _rounds.NowMicros = now.MonotonicMicros;
        _clock.Advance(now.WallMicros);
        _machines.Gets.BeginBatch();
        if (NowMicros - _timersCheckedAt < TimerGrainMicros)
        {
            return;
        }

        _timersCheckedAt = NowMicros;
        Health.Refresh(NowMicros);
        foreach (var slot in _table)
        {
            _machines.CheckTimers(slot);
        }
    }

    /// <summary>True while the slot holds an operation.</summary>
    internal bool IsBusy(int index) => _table.IsBusy(index);

    /// <summary>Starts an operation in the slot at <c>index</c>, which must be free.</summary>
    internal void Submit(
        int index, OperationKind kind, in ClientOperation operation, IOperationOwner owner)
    {
        var slot = _table.Open(index, kind, operation.Key, operation.DeadlineMonotonicMicros, owner);
        slot.Value = operation.Value;
        slot.ScanLimit = operation.ScanLimit;
        slot.SparesBusyNodes = operation.SparesBusyNodes;
        slot.BorrowsValue = operation.BorrowsValue;
        _machines.Begin(slot);
    }

    internal void LinkUp(int node)
    {
        Health.LinkUp(node);
        foreach (var slot in _table)
        {
            _machines.OnLinkUp(slot, node);
        }
    }

    internal void LinkDown(int node)
    {
        Health.LinkDown(node);
        foreach (var slot in _table)
        {
            _machines.OnLinkDown(slot, node);
        }
    }

    internal void OnPreWriteAck(int node, in EccPreWriteAck ack)
    {
        if (TakeReply(node, ack.Head, write: true) is { Phase: OperationPhase.PreWrite } slot)
        {
            _machines.Puts.OnPreWriteAck(slot, node, ack);
        }
    }

    internal void OnFetchReply(int node, in EccFetchReply reply)
    {
        if (TakeReply(node, reply.Head, write: false) is not { } slot)
        {
            return;
        }

        if (slot.Phase == OperationPhase.Finalize)
        {
            _machines.Puts.OnFinalizeAck(slot, node, reply.Head.Fin);
        }
        else if (slot.Phase is OperationPhase.Read or OperationPhase.ReadFinalize)
        {
            _machines.Gets.OnReply(slot, node, reply.Element);
        }
    }

    internal void OnScanReply(int node, in EccScanReply reply)
    {
        if (TakeReply(node, reply.Head, write: null) is { Phase: OperationPhase.Scan } slot)
        {
            _machines.Scans.OnReply(slot, node, reply);
        }
    }

    /// <summary>
    /// Handles a node's rejection of a request because more than f nodes have lost their data. The operation ends once
    /// so many nodes have rejected it that a quorum is impossible. An unfinalised put has then definitely failed,
    /// because only its writer could finalise it.
    /// </summary>
    internal void OnRefusal(int node, ulong operationId)
    {
        if (_table.Find(operationId) is not { } slot || slot.Phase == OperationPhase.ScanGets)
        {
            return;
        }

        slot.TakeOwedReply(node);
        slot.Refused |= 1u << node;
        if (BitOperations.PopCount(slot.Refused) <= Code.Tolerated)
        {
            return;
        }

        if (slot.Phase == OperationPhase.PreWrite)
        {
            _machines.Puts.Retract(slot);
        }

        _table.Finish(slot, new ClientResult
        {
            Outcome = slot.Phase == OperationPhase.Finalize || slot is { IsWrite: false, IsPutPhase: true }
                ? Outcome.Unknown
                : Outcome.Failed,
            Reason = Lost,
        });
    }

    /// <summary>
    /// Finds the operation for a reply, applies the crash vector rule and records the vote. Returns null if the reply
    /// must be ignored. <paramref name="write"/> selects the write or read latency window. It is null for scans, which
    /// are not sampled because their duration depends on their length.
    /// </summary>
    private OperationSlot? TakeReply(int node, in EccReplyHead head, bool? write)
    {
        _clock.See(head.Fin.Hlc);
        Raise(node, head.Incarnation);
        for (var i = 0; i < Math.Min(head.KnownCount, Code.Nodes); i++)
        {
            Raise(i, head.KnownOf(i));
        }

        Health.Replied(node, head.OperationId, write is true, NowMicros);
        if (_table.Find(head.OperationId) is not { } slot)
        {
            return null;
        }

        slot.TakeOwedReply(node);
        if (head.Incarnation < _rounds.IncarnationOf(node) && !IgnoresVoid)
        {
            // The request was already resent when the newer incarnation became known. This reply comes from a
            // superseded process, so resending immediately would loop forever.
            Counters.VoidAcks++;
            return null;
        }

        var bit = 1u << node;
        if (write is { } isWrite && (slot.Answered & slot.Targets & bit) == 0)
        {
            Health.Answered(node, NowMicros - slot.SentAtMicros, isWrite, NowMicros);
        }

        slot.Answered |= bit;
        slot.GaveUp &= ~bit;
        slot.Refused &= ~bit;
        slot.Acks |= bit;
        if (head.Ready)
        {
            slot.Votes |= bit;
        }
        else
        {
            Health.Recovers(node, NowMicros);
        }

        if (head.Fin > slot.Fins[node])
        {
            slot.Fins[node] = head.Fin;
        }

        return slot;
    }

    private bool IgnoresVoid => _rounds.IsPlanted(EccMutants.CrashVectorIgnored);

    /// <summary>
    /// Applies the crash vector rule (CV). If the incarnation is newer than any known for the node, all of the node's
    /// earlier acks came from an older incarnation and are invalidated.
    /// </summary>
    private void Raise(int node, uint incarnation)
    {
        if (!_rounds.HearOf(node, incarnation))
        {
            return;
        }

        _heard?.Invoke(node, incarnation);
        if (IgnoresVoid)
        {
            return;
        }

        foreach (var slot in _table)
        {
            // A reset keeps the connections, but the node ignores requests while it starts again.
            slot.Owed[node] = 0;
            if ((slot.Acks & (1u << node)) != 0)
            {
                Counters.VoidAcks++;
                _machines.OnVoid(slot, node);
            }
        }
    }

    /// <summary>Aborts all operations in progress when the node is reset.</summary>
    internal void AbandonAll()
    {
        // Abort scans first, because a running scan would start new gets.
        foreach (var scanGets in (ReadOnlySpan<bool>)[false, true])
        {
            foreach (var slot in _table)
            {
                if (slot.Kind == OperationKind.ScanGet == scanGets)
                {
                    _table.Finish(slot,
                        new ClientResult { Outcome = Outcome.Unknown, Reason = "the node was reset" });
                }
            }
        }
    }
}
