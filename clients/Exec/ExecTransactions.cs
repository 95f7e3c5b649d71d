using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Testbed.Operations;

namespace Testbed.Clients.Exec;

/// <summary>
/// Writes and parses the <c>txn</c> field of Maelstrom's txn-list-append workload, for example
/// <c>[["append","k",3],["r","k",null]]</c>.
/// </summary>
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

    /// <summary>Returns the steps with the results of their reads, or null if the reply does not match them.</summary>
    public static ListStep[]? Read(JsonElement? txn, IReadOnlyList<ListStep> asked)
    {
        if (Mistake(txn, asked) is not null)
        {
            return null;
        }

        return [.. asked.Zip(Items(txn), (step, answer) =>
            step.Appended is null ? step with { Found = [.. Items(answer[2]).Select(Number)] } : step)];
    }

    /// <summary>Returns the rule that a reply violates, or null if it matches the requested steps.</summary>
    public static string? Mistake(JsonElement? txn, IReadOnlyList<ListStep> asked)
    {
        const string rule = "a 'txn_ok' reply must repeat every step of the request, in order";
        var answers = Items(txn);
        if (answers.Length != asked.Count)
        {
            return FormattableString.Invariant($"{rule}; expected {asked.Count} steps, got {answers.Length}");
        }

        foreach (var (step, answer) in asked.Zip(answers))
        {
            if (Items(answer) is not [_, { ValueKind: JsonValueKind.String } key, var value]
                || !key.ValueEquals(step.Name))
            {
                return $"{rule}; got {Quote(answer)} for the step on \"{step.Name}\"";
            }

            if (step.Appended is null && value.ValueKind is not (JsonValueKind.Array or JsonValueKind.Null))
            {
                return $"{rule}, with a list or null for each read; got {Quote(answer)}";
            }
        }

        return null;
    }

    private static string Quote(JsonElement step) =>
        LastWords.Plain(Encoding.UTF8.GetString(JsonMarshal.GetRawUtf8Value(step)));

    private static JsonElement[] Items(JsonElement? list) =>
        list is { ValueKind: JsonValueKind.Array } array ? [.. array.EnumerateArray()] : [];

    // Accept 3.0 as well as 3, because some languages have only floating-point numbers.
    private static long Number(JsonElement element) =>
        element.ValueKind == JsonValueKind.Number && element.TryGetDecimal(out var number)
        && decimal.IsInteger(number) && number is >= 0 and <= long.MaxValue ? (long)number : ListStep.Garbage;
}
