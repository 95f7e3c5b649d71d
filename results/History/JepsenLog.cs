using System.Text;
using System.Text.RegularExpressions;

namespace Testbed.Results;

/// <summary>
/// Lines of Jepsen's log and of its history.txt: process, type, f, value and perhaps an error, with tabs or spaces in
/// between, in the log behind the name of the logger.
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

    /// <summary>The event as a map of EDN; null when the line tells of something else.</summary>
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

        // A nemesis prints what it likes, and is passed over.
        var value = rest.Length == 0 || process == "nemesis" ? "nil" : ValueOf(rest, type);
        return $"{{:process {process}, :type {type}, :f {match.Groups["f"]}, :value {value}}}";
    }

    /// <summary>The value is one element. What follows is the error of a completion, in any words.</summary>
    private static string ValueOf(string rest, string type)
    {
        var length = EdnJson.LengthOfFirst(rest);
        if (type == ":invoke" && rest.AsSpan(length).TrimStart(' ') is [not '\t', ..])
        {
            throw new FormatException("an invocation has one value, but this line has several; write them as a vector, such as [1 2]");
        }

        return rest[..length];
    }

    // Jepsen logs operations as jepsen.util, since 0.3.12 as jepsen.print, and gives the name of the nemesis with or
    // without its colon. Atomic groups and the bound on the process keep the time linear on any line.
    [GeneratedRegex(@"(^|jepsen\.(util|print))(?>[-:\s]*)(?<process>(?>\S{1,1000}))(?>\s+)"
        + @"(?<type>:(invoke|ok|fail|info))(?>\s+)(?<f>\S+)", RegexOptions.ExplicitCapture)]
    private static partial Regex Event();
}
