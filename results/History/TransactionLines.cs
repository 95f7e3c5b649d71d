using System.Runtime.InteropServices;
using System.Text.Json;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>Parses the steps of list-append transactions and builds the history for the checker.</summary>
internal sealed class TransactionLines(HistoryValues values)
{
    /// <summary>
    /// A sentinel stored in place of a list length to mark an append step. The appended value follows it.
    /// </summary>
    public const int Append = -1;

    private const string Form = """'value' must be a list of steps such as ["append",1,2] and ["r",1,[2]]""";

    private readonly Dictionary<int, List<long>> _open = [];
    private readonly Stack<List<long>> _spare = [];

    public TransactionHistory History { get; } = new();

    /// <summary>
    /// The steps of the current line, flattened. Each has its key, the number of values read, and those values.
    /// </summary>
    public List<long> Steps { get; private set; } = [];

    /// <summary>
    /// Parses an event's 'value' field into <see cref="Steps"/>. Throws <see cref="FormatException"/> if it is
    /// malformed.
    /// </summary>
    public void Read(ReadOnlySpan<byte> json, HistoryEventType type)
    {
        Steps.Clear();
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { AllowTrailingCommas = true });
        if (json is not [(byte)'[', ..] || !reader.Read())
        {
            throw new FormatException(Form + "; for a non-transactional history, use a different --model");
        }

        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (reader.TokenType != JsonTokenType.StartArray || !reader.Read()
                || reader.TokenType != JsonTokenType.String)
            {
                throw new FormatException(Form);
            }

            var name = reader.GetString()!.Trim().TrimStart(':').ToLowerInvariant();
            if (name is not ("append" or "r" or "read"))
            {
                throw new FormatException($"a list-append step must be 'append' or 'r'; got '{name}'");
            }

            Steps.Add(Element(ref reader, json, "a transaction step is missing its key"));
            if (name == "append")
            {
                Steps.Add(Append);
                Steps.Add(Element(ref reader, json, "an 'append' step is missing its value"));
                reader.Read();
            }
            else
            {
                ReadList(ref reader, json, type);
            }

            if (reader.TokenType != JsonTokenType.EndArray)
            {
                throw new FormatException(Form);
            }
        }
    }

    /// <summary>Records the current line as the invocation of a process's transaction.</summary>
    public void Begin(int process)
    {
        _open[process] = Steps;
        Steps = _spare.TryPop(out var spare) ? spare : [];
    }

    /// <summary>
    /// Adds a completed transaction. A committed one uses the current line's steps, which include the values read. Any
    /// other uses the steps of its invocation.
    /// </summary>
    /// <returns>False if the steps differ from those of the invocation.</returns>
    public bool End(in Transaction transaction)
    {
        var isSame = true;
        var steps = CollectionsMarshal.AsSpan(Steps);
        if (_open.Remove(transaction.Process, out var invoked))
        {
            _spare.Push(invoked);
            var begun = CollectionsMarshal.AsSpan(invoked);
            steps = transaction.Outcome == Operations.Outcome.Ok ? steps : begun;
            isSame = AreSame(begun, steps);
        }

        History.Add(transaction);
        for (; !steps.IsEmpty; steps = steps[Length(steps)..])
        {
            if (steps[1] == Append)
            {
                History.Append(steps[0], steps[2]);
            }
            else
            {
                History.Read(steps[0], steps[2..Length(steps)]);
            }
        }

        return isSame;
    }

    private static int Length(ReadOnlySpan<long> step) => 2 + Math.Abs((int)step[1]);

    private static bool AreSame(ReadOnlySpan<long> a, ReadOnlySpan<long> b)
    {
        for (; !a.IsEmpty && !b.IsEmpty; a = a[Length(a)..], b = b[Length(b)..])
        {
            if (a[0] != b[0] || (a[1] == Append ? b[1] != Append || a[2] != b[2] : b[1] == Append))
            {
                return false;
            }
        }

        return a.IsEmpty && b.IsEmpty;
    }

    /// <summary>Reads the list that a read returned, and advances past it. Null is treated as an empty list.</summary>
    private void ReadList(ref Utf8JsonReader reader, ReadOnlySpan<byte> json, HistoryEventType type)
    {
        var length = Steps.Count;
        Steps.Add(0);
        reader.Read();
        if (reader.TokenType == JsonTokenType.EndArray && type != HistoryEventType.Ok)
        {
            return;
        }

        if (reader.TokenType is not (JsonTokenType.StartArray or JsonTokenType.Null))
        {
            throw new FormatException("""a read must return a list or null, as in ["r",1,[2]]""");
        }

        if (reader.TokenType == JsonTokenType.StartArray)
        {
            for (; JsonFields.Next(ref reader, json) is not [(byte)']'] and var value; Steps[length]++)
            {
                Steps.Add(values.Key(value));
            }
        }

        reader.Read();
    }

    private long Element(ref Utf8JsonReader reader, ReadOnlySpan<byte> json, string missing) =>
        JsonFields.Next(ref reader, json) is not ([(byte)']'] or [(byte)'n', ..]) and var element
            ? values.Key(element) : throw new FormatException(missing);
}
