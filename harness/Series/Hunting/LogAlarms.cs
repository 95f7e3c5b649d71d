using System.Text.RegularExpressions;
using Testbed.Evaluation;
using Testbed.Harness.Runs;
using Testbed.Results;

namespace Testbed.Harness.Series.Hunting;

/// <summary>
/// Finds panics and failed assertions in the logs of nodes that kept running. Log text alone does not prove a bug, so
/// these alarms are reported but do not affect the verdict.
/// </summary>
internal static partial class LogAlarms
{
    public static IEnumerable<LogLine> In(FinishedRun run)
    {
        var stops = (run.Summary.Reactions ?? []).Where(reaction => reaction.IsStop);
        var stopped = stops.SelectMany(reaction => reaction.Nodes).ToHashSet();
        var directory = RunDirectory.Open(run.DirectoryPath).LogDirectory;
        return
            from log in Directory.GetFiles(directory, "n*.log").Order(StringComparer.Ordinal)
            let node = Path.GetFileNameWithoutExtension(log)
            where !stopped.Contains(node)
            from line in LogFile.Lines(log)
            where IsAlarm(line)
            select new LogLine(node, null, LogFolding.Shorten(line));
    }

    internal static bool IsAlarm(string line) => Alarm().IsMatch(line);

    // Matches the messages of Go, Rust, C, Java, Python and .NET. The word "panic" alone is not enough, because it also
    // occurs in setting names.
    [GeneratedRegex(
        """(?<![\w-])panic(: | serving|ked at| recovered)|recovered from panic|"level":"d?panic"|DATA RACE"""
        + @"|\bassert(ion)?\b.{0,200}\bfail(ed|ure)\b|\bfailed assert|AssertionError"
        + "|unhandled exception|exception in thread|Sanitizer: ",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex Alarm();
}
