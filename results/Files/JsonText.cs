using System.Text.Json;
using System.Text.RegularExpressions;

namespace Testbed.Results;

/// <summary>
/// Validates a run's JSON files and explains errors in one line. Comments and trailing commas are accepted, because
/// users may edit the files.
/// </summary>
internal static partial class JsonText
{
    /// <summary>The JSON properties that hold string dictionaries. Their entries must not be null.</summary>
    private static readonly HashSet<string> TextsByName =
        ["options", "environment", "cluster_facts", "workload_properties", "versions", "machine"];

    private static readonly JsonDocumentOptions Lenient = new()
    {
        AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip,
    };

    /// <summary>
    /// Returns the value of the <c>schema</c> property. Throws <see cref="JsonException"/> if the JSON is malformed or
    /// contains a null where none is allowed.
    /// </summary>
    public static string Schema(string text)
    {
        using var document = JsonDocument.Parse(text, Lenient);
        RefuseNulls(document.RootElement, "$", inTexts: false);
        return document.RootElement.ValueKind == JsonValueKind.Object
            && document.RootElement.TryGetProperty("schema", out var named) ? named.ToString() : "none";
    }

    public static string Explain(JsonException e)
    {
        var line = e.LineNumber is { } number ? FormattableString.Invariant($"line {number + 1}: ") : "";
        var missing = Missing().Match(e.Message);
        if (missing.Success)
        {
            return $"{line}{Place(e)}is missing {missing.Groups[1].Value.Replace("'", "", StringComparison.Ordinal)}";
        }

        return e.Message.Contains("could not be converted", StringComparison.Ordinal)
            ? $"{line}{Place(e)}has a value of the wrong type"
            : line + e.Message.Split(" Path: ")[0].ReplaceLineEndings(" ");
    }

    private static string Place(JsonException e) =>
        e.Path is { Length: > 2 } path ? path[2..] + " " : "the file ";

    private static void RefuseNulls(JsonElement element, string path, bool inTexts)
    {
        if (element.ValueKind == JsonValueKind.Array)
        {
            var i = 0;
            foreach (var item in element.EnumerateArray())
            {
                var at = FormattableString.Invariant($"{path}[{i++}]");
                Refuse(item, at);
                RefuseNulls(item, at, inTexts: false);
            }
        }
        else if (element.ValueKind == JsonValueKind.Object)
        {
            foreach (var member in element.EnumerateObject())
            {
                var at = $"{path}.{member.Name}";
                if (inTexts)
                {
                    Refuse(member.Value, at);
                }

                RefuseNulls(member.Value, at, TextsByName.Contains(member.Name));
            }
        }
    }

    private static void Refuse(JsonElement value, string path)
    {
        if (value.ValueKind == JsonValueKind.Null)
        {
            throw new JsonException($"{path[2..]} is null");
        }
    }

    [GeneratedRegex(@"missing required properties including: (.*?)\.?$")]
    private static partial Regex Missing();
}
