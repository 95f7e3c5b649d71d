using System.Text.RegularExpressions;

namespace Testbed.Reports;

/// <summary>Chooses the log lines that a finding shows: rare ones stay, and routine ones are folded. Pure.</summary>
public static partial class LogFolding
{
    /// <summary>A pattern that a node has written more often than this is routine.</summary>
    private const int MaxRareLines = 3;

    private const int MaxLength = 2_000;

    /// <summary>What lines of one kind share: their text without numbers, times and identifiers.</summary>
    public static string PatternOf(string line) => WordWithDigit().Replace(line.Trim(), "#");

    /// <summary>A line that is safe for a terminal. Only a dump of data is so long that it is cut.</summary>
    public static string Shorten(string line)
    {
        string text = line.Trim();
        return TableLayout.Printable(text.Length > MaxLength ? text[..MaxLength] + "..." : text);
    }

    /// <summary>
    /// Of each node, in order, the lines whose patterns are rarest in all logs, and always its last line. A routine
    /// pattern stands once, where it came last, with its count.
    /// </summary>
    /// <param name="until">Later lines are left out.</param>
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
                string more = entry.Folded == 0 ? "" : $"   (and {Units.Count(entry.Folded)} like it before)";
                yield return entry.Line with { Text = Shorten(entry.Line.Text) + more };
            }
        }
    }

    /// <summary>The lines that a node wrote under load, or else the last one before.</summary>
    private static List<Entry> Candidates(List<Entry> log, double until)
    {
        List<Entry> underLoad = log.FindAll(entry => entry.Line.Seconds <= until);
        if (underLoad.Count > 0)
        {
            return underLoad;
        }

        // Logs that arrive only after the run, as from containers, have no times: any line may matter.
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
