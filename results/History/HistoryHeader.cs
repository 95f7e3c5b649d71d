using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>Reads and writes the fields <c>data_set</c> and <c>scans</c> of a history's header.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(SharedRecords))]
[JsonSerializable(typeof(ScanSetup))]
internal sealed partial class HistoryHeader : JsonSerializerContext
{
    /// <summary>Earlier releases refuse this schema. They would ignore the field, and report phantom reads.</summary>
    public const string DataSetSchema = "testbed.history/2";

    public const string ScanSchema = "testbed.history/3";

    public static byte[] Line(SharedRecords? shared, ScanSetup? scans)
    {
        var schema = HistoryLine.Schema;
        var fields = "";
        if (shared is not null)
        {
            schema = DataSetSchema;
            fields += ",\"data_set\":" + JsonSerializer.Serialize(shared, Default.SharedRecords);
        }

        if (scans is not null)
        {
            schema = ScanSchema;
            fields += ",\"scans\":" + JsonSerializer.Serialize(scans, Default.ScanSetup);
        }

        return Encoding.UTF8.GetBytes($"{{\"schema\":\"{schema}\",\"time_unit\":\"ns\"{fields}}}\n");
    }

    public static SharedRecords? ReadDataSet(ReadOnlySpan<byte> json) =>
        Read(json, Default.SharedRecords, "'data_set' must be an object with 'records', 'writer' and 'settled'");

    public static ScanSetup? ReadScans(ReadOnlySpan<byte> json) =>
        Read(json, Default.ScanSetup, "'scans' must be an object with 'ordered_keys', 'zero_padding' and 'generators'");

    private static T? Read<T>(ReadOnlySpan<byte> json, JsonTypeInfo<T> type, string expectation)
    {
        try
        {
            return JsonSerializer.Deserialize(json, type);
        }
        catch (JsonException e)
        {
            throw new FormatException(expectation, e);
        }
    }
}
