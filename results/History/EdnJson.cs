using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Testbed.Results;

/// <summary>
/// Converts EDN to JSON, so that one reader handles both. Keywords become strings and keep their colon, except as field
/// names. Tags are dropped, sets become sorted arrays, and ratios and characters become strings.
/// </summary>
internal sealed class EdnJson
{
    private const int MaxDepth = 60;
    private static readonly char[] LineEnds = ['\n', '\r'];
    private static readonly JsonWriterOptions Plain = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        SkipValidation = true,
    };

    private readonly string _text;
    private int _at;
    private int _depth;

    private EdnJson(string text) => _text = text;

    /// <summary>
    /// Converts one EDN element to JSON. Throws <see cref="FormatException"/> if it is malformed or followed by more
    /// text.
    /// </summary>
    public static byte[] Write(string text)
    {
        var edn = new EdnJson(text);
        var json = edn.Element();
        edn.SkipWhitespace();
        return edn._at == text.Length
            ? json
            : throw new FormatException("unexpected text after a map");
    }

    /// <summary>
    /// Returns the end offset of the first element. Throws <see cref="FormatException"/> if it is malformed.
    /// </summary>
    public static int LengthOfFirst(string text)
    {
        var edn = new EdnJson(text);
        edn.Element();
        return edn._at;
    }

    private char Current => _at < _text.Length
        ? _text[_at]
        : throw new FormatException("invalid EDN: unterminated element");

    private byte[] Element()
    {
        var buffer = new ArrayBufferWriter<byte>(128);
        using (var writer = new Utf8JsonWriter(buffer, Plain))
        {
            Element(writer);
        }

        return buffer.WrittenSpan.ToArray();
    }

    private void Element(Utf8JsonWriter writer)
    {
        if (++_depth > MaxDepth)
        {
            throw new FormatException("invalid EDN: elements are nested too deeply");
        }

        SkipWhitespace();
        switch (Current)
        {
            case '{':
                Map(writer);
                break;
            case '[' or '(':
                writer.WriteStartArray();
                foreach (var element in Elements(Current == '[' ? ']' : ')'))
                {
                    writer.WriteRawValue(element, skipInputValidation: true);
                }

                writer.WriteEndArray();
                break;
            case '"':
                writer.WriteStringValue(Text());
                break;
            case '#':
                Tagged(writer);
                break;
            default:
                Atom(writer, Token());
                break;
        }

        _depth--;
    }

    private void Map(Utf8JsonWriter writer)
    {
        _at++;
        writer.WriteStartObject();
        for (SkipWhitespace(); Current != '}'; SkipWhitespace())
        {
            var name = Current == '"' ? Text()
                : Current is '{' or '[' or '(' or '#' ? Encoding.UTF8.GetString(Element())
                : Token();
            writer.WritePropertyName(name.StartsWith(':') ? name[1..] : name);
            Element(writer);
        }

        _at++;
        writer.WriteEndObject();
    }

    private List<byte[]> Elements(char end)
    {
        _at++;
        var elements = new List<byte[]>();
        for (SkipWhitespace(); Current != end; SkipWhitespace())
        {
            elements.Add(Element());
        }

        _at++;
        return elements;
    }

    private void Tagged(Utf8JsonWriter writer)
    {
        _at++;
        if (Current == '{')
        {
            writer.WriteStartArray();
            foreach (var element in Elements('}').OrderBy(Encoding.UTF8.GetString, StringComparer.Ordinal))
            {
                writer.WriteRawValue(element, skipInputValidation: true);
            }

            writer.WriteEndArray();
        }
        else if (Current is '#' or '\'' or '"')
        {
            // Vars and regular expressions are not valid EDN, but Jepsen writes histories with Clojure's printer.
            writer.WriteStringValue("#" + (Current == '"' ? Pattern() : Token()));
        }
        else
        {
            Token();
            Element(writer);
        }
    }

    /// <summary>Reads a regular expression literal, including its quotes, without unescaping it.</summary>
    private string Pattern()
    {
        var start = _at++;
        while (Current != '"')
        {
            _at += Current == '\\' ? 2 : 1;
        }

        return _text[start..++_at];
    }

    private string Text()
    {
        var text = new StringBuilder();
        for (_at++; Current != '"'; _at++)
        {
            if (Current != '\\')
            {
                text.Append(Current);
                continue;
            }

            _at++;
            text.Append(Current switch
            {
                'n' => '\n',
                't' => '\t',
                'r' => '\r',
                'b' => '\b',
                'f' => '\f',
                'u' => Unicode(),
                var c => c,
            });
        }

        _at++;
        return text.ToString();
    }

    private char Unicode()
    {
        if (_at + 4 >= _text.Length || !ushort.TryParse(
            _text.AsSpan(_at + 1, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture,
            out var code))
        {
            throw new FormatException("invalid EDN: \\u needs four hexadecimal digits");
        }

        _at += 4;
        return (char)code;
    }

    /// <summary>Reads a keyword, symbol, number or character.</summary>
    private string Token()
    {
        var start = _at;
        // Any character may follow a backslash, even a delimiter.
        _at += Current == '\\' ? 2 : 0;
        while (_at < _text.Length && !char.IsWhiteSpace(_text[_at]) && !"()[]{}\",;".Contains(_text[_at]))
        {
            _at++;
        }

        _at = Math.Min(_at, _text.Length);
        return _at > start
            ? _text[start.._at]
            : throw new FormatException($"invalid EDN: expected an element, found '{_text[start]}'");
    }

    private static void Atom(Utf8JsonWriter writer, string token)
    {
        var number = token.TrimStart('+').TrimEnd('N', 'M');
        if (token == "nil")
        {
            writer.WriteNullValue();
        }
        else if (token is "true" or "false")
        {
            writer.WriteBooleanValue(token == "true");
        }
        else if (JsonNumber.IsNumber(number))
        {
            writer.WriteRawValue(number, skipInputValidation: true);
        }
        else
        {
            writer.WriteStringValue(token);
        }
    }

    private void SkipWhitespace()
    {
        while (_at < _text.Length)
        {
            if (char.IsWhiteSpace(_text[_at]) || _text[_at] == ',')
            {
                _at++;
            }
            else if (_text[_at] == ';')
            {
                var end = _text.IndexOfAny(LineEnds, _at);
                _at = end < 0 ? _text.Length : end;
            }
            else if (_text[_at] == '#' && _at + 1 < _text.Length && _text[_at + 1] == '_')
            {
                _at += 2;
                Element();
            }
            else
            {
                return;
            }
        }
    }
}
