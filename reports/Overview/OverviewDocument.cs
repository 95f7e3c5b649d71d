using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Builds the report on several workloads, which opens with its answer, its ratios and its table.</summary>
internal static class OverviewDocument
{
    public static Document Of(SweepModel model)
    {
        SweepPlan plan = model.Plan;
        WorkloadOverview[] overviews = WorkloadOverview.Of(model);
        Findings[] runs = [.. model.AllRuns.Select(run => run.Findings)];
        (string Word, Look? Look)? spoiled = ComparisonModel.Spoiled(model.Pairs, runs);
        string conditions = SweepText.ShortConditions(plan, [.. model.AllRuns]);
        string answer = OverviewAnswer.Of(overviews[0]);
        return new Document(string.Join(" or ", plan.Sides) + "?", answer)
        {
            Subtitle = conditions, Word = spoiled?.Word ?? "", Look = spoiled?.Look, NeedsWord = spoiled is not null,
            Remarks = [.. overviews.Skip(1).Select(OverviewAnswer.Of), .. Warnings(model)],
            Blocks =
            [
                new Paragraphs([conditions]) { In = Media.Brief },
                .. overviews.SelectMany((overview, i) => BlocksOf(overview, i, conditions)),
                .. WorkloadFigures.Of(model).SelectMany(figures => figures.Draw())
                    .Select(chart => new ChartBlock(chart)),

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

    private static IEnumerable<Block> BlocksOf(WorkloadOverview overview, int index, string conditions)
    {
        string name = index == 0 ? "sweep-ratios" : $"sweep-ratios-{index + 1}";
        return
        [
            new ChartBlock(OverviewChart.Of(overview, name, conditions)) { HasTitle = false },
            .. OverviewTable.Of(overview),
            .. from media in (Media[])[Media.Page, Media.Brief]
               select new Paragraphs([.. OverviewNotes.Of(overview, media)], ParagraphStyle.Notes) { In = media },
        ];
    }

    /// <summary>Returns everything that the reader must know before relying on the answer.</summary>
    private static IEnumerable<string> Warnings(SweepModel model)
    {
        IEnumerable<string> ofWholeRuns = model.Pairs.Where(pair => !pair.Rules.HasBudget)
            .SelectMany(pair => pair.Rules.Cautions);
        string[] warnings =
        [
            .. model.Pairs.Select(pair => FailoverSummary.Of(pair)?.Warnings.Trim() ?? ""),
            .. model.Cells.SelectMany(cell => Missing(model, cell)),
            .. Cautions(model.Plan),
            .. ofWholeRuns,
            .. CompareText.Unequal(model.Pairs),
            .. Comparability.NotGood(model.AllRuns.Select(run => run.Run)).Select(why => $"caution: {why}"),
            .. RequestText.Policies(model.AllRuns.Select(run => (model.Plan.Sides[run.Side], run.Run.Summary))),
            .. NoiseText.Cautions(model.AllRuns.Select(run => WithoutClientLimit(run.Run))),
        ];
        return warnings.Where(warning => warning.Length > 0).Distinct();
    }

    private static IEnumerable<string> Missing(SweepModel model, int cell)
    {
        SweepPlan plan = model.Plan;
        string workload = "Workload " + SweepText.WorkloadName(plan, cell);
        foreach (int side in model.Sides.Skip(1).Where(side => model[cell, side].Pair is null))
        {
            yield return $"{workload} has no usable runs that compare {plan.Sides[side]} with {plan.Sides[0]}.";
        }
    }

    /// <summary>Returns each caution of the rounds once, with its workloads.</summary>
    private static IEnumerable<string> Cautions(SweepPlan plan) =>
        from cell in plan.RulesOfCells.Index()
        from caution in cell.Item.Cautions
        group SweepText.WorkloadName(plan, cell.Index) by caution into same
        select $"{(same.Count() == 1 ? "Workload" : "Workloads")} {PlainAnswer.List([.. same])}, {same.Key}";

    /// <summary>The note on the peak throughput says whether the client set it, which is no flaw there.</summary>
    private static Summary WithoutClientLimit(RunData run) => run.Manifest.Round == RoundKind.Saturation
        ? run.Summary with { Instrument = null, PoolWait = null } : run.Summary;

    private static IEnumerable<string> Method(WorkloadOverview[] overviews) =>
    [
        .. from each in overviews[0].Pairs
           from sentence in each.Pair.Rules.Method.Prepend(each.Pair.IntervalNote)
           select $"Workload {each.Workload}, {sentence}",
        .. overviews.SelectMany(overview => overview.Pairs).SelectMany(each => Expectations.Of(each.Pair))
            .Select(ChartNames.Sentence).Distinct(),
    ];
}
