using System.Numerics;
using Testbed.Erasure;
using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// The state machine for scans. For each page, q nodes list their keys and elements. A key is decoded directly if the
/// nodes agree on its version and supply enough elements. Any other key is read with a normal get. A scan is
/// linearizable per key, and may or may not see concurrent writes.
/// </summary>
internal sealed class ScanMachine(OperationTable table, Rounds rounds, GetMachine gets) : IOperationOwner
{
    private const byte Waiting = 0;
    private const byte UnderWay = 1;
    private const byte Present = 2;
    private const byte Absent = 3;
    private readonly byte[] _indices = new byte[Limits.Nodes];
    private readonly ReadOnlyMemory<byte>[] _elements = new ReadOnlyMemory<byte>[Limits.Nodes];

    private EccCode Code => rounds.Code;

    private PeerHealth Health => rounds.Health;

    internal void Begin(OperationSlot slot)
    {
        slot.Scan ??= new ScanState(Code.Nodes);
        slot.Scan.Start = slot.Key;
        slot.ScanLimit = Math.Min(slot.ScanLimit, Limits.ScanKeys);
        BeginPage(slot);
    }

    private void BeginPage(OperationSlot slot)
    {
        var scan = slot.Scan!;
        scan.ClearPage();

        // Use a new ID for each page, so that late replies for an earlier page are ignored.
        table.Renew(slot);
        rounds.BeginPhase(slot, OperationPhase.Scan);

        var chosen = Health.Choose(Code.Quorum, FirstOf(slot), Code.AllNodes, 0, 0);
        for (var rest = chosen; rest != 0; rest &= rest - 1)
        {
            Send(slot, BitOperations.TrailingZeroCount(rest), chosen);
        }
    }

    /// <summary>Returns a different starting node for each page, to spread the work over all nodes.</summary>
    private int FirstOf(OperationSlot slot) => (int)((slot.Id >> 20) % (uint)Code.Nodes);

    private void Send(OperationSlot slot, int node, uint nodeMask)
    {
        var scan = slot.Scan!;
        var message = new EccScan(
            slot.Id, scan.Start, scan.AfterStart, slot.ScanLimit - scan.Result.Count, nodeMask);
        var span = rounds.Begin(slot, node, message.MaxBytes);
        rounds.End(message.Write(span));
    }

    internal void SendTo(OperationSlot slot, int node) => Send(slot, node, 1u << node);

    internal void OnHedge(OperationSlot slot)
    {
        var more = Health.Up & ~slot.Targets;
        rounds.Counters.Hedges += more != 0 ? 1 : 0;
        for (var rest = more; rest != 0; rest &= rest - 1)
        {
            SendTo(slot, BitOperations.TrailingZeroCount(rest));
        }
    }

    internal void OnReply(OperationSlot slot, int node, in EccScanReply reply)
    {
        var scan = slot.Scan!;
        if (!reply.Head.Ready)
        {
            for (var more = rounds.Instead(slot, scan.Replied, FirstOf(slot)); more != 0; more &= more - 1)
            {
                SendTo(slot, BitOperations.TrailingZeroCount(more));
            }

            return;
        }

        var bit = 1u << node;
        scan.Rest[node] = reply.Entries;
        scan.Replied |= bit;
        scan.Truncated |= reply.Truncated && !reply.Entries.IsEmpty ? bit : 0;
        if (BitOperations.PopCount(scan.Replied) >= Code.Quorum)
        {
            Merge(slot);
        }
    }

    /// <summary>Merges the replies in key order, stopping when a truncated reply runs out.</summary>
    private void Merge(OperationSlot slot)
    {
        var scan = slot.Scan!;
        slot.Phase = OperationPhase.ScanGets;
        for (var rest = scan.Replied; rest != 0; rest &= rest - 1)
        {
            Advance(scan, BitOperations.TrailingZeroCount(rest));
        }

        var wanted = slot.ScanLimit - scan.Result.Count;
        var exhausted = false;
        while (!exhausted && scan.HasFront != 0 && scan.Page.Count < wanted)
        {
            // The page ends when a truncated reply runs out, because that node's further keys are unknown.
            exhausted = !TakeSmallest(scan);
        }

        scan.AtEnd = !exhausted && scan.HasFront == 0 && scan.Truncated == 0;
        Pump(slot);
    }

    private static void Advance(ScanState scan, int node)
    {
        if (!scan.Rest[node].IsEmpty && EccScanEntry.TryRead(ref scan.Rest[node], out scan.Front[node]))
        {
            scan.HasFront |= 1u << node;
        }
        else
        {
            scan.HasFront &= ~(1u << node);
        }
    }

    /// <summary>
    /// Adds the smallest remaining key to the page. Returns false if it was the last key of a truncated reply.
    /// </summary>
    private bool TakeSmallest(ScanState scan)
    {
        var key = default(ReadOnlyMemory<byte>);
        var holders = 0u;
        for (var rest = scan.HasFront; rest != 0; rest &= rest - 1)
        {
            var node = BitOperations.TrailingZeroCount(rest);
            var candidate = scan.Front[node].Key;
            var order = holders == 0 ? -1 : candidate.Span.SequenceCompareTo(key.Span);
            if (order < 0)
            {
                key = candidate;
                holders = 0;
            }

            holders |= order <= 0 ? 1u << node : 0;
        }

        if (TryTake(scan, key, holders, out var entry))
        {
            scan.Page.Add(entry);
            scan.PageStates.Add(Present);
        }
        else
        {
            scan.Page.Add(new KvEntry(key.ToArray(), default));
            scan.PageStates.Add(Waiting);
            scan.Unresolved++;
        }

        for (var rest = holders; rest != 0; rest &= rest - 1)
        {
            Advance(scan, BitOperations.TrailingZeroCount(rest));
        }

        return (scan.Truncated & holders & ~scan.HasFront) == 0;
    }

    /// <summary>
    /// Decodes a value directly if q nodes report the same finalised version, none reports a newer one, and there are
    /// enough elements.
    /// </summary>
    private bool TryTake(ScanState scan, ReadOnlyMemory<byte> key, uint holders, out KvEntry entry)
    {
        entry = default;
        var fin = EccVersion.None;
        var agreeing = 0;
        for (var rest = holders; rest != 0; rest &= rest - 1)
        {
            var shown = scan.Front[BitOperations.TrailingZeroCount(rest)].Fin;
            agreeing = shown > fin ? 1 : agreeing + (shown == fin ? 1 : 0);
            fin = shown > fin ? shown : fin;
        }

        var width = fin.Width;
        if (agreeing < Code.Quorum || width == 0 || width > Code.DataElements)
        {
            return false;
        }

        var hash = EccCode.HashOf(key.Span);
        var found = 0;
        var last = default(EccElement);
        for (var index = 0; index < Code.Nodes && found < width; index++)
        {
            var node = Code.NodeOf(index, hash);
            if ((holders & (1u << node)) == 0 || scan.Front[node].Element is not { Exists: true } element
                || element.Version != fin || !IsSound(element)
                || (found > 0 && element.ValueBytes != last.ValueBytes))
            {
                continue;
            }

            last = element;
            _indices[found] = (byte)index;
            _elements[found++] = element.Bytes;
            scan.Degraded |= index >= width;
        }

        if (found < width
            || Code.Decode(_indices.AsSpan(0, width), _elements.AsSpan(0, width), last.ValueBytes,
                last.ValueChecksum)
                is not { } value)
        {
            return false;
        }

        entry = new KvEntry(key.ToArray(), value);
        return true;
    }

    private bool IsSound(in EccElement element)
    {
        if (Checksum.Of(element.Blob.Span) == element.Checksum)
        {
            return true;
        }

        rounds.Counters.CorruptElements++;
        return false;
    }

    /// <summary>Starts the gets that the page still needs, and completes the page once all keys are resolved.</summary>
    internal void Pump(OperationSlot slot)
    {
        var scan = slot.Scan!;
        while (scan.NextGet < scan.Page.Count)
        {
            var position = scan.NextGet;
            if (scan.PageStates[position] == Waiting)
            {
                if (!TryBeginGet(slot, position, scan.Page[position].Key))
                {
                    return;
                }

                scan.PageStates[position] = UnderWay;
            }

            scan.NextGet++;
        }

        if (scan.Unresolved == 0)
        {
            EndPage(slot);
        }
    }

    /// <summary>Starts a get for one key of the page. Returns false if no slot is free.</summary>
    private bool TryBeginGet(OperationSlot parent, int position, ReadOnlyMemory<byte> key)
    {
        if (!table.TryRentScanGet(out var index))
        {
            return false;
        }

        var slot = table.Open(index, OperationKind.ScanGet, key, parent.DeadlineMicros, this);
        (slot.Parent, slot.ParentId, slot.ParentPosition) = (parent, parent.Id, position);
        slot.SparesBusyNodes = parent.SparesBusyNodes;
        gets.Begin(slot);
        return true;
    }

    /// <summary>Handles the result of a get issued by a scan. The scan itself may already have ended.</summary>
    public void Completed(OperationSlot slot, in ClientResult result)
    {
        var (parent, parentId, position) = (slot.Parent!, slot.ParentId, slot.ParentPosition);
        table.ReturnScanGet(slot.Index);
        if (parent.Id == parentId)
        {
            Take(parent, position, result);
        }
    }

    private void Take(OperationSlot slot, int position, in ClientResult result)
    {
        var scan = slot.Scan!;
        slot.Repeats += Math.Max(0, result.Sends - 1);
        if (result.Outcome is not (Outcome.Ok or Outcome.NotFound))
        {
            table.Finish(slot, new ClientResult { Outcome = Outcome.Failed, Reason = result.Reason });
            return;
        }

        scan.Unresolved--;
        scan.Page[position] = scan.Page[position] with { Value = result.Value };
        scan.PageStates[position] = result.Outcome == Outcome.Ok ? Present : Absent;
        slot.Rounds = (byte)Math.Min(255, Math.Max(slot.Rounds, result.Rounds + 1));
        scan.Degraded |= result.Degraded;
        Pump(slot);
    }

    private void EndPage(OperationSlot slot)
    {
        var scan = slot.Scan!;
        for (var i = 0; i < scan.Page.Count; i++)
        {
            if (scan.PageStates[i] == Present)
            {
                scan.Result.Add(scan.Page[i]);
                scan.ResultBytes += KvEntryCodec.Bytes(scan.Page[i].Key.Length, scan.Page[i].Value.Length);
            }
        }

        var isFull = scan.ResultBytes > rounds.Options.ScanBytes && scan.Result.Count > 1;
        if (scan.AtEnd || isFull || scan.Result.Count >= slot.ScanLimit || scan.Page.Count == 0)
        {
            table.Finish(slot, new ClientResult
            {
                Outcome = Outcome.Ok,
                Entries = scan.Result,
                Rounds = slot.Rounds,
                Degraded = scan.Degraded,
            });
            return;
        }

        scan.Start = scan.Page[^1].Key;
        scan.AfterStart = true;
        BeginPage(slot);
    }
}
