using System.Text.Json;
using System.Text.RegularExpressions;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Cli.Sources;

/// <summary>One line of an options file: its location, the name as written, and the value.</summary>
internal sealed record OptionLine(string Place, string Name, string Value);

/// <summary>
/// Reads options files. Like workload files, they have one entry per line: <c>rate=500</c>, <c>rate: 500</c> or
/// <c>--rate 500</c>. Quotes around a whole value are stripped, and <c># </c> outside quotes starts a comment.
/// </summary>
internal static partial class OptionFile
{
    /// <summary>Reads the options in a file. Throws <see cref="UsageException"/> if it is invalid or empty.</summary>
    /// <param name="path">The path as the user typed it, which is also shown in errors.</param>
    /// <param name="directory">The base directory for relative paths.</param>
    public static IReadOnlyList<OptionLine> Read(string path, string directory)
    {
        var text = UserTextFile.Read(OptionSources.File, path, directory);
        var lines = (JsonStart().IsMatch(text) ? Members(path, text) : Lines(path, text)).ToList();
        return lines.Count > 0 ? lines
            : throw new UsageException($"--options: {path} has no options; write one per line, such as rate=500");
    }

    internal static IEnumerable<OptionLine> Lines(string file, string text)
    {
        foreach (var (place, line) in UserTextFile.Lines(file, text))
        {
            if (line[0] is '{' or '[' or '<')
            {
                throw new UsageException(
                    $"{place}: invalid line '{Shorten(line)}'; expected one option per line, such as rate=500");
            }

            var parts = Form().Match(line);
            yield return new OptionLine(
                place, parts.Groups["name"].Value, Plain(parts.Groups["value"].Value));
        }
    }

    /// <summary>
    /// Reads options from a JSON object, for tools that write only JSON. An array yields one entry per item.
    /// </summary>
    private static IEnumerable<OptionLine> Members(string file, string text) =>
        from member in JsonPart.Parse(file, text).Members
        from value in member.Value.Kind == JsonValueKind.Array ? member.Value.Items : [member.Value]
        select new OptionLine(value.Place, member.Name, value.AsText());

    /// <summary>Strips surrounding quotes and a trailing comment from a value.</summary>
    private static string Plain(string value) =>
        Quoted().Match(value) is { Success: true } quoted ? quoted.Groups["inner"].Value
            : BeforeComment().Match(value).Value.Trim();

    private static string Shorten(string line) => line.Length <= 60 ? line : line[..57] + "...";

    // Matches the start of a JSON object, allowing for leading whitespace and comments.
    [GeneratedRegex(@"^(?>\s+|//.*|/\*[\s\S]*?\*/)*\{")]
    private static partial Regex JsonStart();

    [GeneratedRegex(@"^(?<name>[^\s=:]*)\s*[=:]?\s*(?<value>.*)$", RegexOptions.ExplicitCapture)]
    private static partial Regex Form();

    // The first quote that is not escaped must be the last, unlike in: "$BIN/pg_ctl" -D "$DATA"
    [GeneratedRegex("""^(?<mark>["'])(?<inner>((?!\k<mark>).|(?<=\\)\k<mark>)*?)\k<mark>(\s*|\s+#.*)$""", RegexOptions.ExplicitCapture)]
    private static partial Regex Quoted();

    // Skips quoted parts. An apostrophe within a word opens none.
    [GeneratedRegex("""^(?>\\["']|"(\\.|[^"\\])*"|(?<!\w)'[^']*'|.)*?(?=(^|\s)#(\s|$)|$)""", RegexOptions.ExplicitCapture)]
    private static partial Regex BeforeComment();
}
