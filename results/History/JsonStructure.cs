using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Testbed.Results;

/// <summary>Maps JSON values to strings that are equal if and only if the values are equal.</summary>
internal static class JsonStructure
{
    /// <summary>Returns the canonical string. Scalars are length-prefixed to avoid ambiguity.</summary>
    public static string Canonical(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        using var document = JsonDocument.ParseValue(ref reader);
        var text = new StringBuilder();
        Write(text, document.RootElement);
        return text.ToString();
    }

    private static void Write(StringBuilder text, JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                text.Append('{');
                foreach (var field in value.EnumerateObject().OrderBy(f => f.Name, StringComparer.Ordinal))
                {
                    Write(text, field.Name);
                    Write(text, field.Value);
                }

                text.Append('}');
                break;
            case JsonValueKind.Array:
                text.Append('[');
                foreach (var element in value.EnumerateArray())
                {
                    Write(text, element);
                }

                text.Append(']');
                break;
            case JsonValueKind.Number:
                Write(text, JsonNumber.Canonical(value.GetRawText()));
                break;
            case JsonValueKind.String:
                Write(text, value.GetString()!);
                break;
            default:
                text.Append(value.ValueKind == JsonValueKind.Null ? 'n'
                    : value.ValueKind == JsonValueKind.True ? 't' : 'f');
                break;
        }
    }

    private static void Write(StringBuilder text, string scalar) =>
        text.Append(CultureInfo.InvariantCulture, $"{scalar.Length}:").Append(scalar);
}
