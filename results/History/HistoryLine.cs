using System.Buffers.Text;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Unicode;
using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Results;

internal enum LineKind
{
    /// <summary>An operation begins or ends.</summary>
    Event,

    Header,

    /// <summary>What was done to the system under test.</summary>
    Nemesis,
}

/// <summary>The lines of a history: events in JSON, see docs/reference/history-format.md.</summary>
internal static class HistoryLine
{
    public const string Schema = "testbed.history/1";

    /// <summary>Bytes that suffice for any event that is written, but for its steps.</summary>
    public const int MaxBytes = 256;

    private static readonly JsonReaderOptions Lenient = new() { AllowTrailingCommas = true };

    /// <summary>The first line.</summary>
    public static ReadOnlySpan<byte> Header => "{\"schema\":\"testbed.history/1\",\"time_unit\":\"ns\"}\n"u8;

    public static ReadOnlySpan<byte> TransactionsHeader =>
        "{\"schema\":\"testbed.history/1\",\"time_unit\":\"ns\",\"model\":\"list-append\"}\n"u8;

    /// <summary>A number has at most 20 characters.</summary>
    public static int MaxBytesOf(in HistoryEvent e) =>
        MaxBytes + (e.Steps?.Sum(step => 64 + (21 * (step.Found?.Count ?? 0))) ?? 0);

    /// <summary>Writes an event into at least <see cref="MaxBytesOf"/>; returns how many it took.</summary>
    public static int Write(in HistoryEvent e, Span<byte> line)
    {
        var rest = line;
        Add(ref rest, "{\"process\":"u8, e.Process);
        Add(ref rest, Part(e.Type));
        if (e.Steps is { } steps)
        {
            AddSteps(ref rest, steps);
        }
        else if (e.Kind == HistoryKind.Cas)
        {
            Add(ref rest, Part(e.Kind), e.Key);
            Add(ref rest, ",\"value\":["u8);
            AddValue(ref rest, e.Expected);
            Add(ref rest, ","u8);
            AddValue(ref rest, e.Value);
            Add(ref rest, "]"u8);
        }
        else
        {
            Add(ref rest, Part(e.Kind), e.Key);
            Add(ref rest, ",\"value\":"u8);
            AddValue(ref rest, e.Value);
        }

        Add(ref rest, ",\"time\":"u8, e.TimeNanos);
        if (e.Session is { } session)
        {
            Add(ref rest, ",\"session\":"u8, session);
        }

        if (e.Node is { } node)
        {
            Add(ref rest, ",\"node\":\"n"u8, node);
            Add(ref rest, "\""u8);
        }

        Add(ref rest, e.IsCorrupt ? ",\"error\":\"corrupt\"}\n"u8 : "}\n"u8);
        return line.Length - rest.Length;
    }

    public static ReadOnlySpan<byte> Part(HistoryEventType type) => type switch
    {
        HistoryEventType.Invoke => ",\"type\":\"invoke\""u8,
        HistoryEventType.Ok => ",\"type\":\"ok\""u8,
        HistoryEventType.Fail => ",\"type\":\"fail\""u8,
        _ => ",\"type\":\"info\""u8,
    };

    /// <summary>The part that says what was done, up to the key.</summary>
    public static ReadOnlySpan<byte> Part(HistoryKind kind) => kind switch
    {
        HistoryKind.Read => ",\"f\":\"read\",\"key\":"u8,
        HistoryKind.Write => ",\"f\":\"write\",\"key\":"u8,
        HistoryKind.Cas => ",\"f\":\"cas\",\"key\":"u8,
        HistoryKind.Append => ",\"f\":\"append\",\"key\":"u8,
        _ => ",\"f\":\"delete\",\"key\":"u8,
    };

    /// <summary>
    /// Reads a line; null with <paramref name="about"/> saying what it is when it is no event. Throws <see
    /// cref="FormatException"/>.
    /// </summary>
    public static HistoryEvent? Read(
        ReadOnlySpan<byte> line, HistoryValues values, out LineKind about,
        IReadOnlyDictionary<int, HistoryEvent>? open = null)
    {
        if (!Utf8.IsValid(line))
        {
            throw new FormatException(
                "its text is not UTF-8; if it is Latin-1: iconv -f latin1 -t utf-8 FILE | harness check -");
        }

        var fields = new HistoryFields(values, line);
        try
        {
            var reader = new Utf8JsonReader(line, Lenient);
            if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject)
            {
                throw new FormatException("a line must be one JSON object");
            }

            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                fields.Take(ref reader);
            }

            if (reader.Read())
            {
                throw new FormatException("a line must be one JSON object");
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
            throw new FormatException("no valid JSON: " + e.Message.Split(". ")[0], e);
        }
        catch (InvalidOperationException e)
        {
            throw new FormatException("a text holds half a character (a lone surrogate)", e);
        }
    }

    private static void AddSteps(ref Span<byte> rest, IReadOnlyList<ListStep> steps)
    {
        Add(ref rest, ",\"f\":\"txn\",\"value\":["u8);
        for (var i = 0; i < steps.Count; i++)
        {
            var step = steps[i];
            Add(ref rest, i == 0 ? "["u8 : ",["u8);
            Add(ref rest, step.Appended is null ? "\"r\","u8 : "\"append\","u8, step.Key);
            if (step.Appended is { } value)
            {
                Add(ref rest, ","u8, value);
            }
            else
            {
                Add(ref rest, step.Found is null ? ",null"u8 : ",["u8);
                for (var at = 0; at < step.Found?.Count; at++)
                {
                    Add(ref rest, at == 0 ? [] : ","u8, step.Found[at]);
                }

                Add(ref rest, step.Found is null ? [] : "]"u8);
            }

            Add(ref rest, "]"u8);
        }

        Add(ref rest, "]"u8);
    }

    private static void AddValue(ref Span<byte> rest, ulong value)
    {
        var (writer, sequence) = (ValueIdentity.Writer(value), (long)ValueIdentity.Sequence(value));
        if (value == 0)
        {
            Add(ref rest, "null"u8);
        }
        else if (writer == ValueIdentity.WholeNumbers)
        {
            Add(ref rest, [], sequence);
        }
        else
        {
            Add(ref rest, "\""u8, writer);
            Add(ref rest, "."u8, sequence);
            Add(ref rest, "\""u8);
        }
    }

    // Inlined, a constant text is copied without a call.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Add(ref Span<byte> rest, scoped ReadOnlySpan<byte> text, long number)
    {
        Add(ref rest, text);
        Utf8Formatter.TryFormat(number, rest, out var digits);
        rest = rest[digits..];
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Add(ref Span<byte> rest, scoped ReadOnlySpan<byte> text)
    {
        text.CopyTo(rest);
        rest = rest[text.Length..];
    }
}
