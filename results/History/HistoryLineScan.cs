using Testbed.Checker;

namespace Testbed.Results;

/// <summary>
/// A fast path for lines in exactly the format that the harness writes, several times faster than general JSON parsing.
/// Any other line is left to the general parser, which also reports errors.
/// </summary>
internal ref struct HistoryLineScan(ReadOnlySpan<byte> line)
{
    /// <summary>The maximum number of digits. Every 19-digit number fits in a <c>ulong</c>.</summary>
    private const int MaxDigits = 19;

    private ReadOnlySpan<byte> _rest = line;

    /// <summary>Parses an event. Returns false if the line is not in the harness's exact format.</summary>
    public static bool TryRead(ReadOnlySpan<byte> line, HistoryModel model, out HistoryEvent e)
    {
        e = default;
        if (model == HistoryModel.Kv)
        {
            // The kv model treats all values as strings.
            return false;
        }

        var scan = new HistoryLineScan(line);
        if (!scan.Skip("{\"process\":"u8) || !scan.Digits(out var process) || process > int.MaxValue
            || !scan.Type(out var type) || !scan.Kind(out var kind)
            || (kind == HistoryKind.Cas && model == HistoryModel.Register)
            || !scan.Number(out var key) || key is >= NameTable.First and < NameTable.End
            || !scan.Skip(",\"value\":"u8))
        {
            return false;
        }

        ulong expected = 0;
        ulong value;
        if (kind == HistoryKind.Cas
            ? !scan.Skip("["u8) || !scan.Value(out expected) || !scan.Skip(","u8) || !scan.Value(out value)
                || !scan.Skip("]"u8)
            : !scan.Value(out value))
        {
            return false;
        }

        if (!scan.Skip(",\"time\":"u8) || !scan.Number(out var time)
            || !scan.Optional(",\"session\":"u8, int.MaxValue, [], out var session)
            || !scan.Optional(",\"node\":\"n"u8, byte.MaxValue, "\""u8, out var node)
            || !scan.Skip("}"u8) || !scan._rest.IsEmpty
            || (kind == HistoryKind.Write && type == HistoryEventType.Invoke && value == 0))
        {
            return false;
        }

        e = new HistoryEvent((int)process, type, kind, key, value, time)
        {
            Expected = expected, Session = session, Node = (byte?)node,
        };
        return true;
    }

    private bool Optional(ReadOnlySpan<byte> before, ulong limit, ReadOnlySpan<byte> after, out int? number)
    {
        number = null;
        if (!Skip(before))
        {
            return true;
        }

        var isThere = Digits(out var digits) && digits < limit && Skip(after);
        number = (int)digits;
        return isThere;
    }

    private bool Skip(ReadOnlySpan<byte> text)
    {
        if (!_rest.StartsWith(text))
        {
            return false;
        }

        _rest = _rest[text.Length..];
        return true;
    }

    /// <summary>Parses the event type. Two bytes select the candidate, which must then match in full.</summary>
    private bool Type(out HistoryEventType type)
    {
        type = HistoryEventType.Info;
        if (_rest.Length > 11)
        {
            // ,"type":"invoke"
            type = (_rest[9], _rest[11]) switch
            {
                ((byte)'o', _) => HistoryEventType.Ok,
                ((byte)'f', _) => HistoryEventType.Fail,
                (_, (byte)'v') => HistoryEventType.Invoke,
                _ => HistoryEventType.Info,
            };
        }

        return Skip(HistoryLine.Part(type));
    }

    /// <summary>
    /// Parses the operation kind, up to the key. Appends are not handled, because the kv model bypasses this parser.
    /// </summary>
    private bool Kind(out HistoryKind kind)
    {
        kind = HistoryKind.Read;
        if (_rest.Length > 6)
        {
            // ,"f":"read","key":
            kind = _rest[6] switch
            {
                (byte)'w' => HistoryKind.Write,
                (byte)'d' => HistoryKind.Delete,
                (byte)'c' => HistoryKind.Cas,
                _ => HistoryKind.Read,
            };
        }

        return Skip(HistoryLine.Part(kind));
    }

    private bool Number(out long number)
    {
        var isNegative = Skip("-"u8);
        var isThere = Digits(out var digits);
        number = isNegative ? -(long)digits : (long)digits;
        return isThere && digits < long.MaxValue && !(isNegative && digits == 0);
    }

    /// <summary>Parses an unsigned integer. JSON allows neither a plus sign nor leading zeros.</summary>
    private bool Digits(out ulong number)
    {
        var rest = _rest;
        var length = 0;
        number = 0;
        for (; length < rest.Length && (uint)(rest[length] - '0') <= 9; length++)
        {
            number = (number * 10) + (uint)(rest[length] - '0');
        }

        _rest = rest[length..];
        return length is > 0 and <= MaxDigits && (length == 1 || rest[0] != (byte)'0');
    }

    private bool Value(out ulong value)
    {
        value = 0;
        if (Skip("null"u8))
        {
            return true;
        }

        if (!Skip("\""u8) || !Digits(out var writer) || writer >= ValueIdentity.WholeNumbers
            || !Skip("."u8) || !Digits(out var sequence) || sequence > ValueIdentity.MaxSequence
            || (writer | sequence) == 0)
        {
            return false;
        }

        value = ValueIdentity.Compose((uint)writer, sequence);
        return Skip("\""u8);
    }
}
