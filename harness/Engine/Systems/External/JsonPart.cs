using System.CommandLine.Parsing;
using System.Text;
using System.Text.Json;

namespace Testbed.Harness.Systems.External;

/// <summary>
/// A value in a JSON file that people write, with the line where it stands. Comments and trailing commas are
/// fine; names count whatever their capitals, <c>-</c> and <c>_</c>, and those that begin with <c>$</c> or
/// <c>//</c> are remarks.
/// </summary>
internal sealed class JsonPart
{
    public static readonly JsonReaderOptions Reading = new()
    {
        AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip,
    };

    private readonly string _file;
    private readonly int _line;
    private readonly List<(string Name, JsonPart Value)> _members = [];

    // The file from the beginning of an object or a list on; empty for other values.
    private ReadOnlyMemory<byte> _source;

    private JsonPart(string file, int line, string path, JsonValueKind kind, string text = "")
    {
        (_file, _line, Path, Kind, Text) = (file, line, path, kind, text);
    }

    /// <summary>Names that lead to it, such as <c>start.ready</c>; empty for the whole.</summary>
    public string Path { get; }

    public JsonValueKind Kind { get; }

    /// <summary>Text, number or truth as text; empty for others.</summary>
    public string Text { get; }

    public List<JsonPart> Items { get; } = [];

    /// <summary>Names and values, in the order of the file.</summary>
    public IReadOnlyList<(string Name, JsonPart Value)> Members => _members;

    public IEnumerable<JsonPart> All =>
        Items.Concat(_members.Select(member => member.Value)).SelectMany(part => part.All).Prepend(this);

    /// <summary>The value of a name; null when it is not there.</summary>
    public JsonPart? this[string name] =>
        _members.Find(member => Plain(member.Name) == Plain(name)).Value
            is { Kind: not JsonValueKind.Null } value ? value : null;

    /// <summary>Reads a text; throws <see cref="UsageException"/> with one line that says where.</summary>
    public static JsonPart Parse(string file, string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        var reader = new Utf8JsonReader(bytes, Reading);
        try
        {
            reader.Read();
            var whole = Read(ref reader, bytes, file, "");
            reader.Read();
            return whole.Kind == JsonValueKind.Object ? whole : throw whole.Wrong("must be an object: { ... }");
        }
        catch (JsonException e)
        {
            var why = e.Message.Split(" LineNumber:")[0].TrimEnd('.');
            throw new UsageException(
                FormattableString.Invariant($"{file}:{(e.LineNumber ?? 0) + 1}: invalid JSON: {why}"));
        }
        catch (InvalidOperationException)
        {
            throw new UsageException($"{file}: a string contains invalid Unicode (a lone surrogate)");
        }
    }

    public string Place => FormattableString.Invariant($"{_file}:{_line}");

    /// <summary>What is wrong with it, in one line that begins with file and line.</summary>
    public UsageException Wrong(string why) =>
        new($"{Place}: {(Path.Length == 0 ? "the file" : Path)} {why}");

    public void Refuse(bool condition, string why)
    {
        if (condition)
        {
            throw Wrong(why);
        }
    }

    /// <summary>Refuses other keys than these.</summary>
    public JsonPart Allowing(params string[] names)
    {
        Refuse(Kind != JsonValueKind.Object, "must be an object with " + string.Join(", ", names));
        foreach (var (name, value) in _members)
        {
            if (!names.Any(known => Plain(known) == Plain(name)))
            {
                var hint = Suggestions.Hint(name, names);
                throw value.Wrong("is an unknown key" + (hint.Length > 0 ? hint
                    : names.Length == 0 ? "; no keys are allowed here" : "; use one of " + string.Join(", ", names)));
            }
        }

        return this;
    }

    /// <summary>Gives a key that is there under a former name its present one.</summary>
    public void Rename(string former, string name)
    {
        if (_members.FindIndex(member => Plain(member.Name) == former) is >= 0 and var at)
        {
            var value = _members[at].Value;
            _members.RemoveAt(at);
            Add(name, value);
        }
    }

    /// <summary>A text, or a number as text.</summary>
    public string AsText() => Kind is JsonValueKind.String or JsonValueKind.Number
        or JsonValueKind.True or JsonValueKind.False ? Text : throw Wrong("must be a string");

    /// <summary>A text that may stand in several lines, as a list.</summary>
    public string AsLines() => Kind == JsonValueKind.Array
        ? string.Concat(Items.Select(item => item.AsText() + "\n")) : AsText();

    /// <summary>A text, or an object or list as JSON without comments.</summary>
    public string AsJson()
    {
        var reader = new Utf8JsonReader(_source.Span, Reading);
        return _source.IsEmpty ? AsText() : JsonSerializer.Serialize(JsonElement.ParseValue(ref reader));
    }

    /// <summary>Words of a command line: a list, or one text with spaces between them.</summary>
    public IReadOnlyList<string> AsWords() => Kind == JsonValueKind.Array
        ? [.. Items.Select(item => item.AsText())] : [.. CommandLineParser.SplitCommandLine(AsText())];

    /// <summary>Values in a list; one alone may do without.</summary>
    public IReadOnlyList<JsonPart> AsList() => Kind == JsonValueKind.Array ? Items : [this];

    /// <summary>
    /// This part, with what it leaves out taken from another. Inherited keys keep their order, and the first stays
    /// first: it is the default level, or the role of the first node.
    /// </summary>
    public JsonPart Over(JsonPart other)
    {
        if (Kind != JsonValueKind.Object || other.Kind != JsonValueKind.Object)
        {
            return this;
        }

        var both = new JsonPart(_file, _line, Path, Kind);
        both._members.AddRange(other._members);

        // A new key goes before the next inherited one that the file names, which may refer to it.
        List<(string Name, JsonPart Value)> added = [];
        foreach (var (name, value) in _members)
        {
            var at = both._members.FindIndex(member => Plain(member.Name) == Plain(name));
            if (at < 0)
            {
                added.Add((name, value));
                continue;
            }

            both._members[at] = (name, value.Over(both._members[at].Value));
            both._members.InsertRange(Math.Max(1, at), added);
            added.Clear();
        }

        both._members.AddRange(added);
        return both;
    }

    private static JsonPart Read(ref Utf8JsonReader reader, byte[] bytes, string file, string path)
    {
        var line = 1 + bytes.AsSpan(0, (int)reader.TokenStartIndex).Count((byte)'\n');
        var source = bytes.AsMemory((int)reader.TokenStartIndex);
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject:
                var whole = new JsonPart(file, line, path, JsonValueKind.Object) { _source = source };
                while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
                {
                    var name = reader.GetString() ?? "";
                    reader.Read();
                    whole.Add(name, Read(ref reader, bytes, file, path.Length == 0 ? name : path + "." + name));
                }

                return whole;
            case JsonTokenType.StartArray:
                var list = new JsonPart(file, line, path, JsonValueKind.Array) { _source = source };
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                {
                    list.Items.Add(Read(ref reader, bytes, file, path));
                }

                return list;
            default:
                var plain = JsonElement.ParseValue(ref reader);
                var isTruth = plain.ValueKind is JsonValueKind.True or JsonValueKind.False;
                return new JsonPart(file, line, path, plain.ValueKind, isTruth ? plain.GetRawText() : plain.ToString());
        }
    }

    public static string Plain(string name) =>
        name.Replace("_", "", StringComparison.Ordinal).Replace("-", "", StringComparison.Ordinal)
            .ToLowerInvariant();

    private void Add(string name, JsonPart value)
    {
        if (name.StartsWith('$') || name.StartsWith("//", StringComparison.Ordinal))
        {
            return;
        }

        value.Refuse(_members.Exists(member => Plain(member.Name) == Plain(name)), "appears twice");
        _members.Add((name, value));
    }
}
