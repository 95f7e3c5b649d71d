using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;

namespace Testbed.Clients.Http;

/// <summary>The part of a request that a template fills. It determines how keys and values are escaped.</summary>
public enum TextPlace
{
    /// <summary>A URL path, a query string or a form body.</summary>
    Url,
    Header,
    JsonString,
    PlainBody,
}

/// <summary>Literal text, or the name of a placeholder.</summary>
public readonly record struct TemplatePart(string Text, bool IsPlaceholder);

/// <summary>The key and the values of one operation, already encoded.</summary>
internal readonly record struct HttpArguments(byte[] Key, byte[] Value, byte[] Expected);

/// <summary>
/// A template for the URL, a header or the body of a request, with placeholders such as <c>{key}</c>.
/// </summary>
/// <param name="constants">The values of the placeholders that do not depend on the operation.</param>
public sealed class HttpTemplate(
    IReadOnlyList<TemplatePart> parts, TextPlace place, IReadOnlyDictionary<string, string> constants)
{
    public const string Key = "key";
    public const string Value = "value";
    public const string Expected = "expected";

    private static readonly SearchValues<byte> Unreserved =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_~"u8);

    /// <summary>
    /// Expands the placeholders. Throws <see cref="ExternalClientException"/> if a value has bytes that are not allowed
    /// in this part of the request.
    /// </summary>
    internal ReadOnlyMemory<byte> Fill(HttpArguments arguments)
    {
        var text = new ArrayBufferWriter<byte>();
        foreach (var part in parts)
        {
            if (!part.IsPlaceholder)
            {
                Encoding.UTF8.GetBytes(part.Text, text);
                continue;
            }

            var bytes = part.Text switch
            {
                Key => arguments.Key,
                Value => arguments.Value,
                Expected => arguments.Expected,
                _ => Encoding.UTF8.GetBytes(constants[part.Text]),
            };
            Escape(part.Text, bytes, text);
        }

        return text.WrittenMemory;
    }

    internal string FillText(HttpArguments arguments) => Encoding.UTF8.GetString(Fill(arguments).Span);

    private void Escape(string name, ReadOnlySpan<byte> bytes, ArrayBufferWriter<byte> text)
    {
        switch (place)
        {
            case TextPlace.Url:
                PercentEncode(bytes, text);
                break;
            case TextPlace.JsonString when !Utf8.IsValid(bytes):
                throw Unfit(name, "JSON");
            case TextPlace.JsonString:
                text.Write(JsonEncodedText.Encode(bytes, JavaScriptEncoder.UnsafeRelaxedJsonEscaping).EncodedUtf8Bytes);
                break;
            case TextPlace.Header when bytes.ContainsAnyExceptInRange((byte)' ', (byte)'~'):
                throw Unfit(name, "a header");
            default:
                text.Write(bytes);
                break;
        }
    }

    /// <summary>
    /// Percent-encodes bytes for a URL. Dots are also escaped, so that the key ".." is not treated as a parent path.
    /// </summary>
    private static void PercentEncode(ReadOnlySpan<byte> bytes, ArrayBufferWriter<byte> text)
    {
        var digits = "0123456789ABCDEF"u8;
        while (bytes.IndexOfAnyExcept(Unreserved) is >= 0 and var at)
        {
            text.Write(bytes[..at]);
            text.Write([(byte)'%', digits[bytes[at] >> 4], digits[bytes[at] & 15]]);
            bytes = bytes[(at + 1)..];
        }

        text.Write(bytes);
    }

    private static ExternalClientException Unfit(string name, string where)
    {
        var advice = name switch
        {
            Key => "set client.key_encoding to base64url",
            Value or Expected => "set client.value_encoding to base64url",
            _ => "remove line breaks and other special characters from it",
        };
        return new ExternalClientException($"{{{name}}} contains bytes that are not allowed in {where}; {advice}");
    }
}
