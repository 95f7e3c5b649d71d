using System.Runtime.CompilerServices;

namespace Testbed.Results;

/// <summary>
/// A fast path for typical transaction lines in JSON or EDN, many times faster than the general parsers. Anything
/// unusual, such as a non-integer key, is left to the general parser, which also reports errors.
/// </summary>
internal ref struct TransactionScan(ReadOnlySpan<byte> line, List<long> steps)
{
    private readonly ReadOnlySpan<byte> _line = line;
    private int _at;

    /// <param name="steps">Receives the steps, in the layout of <see cref="TransactionLines.Steps"/>.</param>
    public static bool TryRead(ReadOnlySpan<byte> line, List<long> steps, bool hasTimes, out HistoryEvent e)
    {
        var scan = new TransactionScan(line, steps);
        var (process, time, node, hasSteps) = (-1L, -1L, default(byte?), false);
        HistoryEventType? type = null;
        var isUsual = scan.Skip('{');
        while (isUsual && !scan.Skip('}'))
        {
            isUsual = scan.Word(isName: true) switch
            {
                var name when name.SequenceEqual("process"u8) => scan.Number(out process),
                var name when name.SequenceEqual("type"u8) => (type = TypeOf(scan.Word())) is not null,
                var name when name.SequenceEqual("f"u8) => scan.Word().SequenceEqual("txn"u8),
                var name when name.SequenceEqual("value"u8) => hasSteps = scan.Steps(),
                var name when name.SequenceEqual("time"u8) => scan.Number(out time),
                var name when name.SequenceEqual("node"u8) => (node = HistoryFields.Node(scan.Word())) is not null,
                var name => (name.SequenceEqual("index"u8) || name.SequenceEqual("session"u8)) && scan.Number(out _),
            };
        }

        e = new HistoryEvent((int)process, type.GetValueOrDefault(), default, 0, 0, time) { Node = node };
        return isUsual && hasSteps && type is not null && process is >= 0 and <= int.MaxValue && time >= 0 == hasTimes
            && scan.Next() == 0 && scan._at == line.Length;
    }

    private static HistoryEventType? TypeOf(ReadOnlySpan<byte> word) =>
        word.SequenceEqual("invoke"u8) ? HistoryEventType.Invoke
        : word.SequenceEqual("ok"u8) ? HistoryEventType.Ok
        : word.SequenceEqual("fail"u8) ? HistoryEventType.Fail
        : word.SequenceEqual("info"u8) ? HistoryEventType.Info
        : null;

    private bool Steps()
    {
        steps.Clear();
        var isUsual = Skip('[');
        while (isUsual && !Skip(']'))
        {
            var name = Skip('[') ? Word() : [];
            isUsual = Add() && (name.SequenceEqual("append"u8) ? Append() : name is [(byte)'r'] && List()) && Skip(']');
        }

        return isUsual;
    }

    private bool Append()
    {
        steps.Add(TransactionLines.Append);
        return Add();
    }

    private bool List()
    {
        var length = steps.Count;
        steps.Add(0);
        if (!Skip('['))
        {
            var rest = _line[_at..];
            var letters = rest.StartsWith("null"u8) ? 4 : rest.StartsWith("nil"u8) ? 3 : 0;
            _at += letters;
            return letters > 0;
        }

        while (Add())
        {
        }

        steps[length] = steps.Count - length - 1;
        return Skip(']');
    }

    private bool Add()
    {
        var isThere = Number(out var number);
        if (isThere)
        {
            steps.Add(number);
        }

        return isThere;
    }

    /// <summary>Parses a non-negative integer without leading zeros. On failure, the token is not consumed.</summary>
    private bool Number(out long number)
    {
        var first = Next();
        var line = _line;
        var (end, digits) = (_at, 0ul);
        for (; end < line.Length && (uint)(line[end] - '0') <= 9; end++)
        {
            digits = (digits * 10) + (uint)(line[end] - '0');
        }

        number = (long)digits;
        var isThere = end - _at is > 0 and <= 19 && digits < long.MaxValue && (first != '0' || end == _at + 1)
            && end < line.Length && (char)line[end] is ',' or ' ' or ']' or '}';
        _at = isThere ? end : _at;
        return isThere;
    }

    /// <summary>
    /// Parses a quoted string or keyword of lower-case letters and digits. Returns an empty span for anything else.
    /// </summary>
    private ReadOnlySpan<byte> Word(bool isName = false)
    {
        var mark = (char)Next();
        var line = _line;
        var (start, end) = (_at + 1, _at + 1);
        while (end < line.Length && (char)line[end] is (>= 'a' and <= 'z') or (>= '0' and <= '9'))
        {
            end++;
        }

        if (end >= line.Length || !((mark, (char)line[end]) is ('"', '"') or (':', ' ' or ',' or '}')))
        {
            return [];
        }

        _at = mark == '"' ? end + 1 : end;
        return mark == '"' && isName && !Skip(':') ? [] : line[start..end];
    }

    private bool Skip(char sign)
    {
        var isThere = Next() == sign;
        _at += isThere ? 1 : 0;
        return isThere;
    }

    /// <summary>Skips spaces and commas, and peeks at the next byte. Returns 0 at the end of the line.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private byte Next()
    {
        var line = _line;
        for (var at = _at; at < line.Length; _at = ++at)
        {
            if ((char)line[at] is not (',' or ' ' or '\r'))
            {
                return line[at];
            }
        }

        return 0;
    }
}
