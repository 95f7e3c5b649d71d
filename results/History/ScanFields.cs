using System.Globalization;
using System.Text.Json;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>Parses the fields <c>limit</c> and <c>value</c> of a successful scan.</summary>
internal static class ScanFields
{
    private const string Expectation = "the 'value' of a scan must be a list of [record number, value] pairs and nulls";

    public static ScanResult Read(ReadOnlySpan<byte> limit, ReadOnlySpan<byte> json, HistoryValues values)
    {
        if (!int.TryParse(limit, NumberStyles.None, CultureInfo.InvariantCulture, out var most) || most == 0)
        {
            throw new FormatException("a successful scan requires a 'limit' of at least 1");
        }

        Require(json.StartsWith("["u8));
        var records = new List<ScanRecord>();
        var reader = new Utf8JsonReader(json);
        reader.Read();
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (reader.TokenType == JsonTokenType.Null)
            {
                records.Add(ScanRecord.Foreign);
                continue;
            }

            if (reader.TokenType == JsonTokenType.String && reader.ValueTextEquals("other-prefix"u8))
            {
                records.Add(ScanRecord.OtherPrefix);
                continue;
            }

            Require(reader.TokenType == JsonTokenType.StartArray);
            Require(reader.Read() && reader.TokenType == JsonTokenType.Number);
            Require(reader.TryGetInt64(out var key) && key >= 0);
            var value = JsonFields.Next(ref reader, json);
            Require(reader.TokenType is JsonTokenType.String or JsonTokenType.Number);
            records.Add(new ScanRecord(key, values.Value(value)));
            Require(reader.Read() && reader.TokenType == JsonTokenType.EndArray);
        }

        return new ScanResult(most, [.. records]);
    }

    private static void Require(bool isMet)
    {
        if (!isMet)
        {
            throw new FormatException(Expectation);
        }
    }
}
