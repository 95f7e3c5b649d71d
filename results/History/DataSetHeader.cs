using System.Text.Json;
using System.Text.Json.Serialization;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>Reads and writes the field <c>data_set</c> of a history's header.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(SharedRecords))]
internal sealed partial class DataSetHeader : JsonSerializerContext
{
    /// <summary>Earlier releases refuse this schema. They would ignore the field, and report phantom reads.</summary>
    public const string Schema = "testbed.history/2";

    public static byte[] Line(SharedRecords shared) => System.Text.Encoding.UTF8.GetBytes(
        $"{{\"schema\":\"{Schema}\",\"time_unit\":\"ns\",\"data_set\":"
        + JsonSerializer.Serialize(shared, Default.SharedRecords) + "}\n");

    public static SharedRecords? Read(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, Default.SharedRecords);
        }
        catch (JsonException e)
        {
            throw new FormatException("'data_set' must be an object with 'records', 'writer' and 'settled'", e);
        }
    }
}
