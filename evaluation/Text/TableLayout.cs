using System.Text;

namespace Testbed.Evaluation;

/// <summary>
/// Lays out plain-text tables. Columns are separated by two spaces, and empty columns are omitted. If the table is
/// wider than the screen, the header and all rows wrap at the same column, so that values stay aligned with their
/// headings.
/// </summary>
public static class TableLayout
{
    /// <summary>The width that disables wrapping, for output to a pipe or file.</summary>
    public const int Unlimited = int.MaxValue;

    private const string Gap = "  ";
    private const string Hang = "    ";

    /// <summary>Formats a table as lines of text. The first row is the header.</summary>
    /// <param name="width">The maximum line width. A single wide cell may exceed it.</param>
    public static IEnumerable<string> Lines(
        IReadOnlyList<IReadOnlyList<string>> rows, Func<int, bool> isLeft, int width = Unlimited)
    {
        var columns = Enumerable.Range(0, rows[0].Count)
            .Where(c => c == 0 || rows.Count == 1 || rows.Skip(1).Any(row => row[c].Length > 0))
            .Select(c => (Index: c, Width: rows.Max(row => row[c].Length), IsLeft: isLeft(c)))
            .ToList();
        var lines = Fold(columns, width);
        foreach (var row in rows)
        {
            foreach (var (from, to) in lines)
            {
                var line = new StringBuilder(from == 0 ? "" : Hang);
                for (var i = from; i < to; i++)
                {
                    var (index, cellWidth, left) = columns[i];
                    line.Append(i == from ? "" : Gap)
                        .Append(left ? row[index].PadRight(cellWidth) : row[index].PadLeft(cellWidth));
                }

                yield return line.ToString().TrimEnd();
            }
        }
    }

    /// <summary>
    /// Replaces control characters and line separators with spaces, so that untrusted text stays on one line and cannot
    /// send commands to the terminal.
    /// </summary>
    public static string Printable(string text) =>
        string.Concat(text.Select(c => char.IsControl(c) || c is '\u2028' or '\u2029' ? ' ' : c));

    /// <summary>Splits the columns into ranges that each fit on one line.</summary>
    private static List<(int From, int To)> Fold(
        List<(int Index, int Width, bool IsLeft)> columns, int width)
    {
        var lines = new List<(int From, int To)>();
        var (from, used) = (0, columns[0].Width);
        for (var i = 1; i < columns.Count; i++)
        {
            if (used + Gap.Length + columns[i].Width > width)
            {
                lines.Add((from, i));
                (from, used) = (i, Hang.Length + columns[i].Width);
            }
            else
            {
                used += Gap.Length + columns[i].Width;
            }
        }

        lines.Add((from, columns.Count));
        return lines;
    }
}
