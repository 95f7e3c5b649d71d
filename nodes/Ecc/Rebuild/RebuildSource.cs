using Testbed.Store;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>Serves a rebuilding peer by listing the versions in a hash range and sending their elements.</summary>
internal sealed class RebuildSource
{
    private const int AnswerLimitBytes = 1024 * 1024;
    private const int MaxHeldPerPage = 8_192;

    /// <summary>A larger element is fetched separately, since naming it again adds little to its size.</summary>
    private const int MaxListedBlobBytes = 4 * 1024;

    private readonly Replica _replica;
    private readonly EccOptions _options;
    private readonly NodePort _port;
    private readonly CrashVector _known;
    private readonly Readiness _readiness;
    private readonly IncarnationTracker _tracker;
    private readonly ScanVisitor _visitor;
    private byte[] _entries = new byte[16 * 1024];
    private int _entryBytes;
    private int _keys;
    private int _limit;
    private byte? _rank;
    private int _blobBytes;
    private uint _end;
    private uint _next;
    private uint _lastGroup;

    internal RebuildSource(
        Replica replica, EccOptions options, NodePort port, CrashVector known, Readiness readiness,
        IncarnationTracker tracker)
    {
        _tracker = tracker;
        (_replica, _options, _port, _known, _readiness) = (replica, options, port, known, readiness);
        _visitor = Visit;
    }

    /// <summary>
    /// Lists a hash range for a peer. The peer's new incarnation is recorded first, so all later replies from this node
    /// invalidate the old incarnation's acks. Therefore, if an operation counted acks from both the old incarnation and
    /// this node, the listing includes its element.
    /// </summary>
    internal void OnScan(Endpoint from, in EccSlotScan scan)
    {
        if (!Admit(from, scan.Incarnation))
        {
            // Tell the peer that a newer incarnation exists. Otherwise it would retry forever.
            var outbid = new EccSlotScanReply(_readiness.HeadOfNothing(scan.ExchangeId), scan.First, default);
            _port.End(outbid.Write(_port.Begin(from, outbid.MaxBytes, !_options.Volatile)));
            return;
        }

        _entryBytes = _keys = _blobBytes = 0;
        _next = scan.First;
        var head = _readiness.HeadOfNothing(scan.ExchangeId);
        var slot = (int)(scan.First / EccSlotScan.GroupsPerSlot);
        if (Serves(slot))
        {
            while (++slot < Readiness.Slots && Serves(slot))
            {
                // Extend the reply over all consecutive hash slots that this node can serve.
            }

            head = head with { Ready = true, Fin = EccSlotScanReply.Offer };
            Collect(scan, Math.Min(scan.End, (uint)slot * EccSlotScan.GroupsPerSlot));
        }

        var reply = new EccSlotScanReply(head, _next, _entries.AsMemory(0, _entryBytes));
        var span = _port.Begin(from, reply.MaxBytes, !_options.Volatile);
        _port.End(reply.Write(span));
    }

    private bool Admit(Endpoint from, uint incarnation)
    {
        if (_known.IsVoid(from.Id, incarnation))
        {
            return false;
        }

        _tracker.Hear(from.Id, incarnation);
        return true;
    }

    private bool Serves(int slot) => !_readiness.IsStarting
        && (_readiness.IsSlotReady(slot) || (_options.Mutants & EccMutants.RecoveryFromNotReady) != 0);

    private void Collect(in EccSlotScan scan, uint end)
    {
        (_limit, _end, _next, _lastGroup) = (scan.Limit, end, end, scan.First);
        _rank = scan.Rank;
        _replica.Store.ScanHashes((ulong)scan.First << (64 - EccSlotScan.GroupBits), _visitor);
        var held = _replica.Held;
        ShrinkToHeld(scan.First);
        for (var i = held.NextUsed(0); i >= 0; i = held.NextUsed(i + 1))
        {
            var group = EccSlotScan.GroupOf(held.HashAt(i));
            if (group >= scan.First && group < _next && !held.IsPinnedAt(i))
            {
                Add(held.KeyAt(i), held.VersionAt(i), held.ValueBytesAt(i), isFin: false, holds: true, default);
            }
        }
    }

    // Pre-writes are unordered and cannot be paged, so shrink the range if it contains too many.
    private void ShrinkToHeld(uint first)
    {
        while (_replica.Held.Count > MaxHeldPerPage && _next - first > 1)
        {
            var count = 0;
            for (var i = _replica.Held.NextUsed(0); i >= 0; i = _replica.Held.NextUsed(i + 1))
            {
                var group = EccSlotScan.GroupOf(_replica.Held.HashAt(i));
                count += group >= first && group < _next ? 1 : 0;
            }

            if (count <= MaxHeldPerPage)
            {
                return;
            }

            _next = first + ((_next - first) / 2);
        }
    }

    private bool Visit(ReadOnlySpan<byte> key, in RecordHeader header, ReadOnlySpan<byte> payload)
    {
        var group = EccSlotScan.GroupOf(EccCode.HashOf(key));
        if (group >= _end)
        {
            return false;
        }

        // Stop only at a group boundary, because the keys within a group are unordered.
        if (group != _lastGroup && (_keys >= _limit || _blobBytes >= _options.RebuildBytesPerReply))
        {
            _next = group;
            return false;
        }

        _lastGroup = group;
        var version = Replica.VersionOf(header);
        var isSmall = _rank is not null && payload.Length <= MaxListedBlobBytes && _entryBytes < AnswerLimitBytes;

        // Count the elements that other ranks send too, so that all peers end the page at the same key.
        _blobBytes += isSmall ? payload.Length : 0;
        var blob = isSmall && _rank < version.Width ? payload : default;
        Add(key, version, header.ValueBytes, isFin: true, !Replica.IsMissing(header), blob);
        return true;
    }

    private void Add(
        ReadOnlySpan<byte> key, EccVersion version, int valueBytes, bool isFin, bool holds, ReadOnlySpan<byte> blob)
    {
        Reserve(EccSlotEntry.Bytes(key.Length) + blob.Length);
        _entryBytes += EccSlotEntry.Write(_entries.AsSpan(_entryBytes), key, version, valueBytes, isFin, holds, blob);
        _keys++;
    }

    private void Reserve(int bytes)
    {
        if (_entryBytes + bytes > _entries.Length)
        {
            Array.Resize(ref _entries, Math.Max(_entries.Length * 2, _entryBytes + bytes));
        }
    }

    internal void OnPull(Endpoint from, in EccPull pull)
    {
        if (!Admit(from, pull.Incarnation) || _readiness.IsStarting)
        {
            return;
        }

        var expected = pull.Wanted;
        while (EccFinList.TryRead(ref expected, out var key, out _))
        {
            _replica.Store.Expect(key.Span);
        }

        _replica.Store.FetchExpected();
        _entryBytes = 0;
        var rest = pull.Wanted;
        while (EccFinList.TryRead(ref rest, out var key, out var version))
        {
            var hash = EccCode.HashOf(key.Span);
            if (!_replica.TryGetElement(key.Span, hash, version, out var fin, out var element, out var blob)
                || element.Version != version
                || (_entryBytes > 0 && _entryBytes + blob.Length > AnswerLimitBytes))
            {
                element = default;
                blob = default;
            }

            Reserve(EccPullEntry.Bytes(blob.Length));
            _entryBytes += EccPullEntry.Write(_entries.AsSpan(_entryBytes), fin, element, blob);
        }

        var span = _port.Begin(from, EccPullReply.MaxBytes(_entryBytes), !_options.Volatile);
        _port.End(EccPullReply.Write(
            span, _readiness.HeadOfNothing(pull.ExchangeId), _entries.AsSpan(0, _entryBytes)));
        if (_entries.Length > 4 * AnswerLimitBytes)
        {
            _entries = new byte[16 * 1024];
        }
    }
}
