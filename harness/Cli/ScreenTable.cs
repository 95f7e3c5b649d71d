using Testbed.Evaluation;

namespace Testbed.Harness.Cli;

/// <summary>A plain-text table. Numeric columns are right-aligned and empty columns are omitted.</summary>
internal sealed class ScreenTable(params string[] headers)
{
    private readonly List<string[]> _rows = [[.. headers]];

    public void Add(params string[] cells)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(cells.Length, headers.Length);
        _rows.Add([.. cells.Select(TableLayout.Printable)]);
    }

    /// <summary>Writes the header and the rows.</summary>
    public void Write(TextWriter writer, int width = TableLayout.Unlimited)
    {
        foreach (var line in TableLayout.Lines(_rows, column => !IsNumeric(column), width))
        {
            writer.WriteLine(line);
        }
    }

    private bool IsNumeric(int column) =>
        _rows.Count > 1 && _rows.Skip(1).All(
            row => row[column].All(c => char.IsAsciiDigit(c) || c is '.' or ',' or '-'));
}
