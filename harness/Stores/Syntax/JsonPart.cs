using System.CommandLine.Parsing;
using System.Text;
using System.Text.Json;
using Testbed.Harness.Machine.Usage;

namespace Testbed.Harness.Stores.Syntax;

/// <summary>
/// A value in a hand-written JSON file, with its line number. Comments and trailing commas are allowed. Key matching
/// ignores case, <c>-</c> and <c>_</c>. Keys that start with <c>$</c> or <c>//</c> are treated as comments.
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

    // The file's bytes from the start of this object or array. Empty for scalars.
    private ReadOnlyMemory<byte> _source;

    private JsonPart(string file, int line, string path, JsonValueKind kind, string text = "")
    {
        (_file, _line, Path, Kind, Text) = (file, line, path, kind, text);
    }

    /// <summary>The dotted path of this value, such as <c>start.ready</c>. Empty for the root.</summary>
    public string Path { get; }

    /// <summary>The file, or the name of the bundled description, in which this part was written.</summary>
    public string Source => _file;

    public JsonValueKind Kind { get; }

    /// <summary>The text of a string, number or Boolean. Empty for other values.</summary>
    public string Text { get; }

    public List<JsonPart> Items { get; } = [];

    /// <summary>The object's members, in file order.</summary>
    public IReadOnlyList<(string Name, JsonPart Value)> Members => _members;

    public IEnumerable<JsonPart> All =>
        Items.Concat(_members.Select(member => member.Value)).SelectMany(part => part.All).Prepend(this);

    /// <summary>Gets a member's value, or null if it is missing or is JSON null.</summary>
    public JsonPart? this[string name] =>
        _members.Find(member => Plain(member.Name) == Plain(name)).Value
            is { Kind: not JsonValueKind.Null } value ? value : null;

    /// <summary>Parses a JSON object. Throws <see cref="UsageException"/> with the location of any error.</summary>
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

    /// <summary>Creates an error about this value, prefixed with its file, line and path.</summary>
    public UsageException Wrong(string why) =>
        new($"{Place}: {(Path.Length == 0 ? "the file" : Path)} {why}");

    public void Refuse(bool condition, string why)
    {
        if (condition)
        {
            throw Wrong(why);
        }
    }

    /// <summary>Throws unless this is an object with only the given keys.</summary>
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

    /// <summary>Renames a key from its former name to its current one, if present.</summary>
    public void Rename(string former, string name)
    {
        if (_members.FindIndex(member => Plain(member.Name) == former) is >= 0 and var at)
        {
            var value = _members[at].Value;
            _members.RemoveAt(at);
            Add(name, value);
        }
    }

    /// <summary>Returns a string, number or Boolean as text. Throws for other values.</summary>
    public string AsText() => Kind is JsonValueKind.String or JsonValueKind.Number
        or JsonValueKind.True or JsonValueKind.False ? Text : throw Wrong("must be a string");

    /// <summary>Returns text that is given either as a string or as an array of lines.</summary>
    public string AsLines() => Kind == JsonValueKind.Array
        ? string.Concat(Items.Select(item => item.AsText() + "\n")) : AsText();

    /// <summary>Returns a scalar as text, or an object or array as JSON without comments.</summary>
    public string AsJson()
    {
        var reader = new Utf8JsonReader(_source.Span, Reading);
        return _source.IsEmpty ? AsText() : JsonSerializer.Serialize(JsonElement.ParseValue(ref reader));
    }

    /// <summary>Serializes this value, including any members that were merged into it.</summary>
    public string Serialize() => Kind switch
    {
        JsonValueKind.Object when _source.IsEmpty =>
            "{\n" + string.Join(",\n", _members.Select(each => $"{JsonSerializer.Serialize(each.Name)}: {each.Value.Serialize()}")) + "\n}",
        JsonValueKind.String => JsonSerializer.Serialize(Text),
        JsonValueKind.Null => "null",
        _ => AsJson(),
    };

    public void Remove(string name) => _members.RemoveAll(member => Plain(member.Name) == Plain(name));

    /// <summary>Returns command-line arguments, given either as an array or as one space-separated string.</summary>
    public IReadOnlyList<string> AsWords() => Kind == JsonValueKind.Array
        ? [.. Items.Select(item => item.AsText())] : [.. CommandLineParser.SplitCommandLine(AsText())];

    /// <summary>Returns the items of an array. Any other value is treated as a one-item array.</summary>
    public IReadOnlyList<JsonPart> AsList() => Kind == JsonValueKind.Array ? Items : [this];

    /// <summary>
    /// Merges this value into an inherited one, overriding its keys. Inherited keys keep their order. Nothing is
    /// inserted before the first inherited key, because it determines the default durability level or the first node's
    /// role.
    /// </summary>
    public JsonPart Over(JsonPart other)
    {
        if (Kind != JsonValueKind.Object || other.Kind != JsonValueKind.Object)
        {
            return this;
        }

        var both = new JsonPart(_file, _line, Path, Kind);
        both._members.AddRange(other._members);

        // The bundled probes that are now queries once used "send", which a file may still override.
        if (_members.Exists(member => member.Name == "send"))
        {
            both._members.RemoveAll(member => member.Name == "query");
        }

        // Insert each new key before the overriding key that follows it in the file, because the later key's value may
        // refer to the new key.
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
