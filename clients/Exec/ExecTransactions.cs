using System.Text.Json;
using Testbed.Operations;

namespace Testbed.Clients.Exec;

/// <summary>The field <c>txn</c> of Maelstrom's txn-list-append: <c>[["append","k",3],["r","k",null]]</c>.</summary>
internal static class ExecTransactions
{
    public static void Write(Utf8JsonWriter json, IReadOnlyList<ListStep> steps)
    {
        json.WriteStartArray("txn"u8);
        foreach (var step in steps)
        {
            json.WriteStartArray();
            json.WriteStringValue(step.Appended is null ? "r" : "append");
            json.WriteStringValue(step.Name);
            if (step.Appended is { } value)
            {
                json.WriteNumberValue(value);
            }
            else
            {
                json.WriteNullValue();
            }

            json.WriteEndArray();
        }

        json.WriteEndArray();
    }

    /// <summary>The steps with what their reads found; null where the answer is about other steps.</summary>
    public static ListStep[]? Read(JsonElement? txn, IReadOnlyList<ListStep> asked)
    {
        var said = Items(txn).Select(step => Items(step)).ToArray();
        return said.Length == asked.Count && asked.Zip(said).All(each => Answers(each.Second, each.First))
            ? [.. asked.Zip(said, (step, parts) => step.Appended is not null ? step
                : step with { Found = [.. Items(parts[2]).Select(Number)] })]
            : null;
    }

    private static bool Answers(JsonElement[] said, ListStep step) =>
        said is [_, { ValueKind: JsonValueKind.String } key, var value] && key.ValueEquals(step.Name)
        && (step.Appended is not null || value.ValueKind is JsonValueKind.Array or JsonValueKind.Null);

    private static JsonElement[] Items(JsonElement? list) =>
        list is { ValueKind: JsonValueKind.Array } array ? [.. array.EnumerateArray()] : [];

    // Some languages have only floating point, and write 3 as 3.0.
    private static long Number(JsonElement element) =>
        element.ValueKind == JsonValueKind.Number && element.TryGetDecimal(out var number)
        && decimal.IsInteger(number) && number is >= 0 and <= long.MaxValue ? (long)number : ListStep.Garbage;
}
