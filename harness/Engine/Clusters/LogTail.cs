using System.Text;
using System.Text.RegularExpressions;

namespace Testbed.Harness.Clusters;

/// <summary>Reads the end of a log for error messages.</summary>
internal static partial class LogTail
{
    /// <summary>What the line begins with in which a node says why it ends.</summary>
    private const string Reason = "testbed-node: ";

    private const int TailBytes = 64 * 1024;
    private const int MaxLine = 500;
    private const int LinesOfFailure = 8;

    /// <summary>
    /// The last line that is not empty nor the trace below an exception, shortened; "(empty)" when there is
    /// none. Of a node that ended by itself, with a code from 64 to 78, it is the reason that it gave,
    /// whatever its server logged afterwards.
    /// </summary>
    public static string LastLine(string file, int? exitCode = null) => LastLineOf(Read(file), exitCode);

    /// <summary>The last 64 KiB of a log; empty when there is none.</summary>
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

    /// <summary>The same of a text.</summary>
    public static string LastLineOf(string text, int? exitCode = null)
    {
        string[] lines =
        [
            .. text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                .Where(l => !l.StartsWith("at ", StringComparison.Ordinal)
                    && !l.StartsWith("---", StringComparison.Ordinal)),
        ];
        // Whoever gets a wrong argument says so first, and then how it is used.
        var usage = Array.FindIndex(lines, l => l.StartsWith("usage", StringComparison.OrdinalIgnoreCase));
        lines = usage > 0 ? lines[..usage] : lines;
        var line = exitCode is >= 64 and <= 78
            ? Array.FindLast(lines, l => l.StartsWith(Reason, StringComparison.Ordinal)) : null;

        // A program that gives up often ends with a hint or a farewell, after the cause.
        line ??= exitCode is > 0 and < 128 ? lines.TakeLast(LinesOfFailure).LastOrDefault(Failure().IsMatch) : null;
        line ??= lines.LastOrDefault();
        return line is null ? "(empty)" : Shortened(line);
    }

    /// <summary>
    /// The last lines that are not empty. Where they are the end of a long crash report, its first lines say more.
    /// </summary>
    public static IReadOnlyList<string> LastLinesOf(string text)
    {
        var lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var last = Math.Max(0, lines.Length - LinesOfFailure);

        // A stack trace of Node.js or Java follows its message.
        while (last > 0 && lines[last].StartsWith("at ", StringComparison.Ordinal))
        {
            last--;
        }

        var report = Array.FindLastIndex(lines, CrashReport().IsMatch);
        return [.. lines.Skip(report >= 0 ? Math.Min(report, last) : last).Take(LinesOfFailure).Select(Shortened)];
    }

    /// <summary>Go and Rust end a panic with a plain exit code, so only the log shows it.</summary>
    public static bool ShowsCrash(IEnumerable<string> lines) => lines.Any(CrashReport().IsMatch);

    private static string Shortened(string line) => line.Length > MaxLine ? line[..MaxLine] + "..." : line;

    // Of Go, Rust, .NET and Redis.
    [GeneratedRegex("^panic: |^fatal error: |^thread .* panicked at |^Unhandled exception|BUG REPORT START")]
    private static partial Regex CrashReport();

    [GeneratedRegex(@"error|fatal|panic|exception|invalid|unknown|unrecognized|denied|in use|bad |no such", RegexOptions.IgnoreCase)]
    private static partial Regex Failure();
}
