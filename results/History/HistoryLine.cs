using System.Buffers.Text;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Unicode;
using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Results;

internal enum LineKind
{
    /// <summary>The invocation or completion of an operation.</summary>
    Event,

    Header,

    /// <summary>A fault injection event.</summary>
    Nemesis,
}

/// <summary>Reads and writes history events as JSON lines. See docs/reference/history-format.md.</summary>
internal static class HistoryLine
{
    public const string Schema = "testbed.history/1";

    /// <summary>The maximum size of a written event, excluding transaction steps and scanned records.</summary>
    public const int MaxBytes = 256;

    private static readonly JsonReaderOptions Lenient = new() { AllowTrailingCommas = true };

    public static ReadOnlySpan<byte> TransactionsHeader =>
        "{\"schema\":\"testbed.history/1\",\"time_unit\":\"ns\",\"model\":\"list-append\"}\n"u8;

    /// <summary>Returns an upper bound on an event's size, given that a number has at most 20 characters.</summary>
    public static int MaxBytesOf(in HistoryEvent e) =>
        MaxBytes + (e.Steps?.Sum(step => 64 + (21 * (step.Found?.Count ?? 0))) ?? 0)
        + (48 * (e.Scan?.Records.Length ?? 0));

    /// <summary>
    /// Writes an event into a buffer of at least <see cref="MaxBytesOf"/> bytes. Returns the number of bytes written.
    /// </summary>
    public static int Write(in HistoryEvent e, Span<byte> line)
    {
        // Pass the common cases as constants, so that the JIT inlines the copies.
        var rest = line.Add("{\"process\":"u8).Add(e.Process);
        rest = e.Type switch
        {
            HistoryEventType.Invoke => rest.Add(Part(HistoryEventType.Invoke)),
            HistoryEventType.Ok => rest.Add(Part(HistoryEventType.Ok)),
            _ => rest.Add(Part(e.Type)),
        };
        if (e.Steps is { } steps)
        {
            rest = rest.AddSteps(steps);
        }
        else if (e.Scan is { } scan)
        {
            rest = rest.Add(Part(HistoryKind.Scan)).Add(e.Key).AddScan(scan);
        }
        else
        {
            rest = e.Kind == HistoryKind.Read ? rest.Add(Part(HistoryKind.Read)) : rest.Add(Part(e.Kind));
            rest = rest.Add(e.Key).Add(",\"value\":"u8);
            rest = e.Kind == HistoryKind.Cas ? rest.AddPair(e.Expected, e.Value) : rest.AddValue(e.Value);
        }

        rest = rest.Add(",\"time\":"u8).Add(e.TimeNanos);
        rest = e.Session is { } session ? rest.Add(",\"session\":"u8).Add(session) : rest;
        rest = e.Node is { } node ? rest.Add(",\"node\":\"n"u8).Add(node).Add("\""u8) : rest;
        rest = e.IsCorrupt ? rest.Add(",\"error\":\"corrupt\""u8) : rest;
        return line.Length - rest.Add("}\n"u8).Length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ReadOnlySpan<byte> Part(HistoryEventType type) => type switch
    {
        HistoryEventType.Invoke => ",\"type\":\"invoke\""u8,
        HistoryEventType.Ok => ",\"type\":\"ok\""u8,
        HistoryEventType.Fail => ",\"type\":\"fail\""u8,
        _ => ",\"type\":\"info\""u8,
    };

    /// <summary>Returns the JSON fragment from the 'f' field up to the key's value.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ReadOnlySpan<byte> Part(HistoryKind kind) => kind switch
    {
        HistoryKind.Read => ",\"f\":\"read\",\"key\":"u8,
        HistoryKind.Write => ",\"f\":\"write\",\"key\":"u8,
        HistoryKind.Cas => ",\"f\":\"cas\",\"key\":"u8,
        HistoryKind.Append => ",\"f\":\"append\",\"key\":"u8,
        HistoryKind.Scan => ",\"f\":\"scan\",\"key\":"u8,
        _ => ",\"f\":\"delete\",\"key\":"u8,
    };

    /// <summary>
    /// Parses a line. Returns null if it is not an event; <paramref name="about"/> then gives its kind. Throws
    /// <see cref="FormatException"/> if it is malformed.
    /// </summary>
    public static HistoryEvent? Read(
        ReadOnlySpan<byte> line, HistoryValues values, out LineKind about,
        IReadOnlyDictionary<int, HistoryEvent>? open = null)
    {
        if (!Utf8.IsValid(line))
        {
            throw new FormatException(
                "invalid UTF-8; to convert from Latin-1, run: iconv -f latin1 -t utf-8 FILE | harness check -");
        }

        var fields = new HistoryFields(values, line);
        try
        {
            var reader = new Utf8JsonReader(line, Lenient);
            if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject)
            {
                throw new FormatException("expected exactly one JSON object per line");
            }

            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                fields.Take(ref reader);
            }

            if (reader.Read())
            {
                throw new FormatException("expected exactly one JSON object per line");
            }

            about = fields.IsHeader ? LineKind.Header : fields.IsNemesis ? LineKind.Nemesis : LineKind.Event;
            if (about == LineKind.Header)
            {
                fields.Describe();
            }

            return about == LineKind.Event ? fields.ToEvent(open) : null;
        }
        catch (JsonException e)
        {
            throw new FormatException("invalid JSON: " + e.Message.Split(". ")[0], e);
        }
        catch (InvalidOperationException e)
        {
            throw new FormatException("a string contains invalid Unicode (a lone surrogate)", e);
        }
    }

    private static Span<byte> AddSteps(this Span<byte> rest, IReadOnlyList<ListStep> steps)
    {
        rest = rest.Add(",\"f\":\"txn\",\"value\":["u8);
        for (var i = 0; i < steps.Count; i++)
        {
            var step = steps[i];
            rest = rest.Add(i == 0 ? "["u8 : ",["u8).Add(step.Appended is null ? "\"r\","u8 : "\"append\","u8);
            rest = rest.Add(step.Key).Add(","u8);
            rest = step.Appended is { } value ? rest.Add(value)
                : step.Found is { } found ? rest.AddList(found) : rest.Add("null"u8);
            rest = rest.Add("]"u8);
        }

        return rest.Add("]"u8);
    }

    private static Span<byte> AddScan(this Span<byte> rest, ScanResult scan)
    {
        rest = rest.Add(",\"limit\":"u8).Add(scan.Limit).Add(",\"value\":["u8);
        for (var i = 0; i < scan.Records.Length; i++)
        {
            var record = scan.Records[i];
            rest = rest.Add(i == 0 ? [] : ","u8);
            if (record.IsForeign)
            {
                rest = rest.Add(record == ScanRecord.OtherPrefix ? "\"other-prefix\""u8 : "null"u8);
                continue;
            }

            rest = rest.Add("["u8).Add(record.Key).Add(","u8).AddValue(record.Value).Add("]"u8);
        }

        return rest.Add("]"u8);
    }

    private static Span<byte> AddList(this Span<byte> rest, IReadOnlyList<long> numbers)
    {
        rest = rest.Add("["u8);
        for (var i = 0; i < numbers.Count; i++)
        {
            rest = rest.Add(i == 0 ? [] : ","u8).Add(numbers[i]);
        }

        return rest.Add("]"u8);
    }

    private static Span<byte> AddPair(this Span<byte> rest, ulong expected, ulong value) =>
        rest.Add("["u8).AddValue(expected).Add(","u8).AddValue(value).Add("]"u8);

    private static Span<byte> AddValue(this Span<byte> rest, ulong value)
    {
        var (writer, sequence) = (ValueIdentity.Writer(value), (long)ValueIdentity.Sequence(value));
        return value == 0 ? rest.Add("null"u8)
            : writer == ValueIdentity.WholeNumbers ? rest.Add(sequence)
            : rest.Add("\""u8).Add(writer).Add("."u8).Add(sequence).Add("\""u8);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Span<byte> Add(this Span<byte> rest, long number)
    {
        Utf8Formatter.TryFormat(number, rest, out var digits);
        return rest[digits..];
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Span<byte> Add(this Span<byte> rest, scoped ReadOnlySpan<byte> text)
    {
        text.CopyTo(rest);
        return rest[text.Length..];
    }
}
