using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>
/// Interprets the values, keys and operation names of a history according to its model. Values are compared as JSON:
/// numbers by value, strings by their characters, arrays in order, and objects regardless of order. A number also
/// equals the string with its canonical spelling, so 5 equals <c>"5"</c>.
/// </summary>
internal sealed class HistoryValues(HistoryModel model)
{
    private readonly Dictionary<long, ulong> _initial = [];

    /// <summary>
    /// The original text of values and keys that are neither harness-generated value IDs nor plain numbers.
    /// </summary>
    public HistoryTexts Texts { get; } = new();

    /// <summary>The initial values of individual keys.</summary>
    public IReadOnlyDictionary<long, ulong> Initial => _initial;

    /// <summary>The initial value of all other keys.</summary>
    public ulong InitialForAll { get; set; }

    /// <inheritdoc cref="History.DataSet"/>
    public SharedRecords? DataSet { get; set; }

    /// <summary>The header's field <c>scans</c>. A history without it cannot contain scans.</summary>
    public ScanSetup? Scans { get; set; }

    /// <summary>True if the empty string stands for an absent value.</summary>
    public bool EmptyIsAbsent => model == HistoryModel.Kv;

    /// <summary>The transaction parser, or null if the model is not list-append.</summary>
    public TransactionLines? Transactions => model == HistoryModel.ListAppend ? field ??= new(this) : null;

    public long NanosPerUnit { get; private set; } = 1;

    /// <summary>
    /// True if times may be rounded down to nanoseconds, because the history declares its unit or is ordered by line.
    /// Otherwise a fractional time suggests an undeclared larger unit.
    /// </summary>
    public bool MayRoundTimes { get; set; }

    /// <summary>
    /// Whether lines have a 'key' field. Null until the first event, which all later events must match.
    /// </summary>
    public bool? HaveKeys { get; set; }

    public bool? HaveTimes { get; set; }
    public bool? HaveKeysInValues { get; set; }

    private string ModelName => model switch
    {
        HistoryModel.Register => "register",
        HistoryModel.CasRegister => "cas-register",
        _ => "kv",
    };

    /// <summary>
    /// Parses an operation name. Throws <see cref="FormatException"/> if the model does not support it.
    /// </summary>
    public HistoryKind Kind(string name)
    {
        HistoryKind kind = name switch
        {
            "read" or "get" => HistoryKind.Read,
            "write" or "put" => HistoryKind.Write,
            "delete" => HistoryKind.Delete,
            "cas" => HistoryKind.Cas,
            "append" => HistoryKind.Append,
            "scan" when Scans is not null => HistoryKind.Scan,
            "txn" => throw new FormatException("'txn' operations require --model list-append"),
            _ => throw new FormatException($"'f' must be 'read', 'write', 'delete', 'cas' or 'append'; got '{name}'"),
        };
        var fits = kind switch
        {
            HistoryKind.Cas => model == HistoryModel.CasRegister,
            HistoryKind.Append => model == HistoryModel.Kv,
            _ => true,
        };
        return fits ? kind : throw new FormatException(
            $"the {ModelName} model does not support '{name}' operations; use --model "
            + (kind == HistoryKind.Cas ? "cas-register" : "kv"));
    }

    /// <summary>Returns the numeric ID of a JSON value, or 0 if the value is null or missing.</summary>
    public ulong Value(ReadOnlySpan<byte> json)
    {
        switch (json)
        {
            case [] or [(byte)'n', ..]:
                return 0;
            case [(byte)'"', .. var text, _]:
                return model != HistoryModel.Kv && text.IndexOf((byte)'\\') < 0
                    && TryIdentity(text, out var identity)
                    ? identity
                    : OfText(JsonFields.Text(json));
            case [(byte)'[' or (byte)'{' or (byte)'t' or (byte)'f', ..]:
                return model != HistoryModel.Kv
                    ? Texts.InternStructure(JsonStructure.Canonical(json), Encoding.UTF8.GetString(json))
                    : throw new FormatException("'value' must be null or a string in the kv model");
            default:
                return OfNumber(json);
        }
    }

    /// <summary>
    /// Returns the numeric ID of a value given on the command line. The value is parsed as JSON if possible, and
    /// otherwise treated as a string.
    /// </summary>
    public ulong Parse(string text)
    {
        try
        {
            using var json = JsonDocument.Parse(text);
            if (model != HistoryModel.Kv)
            {
                return Value(Encoding.UTF8.GetBytes(text.Trim()));
            }
        }
        catch (JsonException)
        {
            // Not JSON, so treat it as a plain string.
        }

        return OfText(text);
    }

    /// <summary>Returns a key's numeric ID. An integer key, quoted or not, is its own ID.</summary>
    public long Key(ReadOnlySpan<byte> json)
    {
        if (Utf8Parser.TryParse(json, out long number, out var used) && used == json.Length
            && number is < NameTable.First or >= NameTable.End)
        {
            return number;
        }

        return json[0] == (byte)'"' ? Key(JsonFields.Text(json))
            : json[0] is (byte)'-' or (>= (byte)'0' and <= (byte)'9')
                ? Key(JsonNumber.Canonical(Encoding.UTF8.GetString(json)))
            : Texts.Keys.Of(Encoding.UTF8.GetString(json), JsonStructure.Canonical(json));
    }

    private long Key(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            && number is < NameTable.First or >= NameTable.End
            && number.ToString(CultureInfo.InvariantCulture) == text
            ? number
            : Texts.Keys.Of(text);

    /// <summary>
    /// Applies the header's <c>initial</c> field: one value for all keys, or an object with a value per key.
    /// </summary>
    public void TakeInitial(ReadOnlySpan<byte> json)
    {
        if (json[0] != (byte)'{')
        {
            InitialForAll = Value(json);
            return;
        }

        var reader = new Utf8JsonReader(json);
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var key = Key(reader.GetString()!);
            _initial[key] = Value(JsonFields.Next(ref reader, json));
        }
    }

    /// <summary>Applies the header's <c>model</c> field, which overrides only the default model.</summary>
    public void TakeModel(ReadOnlySpan<byte> json)
    {
        if (model == HistoryModel.CasRegister && HaveTimes is null && json.SequenceEqual("\"list-append\""u8))
        {
            model = HistoryModel.ListAppend;
        }
    }

    /// <summary>Applies the header's <c>time_unit</c> field.</summary>
    public void TakeUnit(string unit)
    {
        MayRoundTimes = true;
        NanosPerUnit = unit switch
        {
            "ns" or "nanoseconds" => 1,
            "us" or "µs" or "microseconds" => 1_000,
            "ms" or "milliseconds" => 1_000_000,
            "s" or "seconds" => 1_000_000_000,
            _ => throw new FormatException($"'time_unit' must be 'ns', 'us', 'ms' or 's'; got '{unit}'"),
        };
    }

    private ulong OfNumber(ReadOnlySpan<byte> json)
    {
        if (model != HistoryModel.Kv && TryIdentity(json, out var identity) && json.IndexOf((byte)'.') < 0)
        {
            return identity;
        }

        var spelling = Encoding.UTF8.GetString(json);
        var value = OfText(JsonNumber.Canonical(spelling));
        if (Texts.IsText(value) || HistoryTexts.Spelling(Texts, value) != spelling)
        {
            Texts.Spell(value, spelling);
        }

        return value;
    }

    private ulong OfText(string text) =>
        EmptyIsAbsent ? Texts.Intern(text)
        : text.Length == 0 ? Texts.InternStructure("\"\"", "\"\"")
        : TryIdentity(Encoding.UTF8.GetBytes(text), out var identity) ? identity
        : Texts.Intern(text);

    /// <summary>
    /// Parses <c>writer.sequence</c> or an integer as a value ID. Only the canonical form is accepted; other strings,
    /// such as "1.05" and "007", are distinct values.
    /// </summary>
    private static bool TryIdentity(ReadOnlySpan<byte> text, out ulong identity)
    {
        identity = 0;
        if (!IsPlain(text) || !Utf8Parser.TryParse(text, out ulong first, out var used))
        {
            return false;
        }

        if (used == text.Length)
        {
            identity = first <= ValueIdentity.MaxSequence
                ? ValueIdentity.Compose(ValueIdentity.WholeNumbers, first)
                : 0;
            return identity != 0;
        }

        var rest = text[used..];
        if (rest[0] != (byte)'.' || !IsPlain(rest[1..]) || first >= ValueIdentity.WholeNumbers
            || !Utf8Parser.TryParse(rest[1..], out ulong sequence, out var end) || end + 1 != rest.Length
            || sequence > ValueIdentity.MaxSequence || (first | sequence) == 0)
        {
            return false;
        }

        identity = ValueIdentity.Compose((uint)first, sequence);
        return true;
    }

    /// <summary>Returns true if the text starts with a number that has no leading zeros.</summary>
    private static bool IsPlain(ReadOnlySpan<byte> text) =>
        text is [>= (byte)'1' and <= (byte)'9', ..]
        || (text is [(byte)'0', ..] && text is not [_, >= (byte)'0' and <= (byte)'9', ..]);
}
