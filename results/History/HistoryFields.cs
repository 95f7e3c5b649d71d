using System.Globalization;
using System.Text;
using System.Text.Json;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>Collects the raw JSON fields of one history line and converts them to an event.</summary>
internal ref struct HistoryFields(HistoryValues values, ReadOnlySpan<byte> line)
{
    /// <summary>Field names that other tools use for the result of a read.</summary>
    private static readonly string[] ResultNames = ["output", "result", "response"];

    private readonly ReadOnlySpan<byte> _line = line;
    private ReadOnlySpan<byte> _process;
    private ReadOnlySpan<byte> _type;
    private ReadOnlySpan<byte> _kind;
    private ReadOnlySpan<byte> _key;
    private ReadOnlySpan<byte> _value;
    private ReadOnlySpan<byte> _time;
    private ReadOnlySpan<byte> _session;
    private ReadOnlySpan<byte> _node;
    private ReadOnlySpan<byte> _error;
    private ReadOnlySpan<byte> _schema;
    private ReadOnlySpan<byte> _initial;
    private ReadOnlySpan<byte> _unit;
    private ReadOnlySpan<byte> _model;
    private ReadOnlySpan<byte> _dataSet;
    private ReadOnlySpan<byte> _scans;
    private ReadOnlySpan<byte> _limit;
    private string? _result;

    /// <summary>True if the line is a header rather than an event.</summary>
    public readonly bool IsHeader =>
        !_schema.IsEmpty
        || (_process.IsEmpty && _type.IsEmpty && !(_initial.IsEmpty && _unit.IsEmpty && _model.IsEmpty));

    /// <summary>True if the line records a fault injection (a nemesis event) rather than an operation.</summary>
    public readonly bool IsNemesis =>
        _process is [(byte)'"', ..]
        && Word(_process, "process").StartsWith("nemesis", StringComparison.Ordinal);

    /// <summary>Reads the property at the reader's position. Unknown properties are skipped.</summary>
    public void Take(ref Utf8JsonReader reader)
    {
        if (reader.ValueTextEquals("process"u8))
        {
            _process = JsonFields.Next(ref reader, _line);
        }
        else if (reader.ValueTextEquals("type"u8))
        {
            _type = JsonFields.Next(ref reader, _line);
        }
        else if (reader.ValueTextEquals("f"u8))
        {
            _kind = JsonFields.Next(ref reader, _line);
        }
        else if (reader.ValueTextEquals("key"u8))
        {
            _key = JsonFields.Next(ref reader, _line);
        }
        else if (reader.ValueTextEquals("value"u8))
        {
            _value = JsonFields.Next(ref reader, _line);
        }
        else if (reader.ValueTextEquals("time"u8))
        {
            _time = JsonFields.Next(ref reader, _line);
        }
        else if (reader.ValueTextEquals("session"u8))
        {
            _session = JsonFields.Next(ref reader, _line);
        }
        else if (reader.ValueTextEquals("node"u8))
        {
            _node = JsonFields.Next(ref reader, _line);
        }
        else if (reader.ValueTextEquals("error"u8))
        {
            _error = JsonFields.Next(ref reader, _line);
        }
        else if (reader.ValueTextEquals("schema"u8))
        {
            _schema = JsonFields.Next(ref reader, _line);
        }
        else if (reader.ValueTextEquals("initial"u8))
        {
            _initial = JsonFields.Next(ref reader, _line);
        }
        else if (reader.ValueTextEquals("time_unit"u8))
        {
            _unit = JsonFields.Next(ref reader, _line);
        }
        else if (reader.ValueTextEquals("data_set"u8))
        {
            _dataSet = JsonFields.Next(ref reader, _line);
        }
        else if (reader.ValueTextEquals("scans"u8))
        {
            _scans = JsonFields.Next(ref reader, _line);
        }
        else if (reader.ValueTextEquals("limit"u8))
        {
            _limit = JsonFields.Next(ref reader, _line);
        }
        else if (reader.ValueTextEquals("model"u8))
        {
            _model = JsonFields.Next(ref reader, _line);
        }
        else
        {
            foreach (var name in ResultNames)
            {
                _result = reader.ValueTextEquals(name) ? name : _result;
            }

            reader.Skip();
        }
    }

    /// <summary>Applies a header line's settings to the whole history.</summary>
    public readonly void Describe()
    {
        var schema = _schema.IsEmpty ? HistoryLine.Schema : Word(_schema, "schema");
        var hasScans = schema == HistoryHeader.ScanSchema && !_scans.IsEmpty;
        if (hasScans)
        {
            values.Scans = values.HaveKeys is null
                ? HistoryHeader.ReadScans(_scans)
                : throw new FormatException("a header with 'scans' must precede all events");
        }

        if ((hasScans || schema == HistoryHeader.DataSetSchema) && !_dataSet.IsEmpty)
        {
            values.DataSet = HistoryHeader.ReadDataSet(_dataSet);
            values.Texts.Spell(SharedRecords.LoadedValue, "the record");
        }
        else if (!hasScans && schema != HistoryLine.Schema)
        {
            throw new FormatException($"unsupported schema '{schema}'; expected '{HistoryLine.Schema}'");
        }

        values.TakeModel(_model);
        if (!_unit.IsEmpty)
        {
            values.TakeUnit(Word(_unit, "time_unit"));
        }

        if (!_initial.IsEmpty)
        {
            values.TakeInitial(_initial);
        }
    }

    /// <summary>
    /// Converts the fields to an event. Throws <see cref="FormatException"/> if a required field is missing. A
    /// completion may omit fields that its invocation gave.
    /// </summary>
    public readonly HistoryEvent ToEvent(IReadOnlyDictionary<int, HistoryEvent>? open)
    {
        if (values.Transactions is { } transactions)
        {
            return ToTransaction(transactions, open);
        }

        var process = Process();
        var type = Type();
        var invocation = default(HistoryEvent);
        var isKnown = type != HistoryEventType.Invoke && open?.TryGetValue(process, out invocation) == true;
        var kind = !IsMissing(_kind) ? values.Kind(Word(_kind, "f"))
            : isKnown ? invocation.Kind : throw new FormatException("'f' is missing");
        if (_value.IsEmpty && _result is not null && kind == HistoryKind.Read && type == HistoryEventType.Ok)
        {
            throw new FormatException($"the result of a read must be in the field 'value', not '{_result}'");
        }

        var value = _value;
        var key = Key(type, kind, isKnown ? invocation.Key : null, ref value);
        var isScan = kind == HistoryKind.Scan;
        var (identity, expected) = isScan ? default : Values(type, kind, value);
        return new HistoryEvent(process, type, kind, key, identity, Time())
        {
            Expected = expected, Session = Session(), Node = Node(_node),
            Scan = isScan && type == HistoryEventType.Ok ? ScanFields.Read(_limit, value, values) : null,
            IsCorrupt = type == HistoryEventType.Fail && _error.SequenceEqual("\"corrupt\""u8),
        };
    }

    /// <summary>
    /// Converts the fields to a transaction event. 'f' is ignored, because the steps define the transaction. 'process'
    /// is optional, because Elle's examples omit it.
    /// </summary>
    private readonly HistoryEvent ToTransaction(
        TransactionLines transactions, IReadOnlyDictionary<int, HistoryEvent>? open)
    {
        var (process, type) = (IsMissing(_process) ? 0 : Process(), Type());

        // A fail or info event may contain an error instead of the steps.
        if (type is HistoryEventType.Invoke or HistoryEventType.Ok || open?.ContainsKey(process) != true)
        {
            transactions.Read(_value, type);
        }

        return new HistoryEvent(process, type, default, 0, 0, Time()) { Node = Node(_node) };
    }

    // Accept any value for 'session' and 'node': other tools also write these fields, and earlier releases ignored
    // them.
    private readonly int? Session() => IsMissing(_session) ? null
        : int.TryParse(_session, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
        : values.Texts.Process(Encoding.UTF8.GetString(_session).Trim('"'));

    public static byte? Node(ReadOnlySpan<byte> name) =>
        byte.TryParse(name.Trim("\"n"u8), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number < byte.MaxValue ? number : null;

    private static bool IsMissing(ReadOnlySpan<byte> json) => json is [] or [(byte)'n', ..];

    private readonly int Process()
    {
        if (IsMissing(_process))
        {
            throw new FormatException("'process' is missing");
        }

        var isText = _process[0] == (byte)'"';
        var text = isText
            ? JsonFields.Text(_process)
            : JsonNumber.Canonical(Encoding.UTF8.GetString(_process));
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
            : isText ? values.Texts.Process(text)
            : throw new FormatException("'process' must be a non-negative 32-bit integer or a string");
    }

    private readonly HistoryEventType Type() =>
        IsMissing(_type) ? throw new FormatException("'type' is missing")
        : Word(_type, "type") switch
        {
            "invoke" => HistoryEventType.Invoke,
            "ok" => HistoryEventType.Ok,
            "fail" => HistoryEventType.Fail,
            "info" => HistoryEventType.Info,
            var other => throw new FormatException(
                $"'type' must be 'invoke', 'ok', 'fail' or 'info'; got '{other}'"),
        };

    /// <summary>
    /// Returns the key, from the 'key' field or from a [key, value] pair (Jepsen's independent keys). A single-register
    /// history has neither. All lines of a history must use the same form.
    /// </summary>
    private readonly long Key(
        HistoryEventType type, HistoryKind kind, long? invoked, ref ReadOnlySpan<byte> value)
    {
        if (!IsMissing(_key))
        {
            return (values.HaveKeys ??= true)
                ? values.Key(_key)
                : throw new FormatException("unexpected 'key' field: earlier events do not have one");
        }

        if (type == HistoryEventType.Invoke && (values.HaveKeys ??= false))
        {
            throw new FormatException("'key' is missing");
        }

        var isPair = JsonFields.IsPair(value, out var key, out var rest)
            && (kind != HistoryKind.Cas || JsonFields.IsPair(rest, out _, out _));
        if (type == HistoryEventType.Invoke && (values.HaveKeysInValues ??= isPair) != isPair)
        {
            throw new FormatException(isPair
                ? "'value' must be a single value, as in earlier lines; got a [key, value] pair"
                : "'value' must be a [key, value] pair, as in earlier lines");
        }

        if (values.HaveKeysInValues != true || !isPair)
        {
            return type == HistoryEventType.Ok && values.HaveKeysInValues == true && kind == HistoryKind.Read
                ? throw new FormatException("'value' must be [key, value], as in earlier lines")
                : invoked ?? 0;
        }

        value = rest;
        return values.Key(key);
    }

    private readonly (ulong Value, ulong Expected) Values(
        HistoryEventType type, HistoryKind kind, ReadOnlySpan<byte> value)
    {
        var begins = type == HistoryEventType.Invoke;
        if (kind != HistoryKind.Cas)
        {
            var identity = values.Value(value);
            return !begins || kind != HistoryKind.Write || identity != 0 || values.EmptyIsAbsent
                ? (identity, 0ul)
                : throw new FormatException("a 'write' invocation requires a 'value'");
        }

        if (JsonFields.IsPair(value, out var expected, out var written))
        {
            return (values.Value(written), values.Value(expected));
        }

        // A fail or info event may contain an error instead of the values.
        return begins || (type == HistoryEventType.Ok && !IsMissing(value))
            ? throw new FormatException(value is [(byte)'[', ..]
                ? "'value' must have two elements, [old,new]"
                : "a 'cas' invocation requires a 'value' of the form [old,new]")
            : (0ul, 0ul);
    }

    private readonly long Time()
    {
        if ((values.HaveTimes ??= !IsMissing(_time)) == IsMissing(_time))
        {
            throw new FormatException(values.HaveTimes == true
                ? "'time' is missing" : "unexpected 'time' field: earlier events do not have one");
        }

        if (IsMissing(_time))
        {
            return 0;
        }

        if (!decimal.TryParse(
                Encoding.UTF8.GetString(_time).Trim('"'), NumberStyles.Float, CultureInfo.InvariantCulture,
                out var time)
            || Math.Abs(time) >= long.MaxValue / values.NanosPerUnit)
        {
            throw new FormatException("'time' is not a number or is out of range");
        }

        return values.MayRoundTimes || time == decimal.Truncate(time)
            ? (long)decimal.Floor(time * values.NanosPerUnit)
            : throw new FormatException("'time' is fractional, so it is probably not in nanoseconds; declare the unit "
                + "in a header line: {\"time_unit\":\"s\"} (or ms, us, ns)");
    }

    /// <summary>Returns a string in lower case, without the leading colon of an EDN keyword.</summary>
    private static string Word(ReadOnlySpan<byte> json, string field) => json[0] == (byte)'"'
        ? JsonFields.Text(json).Trim().TrimStart(':').ToLowerInvariant()
        : throw new FormatException($"'{field}' must be a string");
}
