namespace Testbed.Benchmarks.Study;

/// <summary>One line of a table or plot: a label for a row of <c>ratios.csv</c>.</summary>
/// <param name="Cell">The cell's name. In the headline, <c>*</c> stands for the workload.</param>
internal sealed record StudyLine(string Label, string Cell, string Metric, string Sides = RatioRow.MainSides)
{
    public StudyLine Under(string workload) =>
        this with { Cell = Cell.Replace("*", workload, StringComparison.Ordinal) };

    public RatioRow Find(IReadOnlyList<RatioRow> rows) =>
        rows.SingleOrDefault(row => row.Cell == Cell && row.Metric == Metric && row.Sides == Sides)
        ?? throw new InvalidOperationException($"ratios.csv has no row for {this}");
}
