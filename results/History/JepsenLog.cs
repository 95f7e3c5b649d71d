using System.Text;
using System.Text.RegularExpressions;

namespace Testbed.Results;

/// <summary>
/// Parses lines of Jepsen's log and history.txt: process, type, f, value and an optional error, separated by tabs or
/// spaces. In the log, these follow the logger name.
/// </summary>
internal static partial class JepsenLog
{
    public static bool HasEvent(ReadOnlySpan<byte> text)
    {
        foreach (var line in Encoding.UTF8.GetString(text).AsSpan().EnumerateLines())
        {
            if (Event().IsMatch(line))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Converts a line to an EDN map. Returns null if the line is not an event.</summary>
    public static string? ToEdn(string line)
    {
        var match = Event().Match(line);
        if (!match.Success)
        {
            return null;
        }

        var process = match.Groups["process"].Value;
        var type = match.Groups["type"].Value;
        var rest = line[(match.Index + match.Length)..].Trim();

        // Nemesis values are free-form and are ignored.
        var value = rest.Length == 0 || process == "nemesis" ? "nil" : ValueOf(rest, type);
        return $"{{:process {process}, :type {type}, :f {match.Groups["f"]}, :value {value}}}";
    }

    /// <summary>
    /// Returns the value, which is the first EDN element. In a completion, free-form error text may follow it.
    /// </summary>
    private static string ValueOf(string rest, string type)
    {
        var length = EdnJson.LengthOfFirst(rest);
        if (type == ":invoke" && rest.AsSpan(length).TrimStart(' ') is [not '\t', ..])
        {
            throw new FormatException("expected one value in an invocation, got several; write them as a vector, such as [1 2]");
        }

        return rest[..length];
    }

    // Jepsen logs operations as jepsen.util, since 0.3.12 as jepsen.print, and gives the name of the nemesis with or
    // without its colon. Atomic groups and the bound on the process keep the time linear on any line.
    [GeneratedRegex(@"(^|jepsen\.(util|print))(?>[-:\s]*)(?<process>(?>\S{1,1000}))(?>\s+)"
        + @"(?<type>:(invoke|ok|fail|info))(?>\s+)(?<f>\S+)", RegexOptions.ExplicitCapture)]
    private static partial Regex Event();
}
