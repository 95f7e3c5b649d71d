using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>
/// Builds the report on several workloads: the answer, a figure of the ratios and a table, then each workload's figures.
/// </summary>
internal static class OverviewDocument
{
    /// <summary>The number of workloads whose columns fit side by side.</summary>
    private const int WorkloadsPerTable = 2;

    private const int TextWidth = 100;

    public static Document Of(SweepModel model)
    {
        SweepPlan plan = model.Plan;
        Overview[] overviews = Overview.Of(model);
        Findings[] runs = [.. model.AllRuns.Select(run => run.Findings)];
        (string Word, Look? Look)? spoiled = ComparisonModel.Spoiled(model.Pairs, runs);
        string conditions = SweepText.ShortConditions([.. model.AllRuns]);
        string answer = OverviewAnswer.Of(overviews[0]);
        return new Document(string.Join(" or ", plan.Sides) + "?", answer)
        {
            Subtitle = conditions, Word = spoiled?.Word ?? "", Look = spoiled?.Look, NeedsWord = spoiled is not null,
            Remarks = [.. overviews.Skip(1).Select(OverviewAnswer.Of), .. Warnings(model, overviews)],
            Blocks =
            [
                new Paragraphs([conditions]) { In = Media.Brief },
                .. overviews.SelectMany((overview, i) => Summary(overview, i, conditions)),
                .. WorkloadFigures.Of(model).SelectMany(figures => figures.Draw()).Select(chart => new ChartBlock(chart)),

                // These files have released names. The page does not need them.
                .. SweepCharts.All(model).Select(chart => new ChartBlock(chart) { In = Media.None }),
                new Section("All metrics of each workload", SweepDocument.Links(model)) { In = Media.Page },
                Section.Appendix("Method", new Paragraphs([.. Method(overviews)], ParagraphStyle.Bullets)),
                Provenance.NotTested(runs),
                Provenance.Runs(model.AllRuns.Select(run => (plan.NameOf(run.Cell, run.Side), run.Findings)))
                    with { FoldedIn = Media.Page },
                Provenance.Of(model.Runs[0].Run.Manifest, "Provenance of the first run"),
            ],
        };
    }

    private static IEnumerable<Block> Summary(Overview overview, int index, string conditions)
    {
        string name = index == 0 ? "sweep-ratios" : $"sweep-ratios-{index + 1}";
        yield return new ChartBlock(OverviewChart.Of(overview, name, conditions)) { HasTitle = false };
        foreach (string[] workloads in overview.Pairs.Select(pair => pair.Workload).Chunk(WorkloadsPerTable))
        {
            yield return TableOf(overview, workloads, isBrief: false) with { In = Media.Page };
            Table brief = TableOf(overview, workloads, isBrief: true);
            bool fits = brief.Columns(Media.Text).Sum(c => 2 + c.Cells.Append(c.Header).Max(cell => cell.Length)) <= TextWidth;
            foreach (Table table in fits ? [brief] : workloads.Select(each => TableOf(overview, [each], isBrief: true)))
            {
                yield return table with { In = Media.Brief };
            }
        }

        yield return new Paragraphs([.. OverviewNotes.Of(overview)], ParagraphStyle.Notes);
    }

    /// <param name="isBrief">True to leave out the intervals, for which a terminal has no space.</param>
    private static Table TableOf(Overview overview, string[] workloads, bool isBrief)
    {
        return Table.Of(overview.Figures.Where(figure => workloads.Contains(figure.Workload)).GroupBy(figure => figure.Row))
            .Text("metric", row => row.Key.Label)
            .Each(workloads, AddColumns);

        Table<IGrouping<OverviewRow, OverviewFigure>> AddColumns(
            Table<IGrouping<OverviewRow, OverviewFigure>> table, string workload)
        {
            table.Number($"{workload}: {overview.Baseline}", Cell(figure => figure.BaselineText))
                .Number(overview.Candidate, Cell(figure => figure.CandidateText));
            if (isBrief)
            {
                return table.Text("ratio", Cell(figure => $"{Units.Times(figure.Outcome.Ratio)} {ShortWord(figure.Outcome)}"));
            }

            return table.Number("ratio", Cell(figure => Units.Times(figure.Outcome.Ratio)))
                .Number("interval", Cell(figure => CompareText.Range(figure.Outcome.VerdictInterval)))
                .Verdict("verdict", Cell(figure => CompareText.Word(figure.Outcome.Verdict)),
                    row => Find(row) is { } figure ? ComparisonCharts.VerdictTone(figure.Outcome) : Tone.Muted);

            OverviewFigure? Find(IEnumerable<OverviewFigure> row) => row.FirstOrDefault(each => each.Workload == workload);

            Func<IEnumerable<OverviewFigure>, string> Cell(Func<OverviewFigure, string> text) =>
                row => Find(row) is { } figure ? text(figure) : "";
        }
    }

    private static string ShortWord(MetricOutcome outcome) =>
        outcome.Verdict == MetricVerdict.Inconclusive ? "?" : CompareText.Word(outcome.Verdict);

    /// <summary>Returns everything that the reader must know before relying on the answer.</summary>
    private static IEnumerable<string> Warnings(SweepModel model, Overview[] overviews)
    {
        SweepPlan plan = model.Plan;
        List<string> warnings = [];
        foreach (int cell in model.Cells)
        {
            string workload = "Workload " + SweepText.WorkloadName(plan, cell);
            string[] missing = [.. model.Sides.Skip(1).Where(side => model[cell, side].Pair is null).Select(i => plan.Sides[i])];
            if (missing.Length > 0)
            {
                warnings.Add($"{workload} has no usable runs that compare {PlainAnswer.List(missing)} with {plan.Sides[0]}.");
            }

            warnings.AddRange(plan.RulesOfCells.ElementAtOrDefault(cell)?.Cautions.Select(text => $"{workload}, {text}") ?? []);
        }

        // The notes on the peak throughput say whether the client limited it, which is no flaw there.
        Summary[] runs = [.. model.AllRuns.Select(run => run.Run).Select(run => run.Manifest.Round == RoundKind.Saturation
            ? run.Summary with { Instrument = null, PoolWait = null } : run.Summary)];
        return warnings
            .Concat(overviews.SelectMany(overview => overview.Pairs).Select(each => FailoverSummary.Of(each.Pair)?.Warnings.Trim()))
            .Concat(plan.RulesOfCells.Count > 0 ? [] : model.Pairs.SelectMany(pair => pair.Rules.Cautions))
            .Concat(CompareText.Unequal(model.Pairs))
            .Concat(Comparability.NotGood(model.AllRuns.Select(run => run.Run)).Select(why => $"caution: {why}"))
            .Concat(RequestText.Policies(model.AllRuns.Select(run => (plan.Sides[run.Side], run.Run.Summary))))
            .Concat(NoiseText.Cautions(runs))
            .OfType<string>().Where(warning => warning.Length > 0).Distinct();
    }

    private static IEnumerable<string> Method(Overview[] overviews) =>
    [
        .. from each in overviews[0].Pairs
           from sentence in each.Pair.Rules.Method.Prepend(each.Pair.IntervalNote)
           select $"Workload {each.Workload}, {sentence}",
        .. overviews.SelectMany(overview => overview.Pairs).SelectMany(each => Expectations.Of(each.Pair))
            .Select(ChartNames.Sentence).Distinct(),
    ];
}
