using System.Text.RegularExpressions;

namespace Testbed.Results;

/// <summary>
/// Lines of Jepsen's log and of its history.txt: process, type, f and value with tabs or spaces in between,
/// in the log behind the name of the logger.
/// </summary>
internal static partial class JepsenLog
{
    /// <summary>The event as a map of EDN; null when the line tells of something else.</summary>
    public static string? ToEdn(string line)
    {
        var fields = Event().Match(line);
        var value = fields.Groups["value"].Value;
        return fields.Success
            ? $"{{:process {fields.Groups["process"]}, :type {fields.Groups["type"]}, "
                + $":f {fields.Groups["f"]}, :value {(value.Length > 0 ? value : "nil")}}}"
            : null;
    }

    // Jepsen logs operations as jepsen.util, since 0.3.12 as jepsen.print, and gives the name of the nemesis
    // with or without its colon.
    [GeneratedRegex(@"(^|jepsen\.(util|print))[-: ]*(?<process>[^\s:]\S*)\s+(?<type>:(invoke|ok|fail|info))"
        + @"\s+(?<f>\S+)(\s+(?<value>[^\t]*))?", RegexOptions.ExplicitCapture)]
    private static partial Regex Event();
}
