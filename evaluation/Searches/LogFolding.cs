using System.Text.RegularExpressions;

namespace Testbed.Evaluation;

/// <summary>Selects the log lines to show in a finding. Rare lines are kept, and repeated ones are collapsed.</summary>
public static partial class LogFolding
{
    /// <summary>If a node logs more than this many lines with the same pattern, they are collapsed into one.</summary>
    private const int MaxRareLines = 3;

    private const int MaxLength = 2_000;

    /// <summary>Masks a line's numbers, times and identifiers, so that similar lines have the same pattern.</summary>
    public static string PatternOf(string line) => WordWithDigit().Replace(line.Trim(), "#");

    /// <summary>
    /// Makes a line safe to print on a terminal. Only very long lines, such as data dumps, are truncated.
    /// </summary>
    public static string Shorten(string line)
    {
        string text = line.Trim();
        return TableLayout.Printable(text.Length > MaxLength ? text[..MaxLength] + "..." : text);
    }

    /// <summary>
    /// Returns each node's last line and its lines with the rarest patterns across all logs, in log order. A frequently
    /// repeated pattern appears only at its last occurrence, with a count.
    /// </summary>
    /// <param name="until">The time after which lines are omitted.</param>
    internal static IEnumerable<LogLine> Fold(IReadOnlyList<LogLine> logs, double until, int linesPerNode)
    {
        List<Entry> entries = [.. logs.Select((line, place) => new Entry(line, place, PatternOf(line.Text)))];
        Dictionary<string, int> frequency = entries.CountBy(entry => entry.Pattern).ToDictionary();
        foreach (IGrouping<string, Entry> log in entries.GroupBy(entry => entry.Line.Node))
        {
            List<Entry> candidates = Candidates([.. log], until);
            IEnumerable<Entry> chosen = candidates.GroupBy(entry => entry.Pattern).SelectMany(FoldIfRoutine)
                .OrderByDescending(entry => entry.Place == candidates[^1].Place)
                .ThenBy(entry => frequency[entry.Pattern])
                .ThenByDescending(entry => entry.Place)
                .Take(linesPerNode);
            foreach (Entry entry in chosen.OrderBy(entry => entry.Place))
            {
                string more = entry.Folded == 0 ? "" : $"   (and {Units.Count(entry.Folded)} similar earlier lines)";
                yield return entry.Line with { Text = Shorten(entry.Line.Text) + more };
            }
        }
    }

    /// <summary>Returns the lines that a node logged under load or, if there are none, its last earlier line.</summary>
    private static List<Entry> Candidates(List<Entry> log, double until)
    {
        List<Entry> underLoad = log.FindAll(entry => entry.Line.Seconds <= until);
        if (underLoad.Count > 0)
        {
            return underLoad;
        }

        // Logs collected only after the run, such as container logs, have no timestamps, so consider every line.
        return log.FindLast(entry => entry.Line.Seconds is null) is { } last ? [last] : log;
    }

    private static IEnumerable<Entry> FoldIfRoutine(IGrouping<string, Entry> alike)
    {
        int count = alike.Count();
        return count <= MaxRareLines ? alike.AsEnumerable() : [alike.Last() with { Folded = count - 1 }];
    }

    [GeneratedRegex(@"\b[^\W\d]*\d[\w.]*")]
    private static partial Regex WordWithDigit();

    private sealed record Entry(LogLine Line, int Place, string Pattern, int Folded = 0);
}
