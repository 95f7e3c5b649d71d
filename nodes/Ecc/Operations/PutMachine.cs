using System.Numerics;
using Testbed.Erasure;
using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// The state machine for puts and deletes. A put pre-writes one element per node under a tag taken from the clock. Each
/// reply is a vote that carries the node's highest finalised version. If one of q votes is at least as new as the tag,
/// the put switches to a higher tag. If nodes are unavailable, it re-encodes the value at a narrower width. Once f +
/// width nodes have stored their elements, it finalises the version on q nodes. This class also runs the write phase of
/// widening, which rewrites a finalised value as the next generation of the same tag and therefore needs no votes.
/// </summary>
internal sealed class PutMachine(OperationTable table, Rounds rounds, TagClock clock)
{
    private readonly ParityElements _parity = new(rounds.Code);

    private EccCode Code => rounds.Code;

    private PeerHealth Health => rounds.Health;

    internal void Begin(OperationSlot slot)
    {
        slot.Hlc = Blind ? clock.NextBlind() : clock.Next();
        slot.ValueChecksum = Checksum.Of(slot.Value.Span);
        Health.SampleWrite(slot.Id, rounds.NowMicros);
        var live = Health.LiveWriters;
        var liveCount = BitOperations.PopCount(live);
        var width = FirstWidth(slot);
        rounds.BeginPhase(slot, OperationPhase.PreWrite);
        AddGeneration(slot, width);

        // If too few nodes are known to be healthy, send to all connected nodes.
        var targets = liveCount < Code.Need(width)
            ? Health.Up
            : live | Health.TakeProbes(rounds.NowMicros, slot.Id, write: true);
        SendNewest(slot, targets);
    }

    private int FirstWidth(OperationSlot slot)
    {
        if (slot.Kind == OperationKind.Delete)
        {
            return 0;
        }

        if (rounds.Options.Settings.FixedWidth)
        {
            return Code.DataElements;
        }

        if (slot.Value.Length <= rounds.Options.Settings.TinyValueBytes)
        {
            return 1;
        }

        // A rebuilding node replies late, because requests queue behind the pages it has fetched. Like a slow node, it
        // still receives its element, but the width is chosen so that its ack is not required.
        var promptNodes = BitOperations.PopCount(Health.PromptWriters);
        rounds.Counters.SlowNodePuts += Health.SlowWriters != 0 ? 1 : 0;
        return Math.Clamp(promptNodes - Code.Tolerated, 1, Code.DataElements);
    }

    /// <summary>
    /// Writes the value of <paramref name="slot"/>'s target version again, at the given width.
    /// </summary>
    internal void BeginRewrite(OperationSlot slot, ReadOnlyMemory<byte> value, int repairer, int width)
    {
        var from = slot.Target;
        slot.Value = value;
        slot.ValueChecksum = Checksum.Of(value.Span);
        var renewed = rounds.IsPlanted(EccMutants.RepairTakesNewTag);
        slot.Hlc = renewed ? clock.Next() : from.Hlc;
        rounds.BeginPhase(slot, OperationPhase.PreWrite);
        slot.GenCount = 1;
        slot.Gens[0] = new Generation
        {
            Version = EccVersion.Of(slot.Hlc, from.Client, from.Gen + 1, repairer, width),
        };
        Health.SampleWrite(slot.Id, rounds.NowMicros);
        SendNewest(slot, Health.Up);
    }

    private bool Blind => rounds.IsPlanted(EccMutants.BlindClockTags);

    private void AddGeneration(OperationSlot slot, int width)
    {
        slot.Gens[slot.GenCount] = new Generation
        {
            Version = EccVersion.Of(slot.Hlc, clock.ClientId, slot.GenCount, 0, width),
        };
        slot.GenCount++;
    }

    private void SendNewest(OperationSlot slot, uint nodes, bool rename = false)
    {
        var width = slot.Gens[slot.GenCount - 1].Version.Width;
        if (!rename && BitOperations.PopCount(nodes) > width + 1)
        {
            _parity.Compute(slot.Value.Span, width);
        }

        for (var rest = nodes; rest != 0; rest &= rest - 1)
        {
            SendPreWrite(slot, BitOperations.TrailingZeroCount(rest), rename);
        }

        _parity.Clear();
    }

    private void SendPreWrite(OperationSlot slot, int node, bool rename)
    {
        ref var gen = ref slot.Gens[slot.GenCount - 1];
        gen.Sent |= 1u << node;
        var width = gen.Version.Width;
        var valueBytes = width == 0 ? 0 : slot.Value.Length;
        var blobBytes = rename ? 0 : EccElement.BlobBytes(width, valueBytes);
        var from = rename ? slot.Gens[slot.GenCount - 2].Version : EccVersion.None;
        var span = rounds.Begin(slot, node, EccPreWrite.MaxBytes(slot.Key.Length, blobBytes));
        var offset = EccPreWrite.Write(
            span, slot.Id, slot.Key.Span, from, gen.Version, rename ? 0 : valueBytes, blobBytes);
        if (blobBytes > 0)
        {
            var blob = span.Slice(offset, blobBytes);
            var index = Code.ElementIndex(node, slot.KeyHash);
            var parity = _parity.Of(index, width);
            if (parity.IsEmpty)
            {
                Code.Encode(slot.Value.Span, slot.ValueChecksum, width, index, blob);
            }
            else
            {
                EccCode.Copy(parity, slot.ValueChecksum, blob);
            }

            EccPreWrite.Seal(span, offset, Checksum.Of(blob));
        }

        rounds.End(offset + blobBytes);
    }

    private void SendFinalize(OperationSlot slot, int node)
    {
        var span = rounds.Begin(slot, node, EccFetch.MaxBytes(slot.Key.Length));
        rounds.End(EccFetch.Write(
            span, slot.Id, slot.Key.Span, slot.Chosen, nodeMask: 0, pin: false, EvidenceOf(slot)));
    }

    /// <summary>
    /// Returns the evidence for a Finalize request, which identifies a node whose ack of the version is still valid. If
    /// there is no such node, the request finalises nothing and only reads the nodes' current versions.
    /// </summary>
    private EccEvidence EvidenceOf(OperationSlot slot)
    {
        var standing = slot.FinalizeAcks;
        for (var i = 0; i < slot.GenCount; i++)
        {
            standing |= slot.Gens[i].Version == slot.Chosen ? slot.Gens[i].Acked : 0;
        }

        slot.EvidenceNode = standing != 0 ? BitOperations.TrailingZeroCount(standing) : -1;
        return rounds.EvidenceOf(slot.EvidenceNode, isWriters: true);
    }

    /// <summary>Sends or resends the current phase's request to one node.</summary>
    internal void SendTo(OperationSlot slot, int node)
    {
        if (slot.Phase == OperationPhase.PreWrite)
        {
            SendPreWrite(slot, node, rename: false);
        }
        else
        {
            SendFinalize(slot, node);
        }
    }

    internal void OnPreWriteAck(OperationSlot slot, int node, in EccPreWriteAck ack)
    {
        if (ack.Status == EccStoreStatus.NeedData)
        {
            if (slot.Gens[slot.GenCount - 1].Version == ack.Version)
            {
                SendPreWrite(slot, node, rename: false);
            }
        }
        else if (ack.Status is EccStoreStatus.Refused or EccStoreStatus.Full)
        {
            slot.Full |= 1u << node;
            slot.IsStoreFull |= ack.Status == EccStoreStatus.Full;
        }
        else
        {
            slot.Full &= ~(1u << node);
            for (var i = 0; i < slot.GenCount; i++)
            {
                if (slot.Gens[i].Version == ack.Version)
                {
                    slot.Gens[i].Acked |= 1u << node;
                }
            }
        }

        var id = slot.Id;
        Evaluate(slot);
        if (slot.Id == id && slot.Phase == OperationPhase.PreWrite && slot.Full != 0)
        {
            GoOnWithoutFull(slot);
        }
    }

    /// <summary>
    /// Continues the put without the nodes that are out of space, once all other nodes have replied. A background
    /// re-encode (<c>Widen</c>) keeps waiting instead, because it is not urgent and would only be retried.
    /// </summary>
    private void GoOnWithoutFull(OperationSlot slot)
    {
        ref var newest = ref slot.Gens[slot.GenCount - 1];
        var awaited = newest.Sent & Health.Up & ~(newest.Acked | slot.GaveUp | slot.Full);
        if (awaited == 0 && slot.Kind != OperationKind.Widen)
        {
            // Give the additional nodes a full hedge delay to reply.
            slot.HedgeAtMicros = Math.Max(slot.HedgeAtMicros, rounds.NowMicros + Health.WriteHedgeMicros);
            AskOthers(slot);
        }
    }

    /// <summary>
    /// Advances the put after an ack. Checks the tag against a quorum of votes once, then finalises the newest
    /// generation that has enough acks.
    /// </summary>
    private void Evaluate(OperationSlot slot)
    {
        if (!slot.VotesCounted && slot.Kind != OperationKind.Widen)
        {
            if (BitOperations.PopCount(slot.Votes) < Code.Quorum)
            {
                return;
            }

            slot.VotesCounted = true;
            var max = MaxFin(slot);
            if (!Blind && max.Tag >= slot.Gens[slot.GenCount - 1].Version.Tag)
            {
                Retag(slot);
                return;
            }
        }

        for (var i = slot.GenCount - 1; i >= slot.FirstLiveGen; i--)
        {
            var needed = rounds.Needs.StoresOf(slot.Gens[i].Version.Width);
            if (BitOperations.PopCount(slot.Gens[i].Acked) >= needed)
            {
                FinalizeGeneration(slot, i);
                return;
            }
        }
    }

    private static EccVersion MaxFin(OperationSlot slot)
    {
        var max = EccVersion.None;
        foreach (var fin in slot.Fins)
        {
            max = fin > max ? fin : max;
        }

        return max;
    }

    /// <summary>
    /// Retries the pre-write with a higher tag, because a finalised version may be newer than the current tag. The
    /// quorum replied after the put began, so a single retry above all reported versions is sufficient. Nodes that
    /// already hold the element only change its tag. The clock keeps the tag unique within this client.
    /// </summary>
    private void Retag(OperationSlot slot)
    {
        if (slot.GenCount == slot.Gens.Length)
        {
            table.Finish(slot, new ClientResult
            {
                Outcome = Outcome.Unknown,
                Reason = "nodes kept restarting",
            });
            return;
        }

        rounds.Counters.Retags++;
        var width = slot.Gens[slot.GenCount - 1].Version.Width;
        var previous = slot.Gens[slot.GenCount - 1];
        slot.Hlc = clock.Next();
        slot.FirstLiveGen = slot.GenCount;
        var targets = slot.Targets & Health.Up;
        rounds.BeginPhase(slot, OperationPhase.PreWrite);
        AddGeneration(slot, width);
        if (rounds.IsPlanted(EccMutants.RetagCountsOldAcks))
        {
            slot.Gens[slot.GenCount - 1].Acked = previous.Acked;
        }

        SendNewest(slot, targets & previous.Sent, rename: true);
        SendNewest(slot, targets & ~previous.Sent);
    }

    private void FinalizeGeneration(OperationSlot slot, int index)
    {
        slot.Chosen = slot.Gens[index].Version;
        slot.Degraded = slot.Chosen.Width > 0 && slot.Chosen.Width < Code.DataElements
            && slot.Value.Length > rounds.Options.Settings.TinyValueBytes;
        if (rounds.IsPlanted(EccMutants.PutSkipsFinalise))
        {
            table.Finish(slot, new ClientResult { Outcome = Outcome.Ok, Rounds = slot.Rounds });
            return;
        }

        var targets = slot.Targets & Health.Up;
        rounds.BeginPhase(slot, OperationPhase.Finalize);
        for (var rest = targets; rest != 0; rest &= rest - 1)
        {
            SendFinalize(slot, BitOperations.TrailingZeroCount(rest));
        }
    }

    internal void OnFinalizeAck(OperationSlot slot, int node, EccVersion fin)
    {
        if (fin < slot.Chosen)
        {
            Refused(slot, node);
            return;
        }

        slot.FinalizeAcks |= 1u << node;
        if (BitOperations.PopCount(slot.FinalizeAcks) >= rounds.Needs.FinalsOfPut)
        {
            table.Finish(slot, new ClientResult
            {
                Outcome = Outcome.Ok,
                Rounds = slot.Rounds,
                Degraded = slot.Degraded,
            });
        }
    }

    /// <summary>
    /// Handles a node's refusal to finalise. Either this writer is fenced, or all nodes that acknowledged the pre-write
    /// have since lost their state, for example in a reset. Ends the put if fewer than q nodes remain.
    /// </summary>
    private void Refused(OperationSlot slot, int node)
    {
        slot.Fenced |= 1u << node;
        if (BitOperations.PopCount(slot.Fenced) > Code.Nodes - Code.Quorum)
        {
            table.Finish(slot, new ClientResult
            {
                Outcome = Outcome.Unknown,
                Reason = slot.EvidenceNode >= 0
                    ? "the write took so long that the nodes abandoned it"
                    : "the nodes that held the write have lost their data",
            });
        }
    }

    internal void OnHedge(OperationSlot slot)
    {
        rounds.Counters.Hedges++;
        AskOthers(slot);
    }

    /// <summary>Sends the request to the remaining nodes, and reduces the width if there are still too few.</summary>
    private void AskOthers(OperationSlot slot)
    {
        for (var rest = Health.Up & ~slot.Targets; rest != 0; rest &= rest - 1)
        {
            SendTo(slot, BitOperations.TrailingZeroCount(rest));
        }

        if (slot.Phase == OperationPhase.PreWrite)
        {
            StepWidth(slot);
        }
    }

    internal void OnLinkDown(OperationSlot slot, int node)
    {
        for (var i = 0; i < slot.GenCount; i++)
        {
            slot.Gens[i].Sent &= ~(1u << node);
        }

        StepWidth(slot);
    }

    /// <summary>
    /// Re-encodes the value at a narrower width if no generation can get enough acks from the responsive nodes. Earlier
    /// elements are kept, because their generation may still complete. With a fixed width, the put waits until its
    /// deadline instead.
    /// </summary>
    private void StepWidth(OperationSlot slot)
    {
        // A background re-encode (Widen) is not urgent and never reduces the width. It waits for slow nodes and gives
        // up only if a node is down.
        var live = slot.Kind == OperationKind.Widen ? Health.Up : Health.Up & ~(slot.GaveUp | slot.Full);
        if (CanComplete(slot, live))
        {
            return;
        }

        if (slot.Kind == OperationKind.Widen)
        {
            table.Finish(slot, new ClientResult
            {
                Outcome = Outcome.Unknown,
                Reason = "a node became unavailable",
            });
            return;
        }

        var newest = slot.Gens[slot.GenCount - 1].Version.Width;
        var width = BitOperations.PopCount(live) - Code.Tolerated;
        if (rounds.Options.Settings.FixedWidth || width < 1 || width >= newest || slot.GenCount == slot.Gens.Length)
        {
            FailWithoutRoom(slot);
            return;
        }

        rounds.Counters.WidthSteps++;
        slot.Rounds++;
        AddGeneration(slot, width);
        SendNewest(slot, live);
    }

    /// <summary>
    /// Returns true if some generation would have enough acks once the given nodes acknowledge their pre-writes.
    /// </summary>
    private bool CanComplete(OperationSlot slot, uint nodes)
    {
        for (var i = slot.FirstLiveGen; i < slot.GenCount; i++)
        {
            ref var gen = ref slot.Gens[i];
            if (BitOperations.PopCount(gen.Acked | (gen.Sent & nodes)) >= Code.Need(gen.Version.Width))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Fails the put if too few nodes have space for it at any width, even counting nodes that have not replied yet.
    /// The put has definitely not taken effect, because only this writer can finalise it and finalisation has not
    /// begun.
    /// </summary>
    private void FailWithoutRoom(OperationSlot slot)
    {
        var others = Health.Up & ~slot.Full;
        var newest = slot.Gens[slot.GenCount - 1].Version.Width;
        var min = rounds.Options.Settings.FixedWidth ? newest : Math.Min(newest, 1);
        if (slot.Full == 0 || BitOperations.PopCount(others) >= Code.Need(min) || CanComplete(slot, others))
        {
            return;
        }

        Retract(slot);
        table.Finish(slot, new ClientResult
        {
            Outcome = Outcome.Failed,
            Reason = slot.IsStoreFull ? KvReply.StoreFull : OperationEngine.NoRoom,
        });
    }

    /// <summary>
    /// Retracts the pre-writes of a put that is abandoned before finalisation. No reader has seen them or ever will, so
    /// the nodes can drop them. This is best effort: a pre-write that remains just becomes an orphan. Widening does not
    /// retract, because it may retry the same version.
    /// </summary>
    internal void Retract(OperationSlot slot)
    {
        if (!slot.IsWrite)
        {
            return;
        }

        for (var i = 0; i < slot.GenCount; i++)
        {
            if (i > 0 && slot.Gens[i].Version.Tag == slot.Gens[i - 1].Version.Tag)
            {
                continue;
            }

            var retract = new EccRetract(slot.Key, slot.Gens[i].Version);
            for (var rest = Health.Up; rest != 0; rest &= rest - 1)
            {
                var span = rounds.BeginAside(BitOperations.TrailingZeroCount(rest), retract.MaxBytes);
                rounds.End(retract.Write(span));
            }
        }
    }
}
