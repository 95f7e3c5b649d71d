using System.Text.Json;
using Testbed.Harness.Systems.External;

namespace Testbed.Harness.Cli.Sources;

/// <summary>
/// Files of options that are one JSON object, such as <c>{"rate": 500}</c>: for tools that write no other
/// form.
/// </summary>
internal static class JsonOptions
{
    /// <summary>True for text that can be nothing else.</summary>
    public static bool IsIn(string text) => text.AsSpan().TrimStart("\uFEFF \t\r\n").StartsWith("{");

    /// <summary>Its members, as lines; those of a list one by one.</summary>
    public static IEnumerable<OptionLine> Lines(string file, string text) =>
        from member in JsonPart.Parse(file, text).Members
        from value in member.Value.Kind == JsonValueKind.Array ? member.Value.Items : [member.Value]
        select new OptionLine(value.Place, member.Name, value.AsText());
}
