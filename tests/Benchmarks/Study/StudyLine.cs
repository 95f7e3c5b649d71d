namespace Testbed.Benchmarks.Study;

/// <summary>One line of a table: a label for a row of <c>ratios.csv</c>.</summary>
/// <param name="Cell">The cell's name. In a table of both workloads, <c>*</c> stands for the workload.</param>
internal sealed record StudyLine(string Label, string Cell, string Metric, string Sides = RatioRow.MainSides)
{
    public StudyLine Under(string workload) =>
        this with { Cell = Cell.Replace("*", workload, StringComparison.Ordinal) };

    /// <summary>Returns null if the cell has no usable pair.</summary>
    public RatioRow? Find(IReadOnlyList<RatioRow> rows) =>
        rows.SingleOrDefault(row => row.Cell == Cell && row.Metric == Metric && row.Sides == Sides);
}
