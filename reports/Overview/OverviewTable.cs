using Testbed.Judging;
using Row = System.Linq.IGrouping<Testbed.Reports.OverviewRow, Testbed.Reports.OverviewFigure>;

namespace Testbed.Reports;

/// <summary>Builds the tables of an overview, with a row for each figure and columns for each workload.</summary>
internal static class OverviewTable
{
    /// <summary>The number of workloads whose columns fit side by side.</summary>
    private const int WorkloadsPerTable = 2;

    private const int TextWidth = 100;

    /// <summary>Returns the tables for the page, and those without intervals for a terminal.</summary>
    public static IEnumerable<Table> Of(WorkloadOverview overview)
    {
        foreach (string[] workloads in overview.Pairs.Select(pair => pair.Workload).Chunk(WorkloadsPerTable))
        {
            yield return Build(overview, workloads, Media.Page);
            Table brief = Build(overview, workloads, Media.Brief);
            IEnumerable<Table> single = workloads.Select(workload => Build(overview, [workload], Media.Brief));
            foreach (Table table in WidthOf(brief) <= TextWidth ? [brief] : single)
            {
                yield return table;
            }
        }
    }

    private static int WidthOf(Table table) =>
        table.Columns(Media.Text).Sum(column => 2 + column.Cells.Append(column.Header).Max(cell => cell.Length));

    private static Table Build(WorkloadOverview overview, string[] workloads, Media media)
    {
        IEnumerable<OverviewFigure> figures = overview.Figures.Where(figure => workloads.Contains(figure.Workload));
        Table<Row> table = Table.Of(figures.GroupBy(figure => figure.Row)).Text("metric", row => row.Key.Label);
        return table.Each(workloads, (_, workload) => AddColumns(table, overview, workload, media)) with { In = media };
    }

    private static Table<Row> AddColumns(Table<Row> table, WorkloadOverview overview, string workload, Media media)
    {
        table.Number($"{workload}: {overview.Baseline}", Cell(figure => figure.BaselineText))
            .Number(overview.Candidate, Cell(figure => figure.CandidateText));
        if (media == Media.Brief)
        {
            return table.Text("ratio", Cell(figure => BriefRatio(figure.Outcome)));
        }

        return table.Number("ratio", Cell(figure => Units.Times(figure.Outcome.Ratio)))
            .Number("interval", Cell(figure => CompareText.Range(figure.Outcome.VerdictInterval)))
            .Verdict("verdict", Cell(figure => CompareText.Word(figure.Outcome.Verdict)), ToneOf);

        OverviewFigure? Find(Row row) => row.FirstOrDefault(figure => figure.Workload == workload);

        Func<Row, string> Cell(Func<OverviewFigure, string> text) => row => Find(row) is { } found ? text(found) : "";

        Tone ToneOf(Row row) => Find(row) is { } found ? ComparisonCharts.VerdictTone(found.Outcome) : Tone.Muted;
    }

    private static string BriefRatio(MetricOutcome outcome)
    {
        string verdict = outcome.Verdict == MetricVerdict.Inconclusive ? "?" : CompareText.Word(outcome.Verdict);
        return $"{Units.Times(outcome.Ratio)} {verdict}";
    }
}
