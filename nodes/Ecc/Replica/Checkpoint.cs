using Testbed.Store;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// Keeps the log short: rewrites the live data, a stretch of the hash order at a time while requests go on,
/// then drops what came before. The checkpoint need not show one single moment: each record says how its key
/// is when it is written, changes nothing when replayed over the whole log, and is followed by any later
/// change of the key. So the log is complete wherever it ends.
/// </summary>
internal sealed class Checkpoint
{
    /// <summary>
    /// It goes no further ahead of the disk, which client writes wait for, too. A disk that writes 50 MB/s
    /// has taken so much after 80 ms.
    /// </summary>
    private const long MaxBytesAhead = 4 * 1024 * 1024;

    /// <summary>
    /// But one of so many bytes logged meanwhile is always its own: otherwise the log could grow to many
    /// times the live data.
    /// </summary>
    private const int MinShare = 8;

    private readonly EccOptions _options;
    private readonly Replica _replica;
    private readonly NodePort _port;
    private readonly Action _appendStanding;
    private readonly ScanVisitor _visitor;
    private readonly byte[] _head = new byte[ReplicaRecords.MaxHeadBytes];
    private long _recoveredBytes;
    private long _bytesBefore;
    private bool _running;
    private LogSequence _before;
    private long _budget;
    private uint _cursor;
    private uint _next;
    private uint _lastGroup;
    private long _bytesAtBegin;

    /// <summary>
    /// The last record written; how many bytes in all, and since the disk had all of them.
    /// </summary>
    private LogSequence _last;
    private long _written;
    private long _bytesAhead;

    internal Checkpoint(EccOptions options, Replica replica, NodePort port, Action appendStanding)
    {
        (_options, _replica, _port, _appendStanding) = (options, replica, port, appendStanding);
        _visitor = Visit;
    }

    internal long Completed { get; private set; }

    internal bool IsUnderWay => _running;

    /// <summary>Bytes of the log that a restart would replay.</summary>
    internal long LogBytes => _recoveredBytes + _port.AppendedBytes - _bytesBefore;

    private long LiveBytes => _replica.Store.Bytes.PayloadBytes + _replica.Store.Bytes.KeyBytes
        + _replica.Held.TotalBytes;

    /// <summary>A record of an earlier life was replayed.</summary>
    internal void Count(int bytes) => _recoveredBytes += bytes;

    internal void Tick()
    {
        if (_options.Volatile)
        {
            return;
        }

        if (!_running && LogBytes > Math.Max(_options.CheckpointBytes, 2 * LiveBytes))
        {
            Begin();
        }

        if (_running && !IsDiskBehind())
        {
            Advance();
        }
    }

    private bool IsDiskBehind()
    {
        _bytesAhead = _replica.Gate.Durable.Value >= _last.Value ? 0 : _bytesAhead;
        return _bytesAhead >= MaxBytesAhead && MinShare * _written >= LogBytes - _bytesAtBegin;
    }

    private void Begin()
    {
        _running = true;
        (_cursor, _written) = (0, 0);
        _bytesAtBegin = LogBytes;
        _before = _port.LastAppended;
        _appendStanding();
    }

    private void Advance()
    {
        (_budget, _next) = (_options.CheckpointBytesPerTick, 1u << EccSlotScan.GroupBits);
        _replica.Store.ScanHashes((ulong)_cursor << (64 - EccSlotScan.GroupBits), _visitor);
        var held = _replica.Held;
        for (var i = held.NextUsed(0); i >= 0; i = held.NextUsed(i + 1))
        {
            var group = EccSlotScan.GroupOf(held.HashAt(i));
            if (group >= _cursor && group < _next && !held.IsPinnedAt(i))
            {
                var element = new EccElement(
                    held.VersionAt(i), held.ValueBytesAt(i), held.ChecksumAt(i), default);
                Append(ReplicaRecords.PreWrite, held.KeyAt(i), element, held.BlobAt(i));
            }
        }

        var bytes = _options.CheckpointBytesPerTick - _budget;
        (_last, _written, _bytesAhead) = (_port.LastAppended, _written + bytes, _bytesAhead + bytes);
        _cursor = _next;
        if (_cursor == 1u << EccSlotScan.GroupBits)
        {
            _running = false;
            Completed++;
            _bytesBefore += _bytesAtBegin;
            _port.Release(_before);
        }
    }

    private bool Visit(ReadOnlySpan<byte> key, in RecordHeader header, ReadOnlySpan<byte> payload)
    {
        var group = EccSlotScan.GroupOf(EccCode.HashOf(key));
        if (group != _lastGroup && _budget <= 0)
        {
            // Ends between two groups only, because the keys of one come in no order.
            _next = group;
            return false;
        }

        _lastGroup = group;
        Append(ReplicaRecords.Fin, key,
            new EccElement(Replica.VersionOf(header), header.ValueBytes, header.Checksum, default), payload);
        return true;
    }

    private void Append(byte type, ReadOnlySpan<byte> key, in EccElement element, ReadOnlySpan<byte> blob)
    {
        var headBytes = ReplicaRecords.WriteElement(_head, key, element);
        _port.Append(type, _head.AsSpan(0, headBytes), blob);
        _budget -= headBytes + blob.Length;
    }

    internal void Report(IStatusSink sink)
    {
        sink.Gauge("log_live_bytes", LogBytes);
        sink.Counter("checkpoints", Completed);
    }
}
