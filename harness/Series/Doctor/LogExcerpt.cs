using System.Text.RegularExpressions;

namespace Testbed.Harness.Series.Doctor;

/// <summary>Selects the lines of a node's log that are shown after a failed step.</summary>
internal static partial class LogExcerpt
{
    private const int MaxJsonLine = 200;

    /// <summary>
    /// Returns the last lines. If a JSON log has errors, it returns only the last errors, because a long shutdown
    /// sequence may follow them.
    /// </summary>
    public static IReadOnlyList<string> Of(string log, int count)
    {
        var lines = log.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var errors = Array.FindAll(lines, JsonError().IsMatch);
        var hasJsonErrors = errors.Length > 0 && JsonMessage().IsMatch(lines[^1]);
        return [.. (hasJsonErrors ? errors : lines).TakeLast(count).Select(Shorten)];
    }

    private static string Shorten(string line)
    {
        if (JsonMessage().Match(line) is not { Success: true } json)
        {
            return line;
        }

        var message = json.Groups["rest"].Value;
        return message.Length > MaxJsonLine ? message[..MaxJsonLine] + "..." : message;
    }

    [GeneratedRegex("""^\{.*?"(s|level)": *"(E|F|error|fatal|panic)",""", RegexOptions.IgnoreCase)]
    private static partial Regex JsonError();

    [GeneratedRegex("""^\{.*?"(msg|message)": *(?<rest>.*)\}\s*$""")]
    private static partial Regex JsonMessage();
}
