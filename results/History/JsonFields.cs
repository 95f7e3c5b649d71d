using System.Text.Json;

namespace Testbed.Results;

/// <summary>Extracts raw slices of JSON text.</summary>
internal static class JsonFields
{
    public static ReadOnlySpan<byte> Next(scoped ref Utf8JsonReader reader, ReadOnlySpan<byte> json)
    {
        reader.Read();
        var start = (int)reader.TokenStartIndex;
        reader.Skip();
        return json[start..(int)reader.BytesConsumed];
    }

    public static string Text(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        reader.Read();
        return reader.GetString()!;
    }

    /// <summary>Splits a two-element array into its elements. Returns false for any other value.</summary>
    public static bool IsPair(
        ReadOnlySpan<byte> json, out ReadOnlySpan<byte> first, out ReadOnlySpan<byte> second)
    {
        first = second = default;
        if (json is not [(byte)'[', ..])
        {
            return false;
        }

        var reader = new Utf8JsonReader(json);
        reader.Read();
        first = Next(ref reader, json);
        if (reader.TokenType == JsonTokenType.EndArray && first is [(byte)']'])
        {
            return false;
        }

        second = Next(ref reader, json);
        return second is not [(byte)']'] && reader.Read() && reader.TokenType == JsonTokenType.EndArray;
    }
}
