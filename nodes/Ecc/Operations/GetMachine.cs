using System.Numerics;
using Testbed.Erasure;
using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// The state machine for gets. A get asks q nodes for their highest finalised version and their elements. If they agree
/// and supply enough elements, it completes in one round. Otherwise it first finalises the highest reported version on
/// q nodes, so that no later get can return an older value.
/// </summary>
internal sealed class GetMachine(OperationTable table, Rounds rounds, PutMachine puts)
{
    private const int RestartsUntilPin = 3;
    private const int MaxDecodeFailures = 3;
    private readonly bool _mixesVersions = rounds.IsPlanted(EccMutants.MixedElementDecode);
    private readonly ReadChoice _choice = new(rounds);

    /// <summary>The buffer of all borrowed values. An array for each would keep evicting the CPU's caches.</summary>
    private byte[] _lent = [];

    private EccCode Code => rounds.Code;

    private PeerHealth Health => rounds.Health;

    /// <inheritdoc cref="ReadChoice.BeginBatch"/>
    internal void BeginBatch() => _choice.BeginBatch();

    internal void Begin(OperationSlot slot)
    {
        rounds.BeginPhase(slot, OperationPhase.Read);
        var chosen = _choice.Of(slot);
        for (var rest = chosen; rest != 0; rest &= rest - 1)
        {
            SendRead(slot, BitOperations.TrailingZeroCount(rest), chosen);
        }

        var probes = Health.TakeProbes(rounds.NowMicros, slot.Id, write: false);
        for (var rest = probes & ~chosen; rest != 0; rest &= rest - 1)
        {
            SendRead(slot, BitOperations.TrailingZeroCount(rest), 0);
        }
    }

    private void SendRead(OperationSlot slot, int node, uint nodeMask) =>
        Send(slot, node, EccVersion.None, nodeMask);

    private void Send(OperationSlot slot, int node, EccVersion version, uint nodeMask)
    {
        var span = rounds.Begin(slot, node, EccFetch.MaxBytes(slot.Key.Length));
        var evidence = version.IsNone ? default : EvidenceOf(slot);
        rounds.End(EccFetch.Write(span, slot.Id, slot.Key.Span, version, nodeMask, slot.Pin, evidence));
    }

    private EccEvidence EvidenceOf(OperationSlot slot)
    {
        slot.EvidenceNode = slot.Witnesses != 0 ? BitOperations.TrailingZeroCount(slot.Witnesses) : -1;
        return rounds.EvidenceOf(slot.EvidenceNode, isWriters: false);
    }

    /// <summary>
    /// Restarts the get if every reply that reported its target version has been invalidated. Returns true if it
    /// restarted.
    /// </summary>
    internal bool BeginsAgain(OperationSlot slot)
    {
        if (slot.Phase != OperationPhase.ReadFinalize || slot.Witnesses != 0)
        {
            return false;
        }

        rounds.Counters.Restarts++;
        slot.Target = EccVersion.None;
        ReadAll(slot);
        return true;
    }

    private void ReadAll(OperationSlot slot)
    {
        rounds.BeginPhase(slot, OperationPhase.Read);
        for (var rest = Health.Up; rest != 0; rest &= rest - 1)
        {
            SendTo(slot, BitOperations.TrailingZeroCount(rest));
        }
    }

    /// <summary>Sends or resends the current request to one node, asking for its element.</summary>
    internal void SendTo(OperationSlot slot, int node) =>
        Send(slot, node, slot.Phase == OperationPhase.Read ? EccVersion.None : slot.Target, 1u << node);

    /// <summary>
    /// Returns the nodes that have not yet confirmed the target version or, unless it is a tombstone, sent their
    /// element of it.
    /// </summary>
    internal static uint Unsettled(OperationSlot slot)
    {
        var mask = 0u;
        for (var node = 0; node < slot.Fins.Length; node++)
        {
            var settled = slot.Fins[node] >= slot.Target
                && (slot.Target.IsTombstone || slot.Elements[node].Version == slot.Target);
            mask |= settled ? 0 : 1u << node;
        }

        return mask;
    }

    internal void OnHedge(OperationSlot slot)
    {
        if (slot.Phase == OperationPhase.ReadFinalize)
        {
            EvaluateFinalize(slot);
            return;
        }

        var more = Health.Up & ~slot.Targets;
        rounds.Counters.Hedges += more != 0 ? 1 : 0;
        for (var rest = more; rest != 0; rest &= rest - 1)
        {
            SendTo(slot, BitOperations.TrailingZeroCount(rest));
        }
    }

    internal void OnReply(OperationSlot slot, int node, in EccElement element)
    {
        slot.Witnesses |= slot.Fins[node] == slot.Target ? 1u << node : 0;
        if (element.Exists && element.Version.Width <= Code.DataElements
            && IsBetter(slot, slot.Elements[node], element))
        {
            if (Checksum.Of(element.Blob.Span) == element.Checksum)
            {
                slot.Elements[node] = element;
            }
            else
            {
                rounds.Counters.CorruptElements++;
            }
        }

        if (slot.Phase == OperationPhase.Read)
        {
            EvaluateRead(slot);
        }
        else
        {
            EvaluateFinalize(slot);
        }
    }

    /// <summary>
    /// Returns true if the new element should replace the held one. The target version is preferred, then the newest
    /// version.
    /// </summary>
    private static bool IsBetter(OperationSlot slot, in EccElement held, in EccElement element) =>
        element.Version == slot.Target
        || !held.Exists
        || (held.Version != slot.Target && element.Version >= held.Version);

    private void EvaluateRead(OperationSlot slot)
    {
        if (BitOperations.PopCount(slot.Votes) < rounds.Needs.Votes)
        {
            var more = rounds.Instead(slot, slot.Votes, Code.NodeOf(0, slot.KeyHash));
            for (; more != 0; more &= more - 1)
            {
                SendTo(slot, BitOperations.TrailingZeroCount(more));
            }

            return;
        }

        Aim(slot);
        if (slot.Target.IsNone)
        {
            table.Finish(slot, new ClientResult { Outcome = Outcome.NotFound, Rounds = slot.Rounds });
        }
        else if (!TryComplete(slot))
        {
            FinalizeTarget(slot);
        }
    }

    private void EvaluateFinalize(OperationSlot slot)
    {
        if (TryComplete(slot))
        {
            return;
        }

        // A pinned read makes the nodes retain the target version's elements, so keep that target until all nodes have
        // replied. This is linearizable: the target was the newest version in a quorum, so it is at least as new as any
        // operation that completed before the get, and q nodes finalise it before it is returned.
        var awaited = slot.Pin ? slot.Targets & ~slot.Answered & ~slot.GaveUp & Health.Up : 0;
        if (awaited != 0 || MaxFin(slot) <= slot.Target)
        {
            return;
        }

        // A newer version was finalised and the old elements are being dropped, so switch to the newer version.
        rounds.Counters.Restarts++;
        if (++slot.Restarts % RestartsUntilPin != 0)
        {
            Aim(slot);
            if (!TryComplete(slot))
            {
                FinalizeTarget(slot);
            }

            return;
        }

        // Retry as a pinned read. Discard the earlier replies, because the nodes may since have dropped the versions
        // that they reported.
        rounds.Counters.Pins++;
        table.Renew(slot);
        slot.Pin = true;
        slot.Votes = slot.Acks = slot.Witnesses = 0;
        slot.Target = EccVersion.None;
        Array.Clear(slot.Fins);
        ReadAll(slot);
    }

    /// <summary>Sets the target to the newest version that any node reported as finalised.</summary>
    private static void Aim(OperationSlot slot)
    {
        slot.Target = MaxFin(slot);
        slot.Witnesses = 0;
        for (var node = 0; node < slot.Fins.Length; node++)
        {
            slot.Witnesses |= slot.Fins[node] == slot.Target ? 1u << node : 0;
        }
    }

    private void FinalizeTarget(OperationSlot slot)
    {
        rounds.BeginPhase(slot, OperationPhase.ReadFinalize);
        for (var rest = Health.Up & Unsettled(slot); rest != 0; rest &= rest - 1)
        {
            SendTo(slot, BitOperations.TrailingZeroCount(rest));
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
    /// Completes the get if q nodes have finalised the target or a newer version and the target can be decoded. Also
    /// returns true if the get failed because of repeated checksum mismatches.
    /// </summary>
    private bool TryComplete(OperationSlot slot)
    {
        var finalised = 0;
        foreach (var fin in slot.Fins)
        {
            finalised += fin >= slot.Target ? 1 : 0;
        }

        if (finalised < rounds.Needs.FinalsOfGet)
        {
            return false;
        }

        if (slot.Target.IsTombstone)
        {
            table.Finish(slot, new ClientResult { Outcome = Outcome.NotFound, Rounds = slot.Rounds });
            return true;
        }

        if (!TryDecode(slot, out var value, out var degraded))
        {
            if (slot.DecodeFailures < MaxDecodeFailures)
            {
                return false;
            }

            table.Finish(slot, new ClientResult
            {
                Outcome = Outcome.Failed,
                Reason = "the value does not match its checksum",
            });
            return true;
        }

        if (slot.Kind == OperationKind.Widen)
        {
            Rewrite(slot, value);
            return true;
        }

        _choice.Found(value.Length);
        table.Finish(slot, new ClientResult
        {
            Outcome = Outcome.Ok,
            Value = value,
            Rounds = slot.Rounds,
            Degraded = degraded && _choice.LacksData(slot),
        });
        return true;
    }

    private void Rewrite(OperationSlot slot, ReadOnlyMemory<byte> value)
    {
        if (slot.Target.Width >= Code.DataElements || slot.Target.Gen >= EccVersion.MaxGen - 1)
        {
            table.Finish(slot, new ClientResult { Outcome = Outcome.Ok, Rounds = slot.Rounds });
            return;
        }

        puts.BeginRewrite(slot, value, rounds.Options.Self + 1, Code.DataElements);
    }

    private bool TryDecode(OperationSlot slot, out ReadOnlyMemory<byte> value, out bool degraded)
    {
        value = default;
        var width = slot.Target.Width;
        var found = Gather(slot, width, out degraded, out var valueBytes, out var valueChecksum);
        if (found < width)
        {
            return false;
        }

        var decoded = slot.BorrowsValue ? Lend(valueBytes) : GC.AllocateUninitializedArray<byte>(valueBytes);
        var isWhole = Code.TryDecode(
            slot.DecodeIndices.AsSpan(0, width), slot.DecodeElements.AsSpan(0, width), decoded.Span, valueChecksum);
        if (!isWhole && !_mixesVersions)
        {
            // One element is corrupt, but it is unknown which. Discard them all and fetch them again.
            rounds.Counters.CorruptElements++;
            slot.DecodeFailures++;
            Array.Clear(slot.Elements);
            return false;
        }

        value = decoded;
        return true;
    }

    private Memory<byte> Lend(int bytes)
    {
        if (_lent.Length < bytes)
        {
            _lent = GC.AllocateUninitializedArray<byte>(bytes);
        }

        return _lent.AsMemory(0, bytes);
    }

    private bool Mixes(OperationSlot slot, in EccElement element) =>
        _mixesVersions && element.Version.Width == slot.Target.Width;

    /// <summary>
    /// Collects elements of the target version by element index, so that data elements come first.
    /// </summary>
    private int Gather(OperationSlot slot, int width, out bool degraded, out int valueBytes,
        out ulong valueChecksum)
    {
        degraded = false;
        valueBytes = 0;
        valueChecksum = 0;
        var found = 0;
        for (var index = 0; index < Code.Nodes && found < width; index++)
        {
            ref var element = ref slot.Elements[Code.NodeOf(index, slot.KeyHash)];
            if (element.Version != slot.Target && !Mixes(slot, element))
            {
                continue;
            }

            if (found > 0 && element.ValueBytes != valueBytes)
            {
                continue;
            }

            valueBytes = element.ValueBytes;
            valueChecksum = element.ValueChecksum;
            slot.DecodeIndices[found] = (byte)index;
            slot.DecodeElements[found] = element.Bytes;
            degraded |= index >= width;
            found++;
        }

        return found;
    }
}
