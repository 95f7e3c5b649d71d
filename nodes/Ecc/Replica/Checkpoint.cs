using Testbed.Store;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// Compacts the log with a fuzzy checkpoint. It appends the live data one hash range at a time while requests continue,
/// then releases all older records. No point-in-time snapshot is needed: each record holds its key's state at the time
/// of writing, has no effect when replayed after the older records, and precedes any later change to the key. Every
/// prefix of the log is therefore recoverable.
/// </summary>
internal sealed class Checkpoint
{
    /// <summary>
    /// The limit on checkpoint data that is not yet durable, because client writes wait for the same disk. At 50 MB/s,
    /// this amount takes 80 ms to write.
    /// </summary>
    private const long MaxBytesAhead = 4 * 1024 * 1024;

    /// <summary>
    /// Guarantees the checkpoint at least 1/MinShare of the log's write bandwidth, even if the disk cannot keep up.
    /// Otherwise the log could grow to many times the size of the live data.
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
    /// The sequence number of the checkpoint's last record. <c>_written</c> counts all bytes that the checkpoint has
    /// written, and <c>_bytesAhead</c> counts the bytes written since the disk last caught up.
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

    /// <summary>Adds a replayed record to the log size.</summary>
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
            // Stop only at a group boundary, because the keys within a group are unordered.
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
