using System.Numerics;
using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// Dispatches an operation's events (start, timer, link change, invalidated reply) to the state machine for its current
/// phase.
/// </summary>
internal sealed class OperationMachines
{
    /// <summary>The number of hedge delays for which a sample of reads waits for its responses.</summary>
    private const int SampleTimeoutFactor = 3;

    private readonly OperationTable _table;
    private readonly Rounds _rounds;

    internal OperationMachines(OperationTable table, Rounds rounds, TagClock clock)
    {
        (_table, _rounds) = (table, rounds);
        Puts = new PutMachine(table, rounds, clock);
        Gets = new GetMachine(table, rounds, Puts);
        Scans = new ScanMachine(table, rounds, Gets);
    }

    internal PutMachine Puts { get; }

    internal GetMachine Gets { get; }

    internal ScanMachine Scans { get; }

    private PeerHealth Health => _rounds.Health;

    internal void Begin(OperationSlot slot)
    {
        switch (slot.Kind)
        {
            case OperationKind.Put or OperationKind.Delete:
                Puts.Begin(slot);
                break;
            case OperationKind.Scan:
                Scans.Begin(slot);
                break;
            default:
                Gets.Begin(slot);
                break;
        }

        if (slot.Kind is OperationKind.Get or OperationKind.Scan)
        {
            SampleRead(slot);
        }
    }

    /// <summary>
    /// Takes a read as the next sample of response times, if one is due. A read asks only a quorum and avoids slow
    /// nodes, so it can neither confirm a suspicion nor show a recovery. In those cases, the sample is a separate
    /// request to all voters, for the version of an arbitrary key.
    /// </summary>
    private void SampleRead(OperationSlot slot)
    {
        var samples = Health.SlowReaders;
        var now = _rounds.NowMicros;
        if (!samples.IsDue(now, SampleTimeoutFactor * Health.ReadHedgeMicros))
        {
            return;
        }

        samples.EndSample(now);
        if (!samples.HasSuspects || BitOperations.PopCount(Health.LiveVoters) <= _rounds.Code.Quorum)
        {
            samples.BeginSample(slot.Id, slot.Targets & Health.LiveVoters, now);
            return;
        }

        var id = _table.NextId();
        var key = "?"u8;
        samples.BeginSample(id, Health.LiveVoters, now);
        for (var rest = samples.Asked; rest != 0; rest &= rest - 1)
        {
            var span = _rounds.BeginAside(BitOperations.TrailingZeroCount(rest), EccFetch.MaxBytes(key.Length));
            _rounds.End(EccFetch.Write(span, id, key, EccVersion.None, nodeMask: 0, pin: false, default));
        }
    }

    internal void CheckTimers(OperationSlot slot)
    {
        if (_rounds.NowMicros >= slot.DeadlineMicros)
        {
            Expire(slot);
            return;
        }

        var id = slot.Id;
        if (_rounds.NowMicros >= slot.HedgeAtMicros)
        {
            Hedge(slot);
        }

        if (slot.Id == id && _rounds.NowMicros >= slot.ResendAtMicros)
        {
            var spared = slot.SparesBusyNodes ? slot.BusyNodes() : 0;
            var nodes = Health.Up & (Unsettled(slot) | Voteless(slot)) & ~spared;
            _rounds.ScheduleNextResend(slot);
            _rounds.Counters.Resends += nodes != 0 ? 1 : 0;
            ResendTo(slot, nodes);
        }

        if (slot.Id == id && slot.Phase == OperationPhase.ScanGets)
        {
            Scans.Pump(slot);
        }
    }

    private void Expire(OperationSlot slot)
    {
        if (slot.Phase == OperationPhase.PreWrite)
        {
            Puts.Retract(slot);
        }

        var write = slot.IsWrite || slot.IsPutPhase;
        if (write && slot.AnythingSent)
        {
            _rounds.Counters.UnknownOutcomes++;
            _table.Finish(slot, new ClientResult { Outcome = Outcome.Unknown, Reason = "deadline" });
            return;
        }

        _table.Finish(slot, new ClientResult
        {
            Outcome = Outcome.Failed,
            Reason = slot.AnythingSent ? "deadline" : "no node reachable",
        });
    }

    private void Hedge(OperationSlot slot)
    {
        slot.HedgeAtMicros = _rounds.NowMicros + (2 * _rounds.HedgeMicros(slot));

        // A node that replied is not late, even if it could not serve a read because it is rebuilding, or had no
        // capacity for a write.
        var late = slot.Targets & Unsettled(slot)
            & ~(slot.IsPutPhase ? slot.Full : slot.Answered);
        for (var rest = late; rest != 0; rest &= rest - 1)
        {
            Health.TimedOut(BitOperations.TrailingZeroCount(rest), _rounds.NowMicros, slot.IsPutPhase);
        }

        slot.GaveUp |= late;
        if (slot.IsPutPhase)
        {
            Puts.OnHedge(slot);
        }
        else if (slot.Phase == OperationPhase.ReadFinalize
            || (slot.Phase == OperationPhase.Read && CanDoWithout(late)))
        {
            Gets.OnHedge(slot);
        }
        else if (slot.Phase == OperationPhase.Scan)
        {
            Scans.OnHedge(slot);
        }
    }

    // If too many nodes are late, the cluster or this client is overloaded, and hedging would only add load.
    private bool CanDoWithout(uint late) => BitOperations.PopCount(Health.Up & ~late) >= _rounds.Needs.Votes;

    /// <summary>
    /// Returns the nodes that have not replied to the current request, or that replied without a required vote.
    /// </summary>
    private static uint Unsettled(OperationSlot slot) => slot.Phase switch
    {
        OperationPhase.PreWrite => ~slot.Gens[slot.GenCount - 1].Acked,
        OperationPhase.Finalize => ~slot.FinalizeAcks,
        OperationPhase.Read => ~slot.Votes,
        OperationPhase.ReadFinalize => GetMachine.Unsettled(slot),
        OperationPhase.Scan => ~slot.Scan!.Replied,
        _ => 0,
    };

    /// <summary>
    /// Returns the nodes that stored the element but could not vote because they were rebuilding. They may have
    /// recovered since.
    /// </summary>
    private static uint Voteless(OperationSlot slot) =>
        slot.Phase == OperationPhase.PreWrite && !slot.VotesCounted && slot.IsWrite
            ? slot.Acks & ~slot.Votes : 0;

    private void ResendTo(OperationSlot slot, uint nodes)
    {
        var id = slot.Id;
        slot.Repeats += (nodes & slot.Targets) != 0 && slot.Phase != OperationPhase.ScanGets ? 1 : 0;
        for (var rest = nodes; rest != 0 && slot.Id == id; rest &= rest - 1)
        {
            Resend(slot, BitOperations.TrailingZeroCount(rest));
        }
    }

    private void Resend(OperationSlot slot, int node)
    {
        switch (slot.Phase)
        {
            case OperationPhase.PreWrite or OperationPhase.Finalize:
                Puts.SendTo(slot, node);
                break;
            case OperationPhase.Read or OperationPhase.ReadFinalize:
                Gets.SendTo(slot, node);
                break;
            case OperationPhase.Scan:
                Scans.SendTo(slot, node);
                break;
            default:
                break;
        }
    }

    /// <summary>Resends the current request to a reconnected node if its reply is still outstanding.</summary>
    internal void OnLinkUp(OperationSlot slot, int node) => ResendTo(slot, Unsettled(slot) & (1u << node));

    internal void OnLinkDown(OperationSlot slot, int node)
    {
        slot.Owed[node] = 0;
        var isAwaited = (slot.Targets & ~slot.Answered & (1u << node)) != 0;
        switch (slot.Phase)
        {
            case OperationPhase.PreWrite:
                Puts.OnLinkDown(slot, node);
                break;
            case OperationPhase.Read when isAwaited:
                Gets.OnHedge(slot);
                break;
            case OperationPhase.Scan when isAwaited:
                Scans.OnHedge(slot);
                break;
            default:
                break;
        }
    }

    /// <summary>
    /// Discards the replies from a node's superseded incarnation and resends the request to that node. If a Finalize
    /// request relied on that node's reply as evidence, it is also resent to the other pending nodes.
    /// </summary>
    internal void OnVoid(OperationSlot slot, int node)
    {
        slot.Void(node);
        slot.Scan?.Void(node);
        if (Gets.BeginsAgain(slot))
        {
            return;
        }

        var again = 0u;
        if (slot.Phase is OperationPhase.Finalize or OperationPhase.ReadFinalize && slot.EvidenceNode == node)
        {
            // The previous Finalize request carried evidence that is now invalid, so ignore any further replies to it.
            again = Unsettled(slot) & slot.Targets;
            slot.Fenced = 0;
            _table.Renew(slot);
        }

        ResendTo(slot, again | (1u << node));
    }
}
