using System.Text.Json;
using System.Text.Json.Serialization;

namespace Testbed.Evaluation;

/// <summary>The operation costs of a node build, as printed by <c>testbed-node --costs</c>.</summary>
public sealed record CostSheet
{
    public required string Schema { get; init; }

    /// <summary>The commit the nodes were built from.</summary>
    public required string Source { get; init; }

    /// <summary>One row per strategy, operation and value size.</summary>
    public required IReadOnlyList<OperationCost> Costs { get; init; }

    /// <summary>Parses a cost sheet. Returns null if the JSON is invalid or has a different schema.</summary>
    public static CostSheet? Read(string json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, CostJson.Default.CostSheet) is { Schema: "testbed.costs/1" } sheet
                ? sheet : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

/// <summary>The total cost of a batch of operations of one type, summed over the cluster and its client.</summary>
public sealed record OperationCost(
    string Strategy, string Operation, int ValueBytes, long Operations, long Messages, long MessageBytes,
    long Rounds, long LogRecords, long LogBytes, long AllocatedBytes);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(CostSheet))]
internal sealed partial class CostJson : JsonSerializerContext;
