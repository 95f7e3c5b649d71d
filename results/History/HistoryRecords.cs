using System.Globalization;

namespace Testbed.Results;

/// <summary>Splits the text of a history into records, which are either lines or objects in a list.</summary>
internal sealed class HistoryRecords(HistorySource text, CancellationToken cancel)
{
    private const int MaxRecordMebibytes = 64;
    private const int MaxPreambleBytes = 16 << 20;
    private byte[] _buffer = new byte[1 << 17];
    private int _held;
    private int _lists;
    private int _discarded;
    private byte _lineEnd = (byte)'\n';

    public delegate void Taker(ReadOnlySpan<byte> record);

    /// <summary>The format of the history, detected before the first record is delivered.</summary>
    public HistoryShape Shape { get; private set; }

    /// <summary>The line number on which the most recent record began.</summary>
    public long Line { get; private set; }

    private bool HasLines => Shape is HistoryShape.JsonLines or HistoryShape.JepsenLog;

    /// <summary>Passes every record to the callback. Returns true if the text is truncated.</summary>
    public bool Read(Taker take)
    {
        var damaged = false;
        var isKnown = false;
        while (!damaged && Fill(out damaged))
        {
            isKnown = isKnown || TryBegin();
            if (isKnown)
            {
                Drop(HasLines ? TakeLines(take) : TakeObjects(take));
            }
            else if (_held >= MaxPreambleBytes)
            {
                break;
            }
        }

        if (!isKnown && _held > 0)
        {
            Line = 1;
            throw new FormatException(
                "unrecognized history format: expected JSON lines, EDN or a Jepsen log");
        }

        return End(take) || damaged;
    }

    /// <summary>
    /// Fills the buffer completely, so that a long record is scanned once per doubling of the buffer rather than once
    /// per read. Returns false if there was no more data.
    /// </summary>
    private bool Fill(out bool damaged)
    {
        damaged = false;
        if (_held == _buffer.Length)
        {
            if (_held >= MaxRecordMebibytes << 20)
            {
                Line += HasLines ? 1 : 0;
                throw new FormatException(string.Create(CultureInfo.InvariantCulture,
                    $"an event is longer than the limit of {MaxRecordMebibytes} MiB; ")
                    + "record a hash in place of a large value");
            }

            Array.Resize(ref _buffer, _buffer.Length * 2);
        }

        var before = _held;
        try
        {
            for (var got = 1; got > 0 && _held < _buffer.Length; _held += got)
            {
                cancel.ThrowIfCancellationRequested();
                got = text.Read(_buffer, _held);
            }
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException)
        {
            damaged = true;
        }

        return _held > before;
    }

    /// <summary>
    /// Detects the format. Returns false if more text is needed, since other lines may precede a log's first event.
    /// </summary>
    private bool TryBegin()
    {
        if (_buffer.AsSpan(0, _held).StartsWith("\uFEFF"u8))
        {
            Drop(3);
        }

        var begin = _buffer.AsSpan(0, _held);
        if (HistoryShapes.Of(begin) is not { } shape)
        {
            return false;
        }

        Shape = shape;
        if (Shape == HistoryShape.JepsenLog && !begin.Contains((byte)'\n') && begin.Contains((byte)'\r'))
        {
            _lineEnd = (byte)'\r';
        }

        return true;
    }

    private int TakeLines(Taker take)
    {
        var start = 0;
        int length;
        while ((length = _buffer.AsSpan(start, _held - start).IndexOf(_lineEnd)) >= 0)
        {
            Line++;
            take(_buffer.AsSpan(start, length));
            start += length + 1;
        }

        return start;
    }

    private int TakeObjects(Taker take)
    {
        var start = 0;
        Line = Math.Max(Line, 1);
        while (true)
        {
            start += Skip(_buffer.AsSpan(start, _held - start));
            var rest = _buffer.AsSpan(start, _held - start);
            var length = ObjectLength(rest, Shape == HistoryShape.Edn);
            if (length == 0)
            {
                return start;
            }

            _discarded += Shape == HistoryShape.Edn ? Discards(rest[..length]) : 0;
            if (_discarded == 0)
            {
                take(rest[..length]);
            }
            else
            {
                _discarded--;
            }

            Line += rest[..length].Count((byte)'\n');
            start += length;
        }
    }

    /// <summary>
    /// Returns the number of bytes before the next object: whitespace, commas, list brackets and EDN comments.
    /// </summary>
    private int Skip(ReadOnlySpan<byte> text)
    {
        for (var i = 0; i < text.Length; i++)
        {
            switch (text[i])
            {
                case (byte)'\n':
                    Line++;
                    break;
                case (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)',':
                    break;
                case (byte)'[' or (byte)'(':
                    _lists++;
                    break;
                case (byte)']' or (byte)')' when _lists > 0:
                    _lists--;
                    break;
                case (byte)';' when Shape == HistoryShape.Edn:
                    var end = HistoryShapes.EndOfLine(text[i..]);
                    if (end < 0)
                    {
                        return i;
                    }

                    i += end - 1;
                    break;
                case (byte)'{' or (byte)'#':
                    return i;
                default:
                    throw new FormatException("unexpected text; expected a list of event objects");
            }
        }

        return text.Length;
    }

    /// <summary>
    /// Counts the leading EDN discard markers (<c>#_</c>). Each one discards one of the following objects.
    /// </summary>
    private static int Discards(ReadOnlySpan<byte> text)
    {
        var discards = 0;
        for (; text.StartsWith("#_"u8); discards++)
        {
            text = text[2..].TrimStart(" \t\r\n,"u8);
        }

        return discards == 0 || text is [(byte)'{' or (byte)'[' or (byte)'(' or (byte)'#', ..]
            ? discards
            : throw new FormatException("'#_' must be followed by an object");
    }

    /// <summary>Returns the length of the object at the start of the text, or 0 if it is incomplete.</summary>
    private static int ObjectLength(ReadOnlySpan<byte> text, bool isEdn)
    {
        var depth = 0;
        var inText = false;
        for (var i = 0; i < text.Length; i++)
        {
            var c = text[i];
            if (c == (byte)'\\' && (inText || isEdn))
            {
                i++;
            }
            else if (c == (byte)'"')
            {
                inText = !inText;
            }
            else if (inText)
            {
                continue;
            }
            else if (c == (byte)';' && isEdn)
            {
                var end = HistoryShapes.EndOfLine(text[i..]);
                i = end < 0 ? text.Length : i + end;
            }
            else if (c is (byte)'{' or (byte)'[' or (byte)'(')
            {
                depth++;
            }
            else if (c is (byte)'}' or (byte)']' or (byte)')' && --depth == 0)
            {
                return i + 1;
            }
        }

        return 0;
    }

    /// <summary>
    /// Handles the text left at the end of the file. An unterminated last line is either a complete record or was cut
    /// off by a crash. Returns true if the history is truncated.
    /// </summary>
    private bool End(Taker take)
    {
        var rest = _buffer.AsSpan(0, _held).Trim(" \t\r\n\0"u8);
        if (!HasLines || rest.IsEmpty)
        {
            // The last line may be an EDN comment.
            return rest is not ([] or [(byte)';', ..]) || _lists > 0;
        }

        Line++;
        if (Shape == HistoryShape.JsonLines && rest[0] == (byte)'{' && ObjectLength(rest, false) == 0)
        {
            return true;
        }

        take(rest);
        return false;
    }

    private void Drop(int bytes)
    {
        _held -= bytes;
        _buffer.AsSpan(bytes, _held).CopyTo(_buffer);
    }
}
