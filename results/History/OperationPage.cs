using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// A scratch file page of operations, each encoded as varint deltas from the previous one. An operation takes about 20
/// bytes, compared with 56 in memory. An instance either writes or reads.
/// </summary>
internal sealed class OperationPage(byte[] bytes)
{
    public const int Length = 8192;

    private const int MaxOperationBytes = 72;

    // These flags are packed into one integer with the operation type (bits 0 to 2) and the outcome (bits 6 and up). A
    // zero in place of that integer marks the end of the page.
    private const int IsPresent = 1 << 3;
    private const int IsCorrupt = 1 << 4;
    private const int IsOfScan = 1 << 5;
    private const int KindMask = IsPresent - 1;
    private const int OutcomeShift = 6;

    private HistoryOperation _previous;
    private int _position;

    public byte[] Bytes => bytes;

    public bool IsFull => Length - _position <= MaxOperationBytes;

    public void Rewind()
    {
        _previous = default;
        _position = 0;
    }

    public void Write(in HistoryOperation operation)
    {
        var marks = (operation.IsCorrupt ? IsCorrupt : 0) | (operation.IsOfScan ? IsOfScan : 0);
        WriteNumber((int)operation.Kind | IsPresent | marks | ((int)operation.Outcome << OutcomeShift));
        WriteNumber((long)operation.Process - _previous.Process);
        WriteNumber(operation.Key - _previous.Key);
        WriteNumber((long)(operation.Value - _previous.Value));
        WriteNumber(operation.InvokeNanos - _previous.InvokeNanos);
        WriteNumber(operation.CompleteNanos - operation.InvokeNanos);
        WriteNumber((long)operation.Expected);
        WriteNumber(operation.Session ?? -1);
        WriteNumber(operation.Node ?? -1);
        bytes[_position] = 0;
        _previous = operation;
    }

    public bool TryRead(out HistoryOperation operation)
    {
        var flags = ReadNumber();
        if (flags == 0)
        {
            operation = default;
            return false;
        }

        var kind = (HistoryKind)(flags & KindMask);
        var outcome = (Outcome)(flags >> OutcomeShift);
        var process = (int)(_previous.Process + ReadNumber());
        var key = _previous.Key + ReadNumber();
        var value = _previous.Value + (ulong)ReadNumber();
        var invoke = _previous.InvokeNanos + ReadNumber();
        var complete = invoke + ReadNumber();
        operation = new HistoryOperation(process, kind, key, value, invoke, complete, outcome)
        {
            Expected = (ulong)ReadNumber(),
            Session = ReadOptional(),
            Node = ReadOptional(),
            IsCorrupt = (flags & IsCorrupt) != 0,
            IsOfScan = (flags & IsOfScan) != 0,
        };
        _previous = operation;
        return true;
    }

    /// <summary>Writes a zigzag-encoded varint, as in Protocol Buffers.</summary>
    private void WriteNumber(long number)
    {
        var rest = (ulong)((number << 1) ^ (number >> 63));
        var position = _position;
        for (; rest >= 0x80; rest >>= 7)
        {
            bytes[position++] = (byte)(rest | 0x80);
        }

        bytes[position] = (byte)rest;
        _position = position + 1;
    }

    private long ReadNumber()
    {
        var zigzag = 0UL;
        var position = _position;
        for (var shift = 0; ; shift += 7)
        {
            var next = bytes[position++];
            zigzag |= (next & 0x7FUL) << shift;
            if (next < 0x80)
            {
                _position = position;
                return (long)(zigzag >> 1) ^ -(long)(zigzag & 1);
            }
        }
    }

    private int? ReadOptional()
    {
        var number = (int)ReadNumber();
        return number == -1 ? null : number;
    }
}
