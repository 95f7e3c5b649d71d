using System.Text;
using System.Text.RegularExpressions;

namespace Testbed.Harness.Clusters;

/// <summary>Reads the end of a log for error messages.</summary>
internal static partial class LogTail
{
    /// <summary>The prefix of the line in which a built-in node logs its reason for exiting.</summary>
    private const string Reason = "testbed-node: ";

    private const int TailBytes = 64 * 1024;
    private const int MaxLine = 500;
    private const int LinesOfFailure = 8;

    /// <summary>
    /// Returns the last meaningful log line, truncated, or "(empty)" if there is none. Blank lines and stack traces are
    /// skipped. For exit codes 64 to 78, returns the reason that the node logged, even if other lines follow it.
    /// </summary>
    public static string LastLine(string file, int? exitCode = null) => LastLineOf(Read(file), exitCode);

    /// <summary>Returns the last 64 KiB of a log, or an empty string if it cannot be read.</summary>
    public static string Read(string file)
    {
        try
        {
            using var stream = new FileStream(
                file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            stream.Seek(-Math.Min(stream.Length, TailBytes), SeekOrigin.End);
            using var reader = new StreamReader(stream, Encoding.UTF8);
            return ColourCodes.Strip(reader.ReadToEnd());
        }
        catch (IOException)
        {
            return "";
        }
    }

    /// <summary>Returns the last meaningful line of a log that is already in memory.</summary>
    public static string LastLineOf(string text, int? exitCode = null)
    {
        string[] lines =
        [
            .. text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                .Where(l => !l.StartsWith("at ", StringComparison.Ordinal)
                    && !l.StartsWith("---", StringComparison.Ordinal)),
        ];
        // After a bad argument, programs print the error followed by their usage text. Skip the usage text.
        var usage = Array.FindIndex(lines, l => l.StartsWith("usage", StringComparison.OrdinalIgnoreCase));
        lines = usage > 0 ? lines[..usage] : lines;
        var line = exitCode is >= 64 and <= 78
            ? Array.FindLast(lines, l => l.StartsWith(Reason, StringComparison.Ordinal)) : null;

        // A failing program often logs a hint or a shutdown message after the actual error.
        line ??= exitCode is > 0 and < 128 ? lines.TakeLast(LinesOfFailure).LastOrDefault(Failure().IsMatch) : null;
        line ??= lines.LastOrDefault();
        return line is null ? "(empty)" : Shortened(line);
    }

    /// <summary>
    /// Returns the last few non-empty lines. If the log ends with a long crash report, returns the start of the report
    /// instead, which is more informative.
    /// </summary>
    public static IReadOnlyList<string> LastLinesOf(string text)
    {
        var lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var last = Math.Max(0, lines.Length - LinesOfFailure);

        // Node.js and Java print the error message above the stack trace.
        while (last > 0 && lines[last].StartsWith("at ", StringComparison.Ordinal))
        {
            last--;
        }

        var report = Array.FindLastIndex(lines, CrashReport().IsMatch);
        return [.. lines.Skip(report >= 0 ? Math.Min(report, last) : last).Take(LinesOfFailure).Select(Shortened)];
    }

    /// <summary>
    /// Returns true if the lines contain a crash report. Go and Rust panics have ordinary exit codes, so only the log
    /// reveals them.
    /// </summary>
    public static bool ShowsCrash(IEnumerable<string> lines) => lines.Any(CrashReport().IsMatch);

    private static string Shortened(string line) => line.Length > MaxLine ? line[..MaxLine] + "..." : line;

    // Matches the start of a Go, Rust, .NET or Redis crash report.
    [GeneratedRegex("^panic: |^fatal error: |^thread .* panicked at |^Unhandled exception|BUG REPORT START")]
    private static partial Regex CrashReport();

    [GeneratedRegex(@"error|fatal|panic|exception|invalid|unknown|unrecognized|denied|in use|bad |no such", RegexOptions.IgnoreCase)]
    private static partial Regex Failure();
}
