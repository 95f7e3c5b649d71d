using System.Text.RegularExpressions;
using Testbed.Harness.Runs;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Series.Hunting;

/// <summary>
/// Finds panics and failed assertions in the logs of nodes that lived on. A log's text proves no bug, so these are
/// reported and decide nothing.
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

    // As Go, Rust, C, Java, Python and .NET word them. The bare word "panic" also occurs in names of settings.
    [GeneratedRegex(
        """(?<![\w-])panic(: | serving|ked at| recovered)|recovered from panic|"level":"d?panic"|DATA RACE"""
        + @"|\bassert(ion)?\b.{0,200}\bfail(ed|ure)\b|\bfailed assert|AssertionError"
        + "|unhandled exception|exception in thread|Sanitizer: ",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex Alarm();
}
