using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;
using Testbed.Checker;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Load.Generators;

/// <summary>
/// Encodes a generator's events in little-endian binary. A history event takes 44 bytes. A completed operation takes 43
/// bytes plus up to 255 for its failure reason. In total, about 130 bytes per operation are sent to the harness.
/// A successful scan is followed by its limit, its number of records, and the records.
/// </summary>
internal sealed class EventBatch
{
    private const int HistoryBytes = 44;
    private const int OperationBytes = 43;
    private const int ScanBytes = 8;
    private const int RecordBytes = 16;
    private const int MaxReasonBytes = byte.MaxValue;

    /// <summary>Set in the first byte of a completed operation. A history event starts with its type instead.</summary>
    private const byte OperationMark = 0x80;
    private const byte DegradedMark = 0x01;
    private const byte FillMark = 0x02;
    private const byte QueueMark = 0x04;
    private const byte ShedMark = 0x08;

    private byte[] _buffer = new byte[1 << 16];

    public int Length { get; private set; }

    public ReadOnlyMemory<byte> Written => _buffer.AsMemory(0, Length);

    public void Clear() => Length = 0;

    public void Add(in HistoryEvent e)
    {
        var to = Take(HistoryBytes);
        to[0] = (byte)e.Type;
        to[1] = (byte)e.Kind;
        BinaryPrimitives.WriteInt32LittleEndian(to[2..], e.Process);
        BinaryPrimitives.WriteInt64LittleEndian(to[6..], e.Key);
        BinaryPrimitives.WriteUInt64LittleEndian(to[14..], e.Value);
        BinaryPrimitives.WriteInt64LittleEndian(to[22..], e.TimeNanos);
        BinaryPrimitives.WriteUInt64LittleEndian(to[30..], e.Expected);
        BinaryPrimitives.WriteInt32LittleEndian(to[38..], e.Session ?? -1);
        to[42] = e.Node ?? byte.MaxValue;
        to[43] = e.IsCorrupt ? (byte)1 : (byte)0;
        if (e.Scan is { } scan)
        {
            Add(scan);
        }
    }

    public void Add(in CompletedOperation operation)
    {
        Span<byte> reason = stackalloc byte[MaxReasonBytes];
        _ = Utf8.FromUtf16(operation.Reason ?? "", reason, out _, out var length);
        var to = Take(OperationBytes + length);
        to[0] = (byte)(OperationMark | (operation.Degraded ? DegradedMark : 0) | (operation.IsFill ? FillMark : 0));
        to[0] |= operation.EndedInQueue ? QueueMark : (byte)0;
        to[0] |= operation.WasShed ? ShedMark : (byte)0;
        to[1] = (byte)operation.Type;
        to[2] = (byte)operation.Outcome;
        to[3] = (byte)length;
        BinaryPrimitives.WriteInt64LittleEndian(to[4..], operation.IntendedNanos);
        BinaryPrimitives.WriteInt64LittleEndian(to[12..], operation.StartNanos);
        BinaryPrimitives.WriteInt64LittleEndian(to[20..], operation.EndNanos);
        BinaryPrimitives.WriteInt64LittleEndian(to[28..], operation.QueuedNanos);
        to[36] = operation.Retries;
        BinaryPrimitives.WriteUInt16LittleEndian(to[37..], operation.Sent.Requests);
        BinaryPrimitives.WriteUInt16LittleEndian(to[39..], operation.Sent.Resends);
        to[41] = operation.Sent.Unsent;
        to[42] = operation.Node ?? byte.MaxValue;
        reason[..length].CopyTo(to[OperationBytes..]);
    }

    /// <summary>Decodes a batch and passes its contents to the sink.</summary>
    public static void Read(ReadOnlySpan<byte> from, IOperationSink sink)
    {
        var events = new List<HistoryEvent>();
        var operations = new List<CompletedOperation>();
        while (!from.IsEmpty)
        {
            if ((from[0] & OperationMark) == 0)
            {
                events.Add(new HistoryEvent(
                    BinaryPrimitives.ReadInt32LittleEndian(from[2..]), (HistoryEventType)from[0],
                    (HistoryKind)from[1], BinaryPrimitives.ReadInt64LittleEndian(from[6..]),
                    BinaryPrimitives.ReadUInt64LittleEndian(from[14..]),
                    BinaryPrimitives.ReadInt64LittleEndian(from[22..]))
                {
                    Expected = BinaryPrimitives.ReadUInt64LittleEndian(from[30..]),
                    Session = BinaryPrimitives.ReadInt32LittleEndian(from[38..]) is >= 0 and var said ? said : null,
                    Node = from[42] == byte.MaxValue ? null : from[42],
                    IsCorrupt = from[43] != 0,
                });
                from = from[HistoryBytes..];
                if (events[^1] is { Kind: HistoryKind.Scan, Type: HistoryEventType.Ok })
                {
                    events[^1] = events[^1] with { Scan = ReadScan(ref from) };
                }

                continue;
            }

            int reason = from[3];
            operations.Add(new CompletedOperation
            {
                Type = (OperationType)from[1],
                Outcome = (Outcome)from[2],
                Degraded = (from[0] & DegradedMark) != 0,
                IsFill = (from[0] & FillMark) != 0,
                IntendedNanos = BinaryPrimitives.ReadInt64LittleEndian(from[4..]),
                StartNanos = BinaryPrimitives.ReadInt64LittleEndian(from[12..]),
                EndNanos = BinaryPrimitives.ReadInt64LittleEndian(from[20..]),
                QueuedNanos = BinaryPrimitives.ReadInt64LittleEndian(from[28..]),
                EndedInQueue = (from[0] & QueueMark) != 0,
                Retries = from[36],
                WasShed = (from[0] & ShedMark) != 0,
                Sent = new SendCounts(
                    BinaryPrimitives.ReadUInt16LittleEndian(from[37..]),
                    BinaryPrimitives.ReadUInt16LittleEndian(from[39..]), from[41]),
                Node = from[42] == byte.MaxValue ? null : from[42],
                Reason = reason == 0 ? null : Encoding.UTF8.GetString(from.Slice(OperationBytes, reason)),
            });
            from = from[(OperationBytes + reason)..];
        }

        sink.Take(CollectionsMarshal.AsSpan(events), CollectionsMarshal.AsSpan(operations));
    }

    private static ScanResult ReadScan(ref ReadOnlySpan<byte> from)
    {
        var limit = BinaryPrimitives.ReadInt32LittleEndian(from);
        var records = new ScanRecord[BinaryPrimitives.ReadInt32LittleEndian(from[4..])];
        from = from[ScanBytes..];
        for (var i = 0; i < records.Length; i++)
        {
            records[i] = new ScanRecord(
                BinaryPrimitives.ReadInt64LittleEndian(from), BinaryPrimitives.ReadUInt64LittleEndian(from[8..]));
            from = from[RecordBytes..];
        }

        return new ScanResult(limit, records);
    }

    private void Add(ScanResult scan)
    {
        var to = Take(ScanBytes);
        BinaryPrimitives.WriteInt32LittleEndian(to, scan.Limit);
        BinaryPrimitives.WriteInt32LittleEndian(to[4..], scan.Records.Length);
        foreach (var record in scan.Records)
        {
            to = Take(RecordBytes);
            BinaryPrimitives.WriteInt64LittleEndian(to, record.Key);
            BinaryPrimitives.WriteUInt64LittleEndian(to[8..], record.Value);
        }
    }

    private Span<byte> Take(int bytes)
    {
        if (_buffer.Length - Length < bytes)
        {
            Array.Resize(ref _buffer, _buffer.Length * 2);
        }

        Length += bytes;
        return _buffer.AsSpan(Length - bytes, bytes);
    }
}
