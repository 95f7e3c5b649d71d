using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>
/// What the values, keys and operations of one history mean, given its model. Two values are the same when
/// they are equal in JSON: numbers by what they are worth, texts by their characters, arrays in order,
/// objects in any order. A number also equals the text that spells it the shortest way, so 5 is <c>"5"</c>.
/// </summary>
internal sealed class HistoryValues(HistoryModel model)
{
    private readonly Dictionary<long, ulong> _initial = [];

    /// <summary>Names of values and keys that are neither identities nor plain numbers.</summary>
    public HistoryTexts Texts { get; } = new();

    /// <summary>What keys began with, by key.</summary>
    public IReadOnlyDictionary<long, ulong> Initial => _initial;

    /// <summary>What all other keys began with.</summary>
    public ulong InitialForAll { get; set; }

    /// <summary>True when the empty text means absent.</summary>
    public bool EmptyIsAbsent => model == HistoryModel.Kv;

    /// <summary>Null unless the model is list-append.</summary>
    public TransactionLines? Transactions => model == HistoryModel.ListAppend ? field ??= new(this) : null;

    public long NanosPerUnit { get; private set; } = 1;

    /// <summary>
    /// Whether times may be rounded down to nanoseconds: the history says what its unit is, or the order of
    /// its lines counts. Else a fraction tells that the unit is a larger one.
    /// </summary>
    public bool MayRoundTimes { get; set; }

    /// <summary>Whether lines have keys; null until the first one, which the others must be like.</summary>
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
    /// An operation by name; throws <see cref="FormatException"/> when the model has no such.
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
            "txn" => throw new FormatException("'f' is 'txn': transactions need --model list-append"),
            _ => throw new FormatException($"'f' is '{name}'; it must be read, write, delete, cas or append"),
        };
        var fits = kind switch
        {
            HistoryKind.Cas => model == HistoryModel.CasRegister,
            HistoryKind.Append => model == HistoryModel.Kv,
            _ => true,
        };
        return fits ? kind : throw new FormatException(
            $"'f' is '{name}', which the {ModelName} model does not support; it needs --model "
            + (kind == HistoryKind.Cas ? "cas-register" : "kv"));
    }

    /// <summary>The identity of a value in JSON; 0 for null and for nothing at all.</summary>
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

    /// <summary>The identity of a value as typed on a command line: JSON, else a text.</summary>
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
            // Then it is the text itself.
        }

        return OfText(text);
    }

    /// <summary>The number of a key: itself when it is a whole number, also in quotes.</summary>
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
    /// The first line's <c>initial</c>: one value for all keys, or an object with values by key.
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

    /// <summary>The first line's <c>model</c>, which stands in for the default one.</summary>
    public void TakeModel(ReadOnlySpan<byte> json)
    {
        if (model == HistoryModel.CasRegister && HaveTimes is null && json.SequenceEqual("\"list-append\""u8))
        {
            model = HistoryModel.ListAppend;
        }
    }

    /// <summary>The first line's <c>time_unit</c>.</summary>
    public void TakeUnit(string unit)
    {
        MayRoundTimes = true;
        NanosPerUnit = unit switch
        {
            "ns" or "nanoseconds" => 1,
            "us" or "µs" or "microseconds" => 1_000,
            "ms" or "milliseconds" => 1_000_000,
            "s" or "seconds" => 1_000_000_000,
            _ => throw new FormatException($"'time_unit' is '{unit}'; it must be ns, us, ms or s"),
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
    /// The identity of <c>writer.sequence</c> and of whole numbers. Only of the one spelling that is written
    /// back: any other text ("1.05", "007") is a value of its own.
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

    /// <summary>True when a text begins with digits that have no zero too many.</summary>
    private static bool IsPlain(ReadOnlySpan<byte> text) =>
        text is [>= (byte)'1' and <= (byte)'9', ..]
        || (text is [(byte)'0', ..] && text is not [_, >= (byte)'0' and <= (byte)'9', ..]);
}
