namespace Testbed.Benchmarks.Study;

/// <summary>One line of a table or plot: a label for a row of <c>ratios.csv</c>.</summary>
/// <param name="Cell">The cell's name. In a plot, <c>*</c> stands for what differs between the panels.</param>
internal sealed record StudyLine(string Label, string Cell, string Metric, string Sides = RatioRow.MainSides)
{
    public RatioRow? Find(IReadOnlyList<RatioRow> rows) =>
        rows.SingleOrDefault(row => row.Cell == Cell && row.Metric == Metric && row.Sides == Sides);
}
