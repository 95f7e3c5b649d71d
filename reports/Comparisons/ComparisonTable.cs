using Testbed.Judging;
using Testbed.Reports.Charts;
using Testbed.Reports.Documents;
using Testbed.Results;
using Row = (Testbed.Evaluation.SweepMetric Metric, int Cell);

namespace Testbed.Reports.Comparisons;

/// <summary>Builds a comparison's tables, with a row for each metric in each cell and columns for each side.</summary>
internal static class ComparisonTable
{
    /// <param name="hasStatistics">True to add how sure each verdict of a single pair is.</param>
    public static Table Of(ComparisonModel model, IEnumerable<SweepMetric> metrics, bool hasStatistics = false)
    {
        ComparisonPlan plan = model.Plan;
        Row[] rows =
        [
            .. from metric in metrics
               from cell in model.Cells
               where model.Sides.Any(side => model.ValueOf(model[cell, side], metric) is not null)
               select (metric, cell),
        ];
        HashSet<Row> firsts = [.. rows.DistinctBy(row => row.Metric.Key)];
        Table<Row> table = Table.Of(rows).Text("metric", row => firsts.Contains(row) ? row.Metric.Label : "");
        return WithAxes(table, plan, row => row.Cell)
            .Each(model.Sides, (_, side) => AddSide(table, model, side, hasStatistics ? model.OnlyPair : null));
    }

    /// <summary>Gives each metric of a round with kills in every state through which the cluster passed.</summary>
    public static Table OfStates(ComparisonModel model)
    {
        (IGrouping<string, SweepMetric> States, int Cell, int Side)[] rows =
        [
            .. from states in KeyRows.OfStates(model).GroupBy(row => row.Metric.Parent!.Label)
               from point in model.Points
               where states.Any(row => model.ValueOf(point, row) is not null)
               select (states, point.Cell, point.Side),
        ];
        var firsts = rows.DistinctBy(row => row.States).ToHashSet();
        var table = Table.Of(rows).Text("metric", row => firsts.Contains(row) ? row.States.Key : "");
        return WithAxes(table, model.Plan, row => row.Cell).Text("store", row => model.Plan.Sides[row.Side])
            .Each(OutageState.All, (_, state) => table.Number(state.Words, row =>
                row.States.FirstOrDefault(each => each.Metric.State == state) is { } own
                    ? own.Metric.Format(model.ValueOf(model[row.Cell, row.Side], own)) : Units.None));
    }

    /// <summary>Returns the rows of the report's tables in base units, with one row for each side.</summary>
    public static IEnumerable<TableCsvRow> CsvRows(ComparisonModel model) =>
        from row in KeyRows.OfTable(model).Union(KeyRows.OfStates(model))
        from point in model.Points
        let estimate = model.ValueOf(point, row)
        where estimate is not null
        let outcome = point.Outcome(row)
        let values = point.Values(row)

        // A pooled value is not the mean of the runs' values, so their interval is not its own.
        let isMean = GeometricMean.Of(values) / estimate is > 0.999 and < 1.001
        let interval = isMean ? GeometricMean.IntervalOf(values) : null
        let plan = model.Plan
        let cell = ComparisonText.CellName(plan, point.Cell)
        select new TableCsvRow(
            row.Key, row.Label, plan.VariesOnlyWorkload ? cell : point.Runs[0].Run.Manifest.Workload,
            plan.VariesOnlyWorkload ? "" : cell, plan.SideOf(point.Runs[0]),
            Units.Finite(estimate), interval?.Low, interval?.High, outcome?.Ratio, outcome?.PlainInterval?.Low,
            outcome?.PlainInterval?.High, outcome?.Pairs,
            outcome is null ? null : ComparisonText.Word(outcome.Verdict));

    /// <summary>Returns true if a terminal has no space for all columns, so that a mark replaces the verdict.</summary>
    public static bool IsCrowded(ComparisonPlan plan) => plan.Sides.Count > 2 || plan.HasSizes;

    /// <summary>Counts the verdicts of each point's runs. It is empty if there is nothing to say about any.</summary>
    public static Table OfRuns(ComparisonModel model)
    {
        bool isDull = model.Plan.IsOnePair || model.AllRuns.All(run => run.Counts && !IsLimited(run));
        Table<int> cells = WithAxes(Table.Of(isDull ? [] : model.Cells), model.Plan, cell => cell);
        return cells.Each(model.Sides, (table, side) =>
            table.Text(model.Plan.Sides.Count > 1 ? "runs of " + model.Plan.Sides[side] : "runs", cell =>
                ComparisonText.Verdicts(model[cell, side].Runs.Select(run => run.Analysis))
                + (model[cell, side].Runs.Any(IsLimited) ? ", limited by the client's pool" : "")));

        static bool IsLimited(ComparedRun run) => run.Run.Round.IsMain && PoolText.IsLimited(run.Run.Summary);
    }

    private static Table<T> WithAxes<T>(Table<T> table, ComparisonPlan plan, Func<T, int> cellOf) =>
        table.Each(plan.Axes.Index().Reverse(), (_, axis) => table.Text(axis.Item.Option, row =>
            plan.VariesOnlyWorkload ? ComparisonText.CellName(plan, cellOf(row))
                : plan.ValueOf(cellOf(row), axis.Index)!));

    private static Table<Row> AddSide(Table<Row> table, ComparisonModel model, int side, PairedRuns? statistics)
    {
        ComparisonPlan plan = model.Plan;

        Media predictions = !plan.HasSizes ? Media.None : plan.Sides.Count > 2 ? Media.Page : Media.All;
        Media ofRatios = model.Pairs.Any(pair => pair.Pairs > 1) ? predictions & ~Media.Text : predictions;
        Media intervals = plan.Sides.Count > 2 ? Media.Page | Media.Markdown : Media.All;
        Media verdicts = IsCrowded(plan) ? Media.Page | Media.Markdown : Media.All;
        table.Number(plan.Sides.Count > 1 ? plan.Sides[side] : "mean", OfPoint(ValueText))
            .Number("predicted", OfPoint((point, metric) => PredictionText.Range(point.Predicted(metric))), predictions)
            .Number("off by", OfPoint((point, metric) => Signed(point.Deviation(metric))), predictions & Media.Page)
            .Number("ratio", OfOutcome(outcome => Units.Times(outcome.Ratio)), verdicts)
            .Number("ratio", OfOutcome(outcome => Units.Times(outcome.Ratio) + Star(outcome)), Media.All & ~verdicts)
            .Number("interval", OfOutcome(outcome => ComparisonText.Range(outcome.VerdictInterval)), intervals)
            .Number("predicted", OfPoint(PredictedRatio), ofRatios);
        if (statistics is { Rules.HasBudget: var isInRounds } pair)
        {
            table.Number("noise", OfOutcome(o => o.Metric.IsSliced ? "" : Units.Times(o.Metric.NoiseRatio)))
                .Number("ops needed", OfOutcome(o => isInRounds && pair.OperationsLacking(o) is long n ? Units.Count(n) : ""))
                .Number("lower in", OfOutcome(o => isInRounds ? "" : $"{o.Lower}/{o.Pairs}"))
                .Number("pairs", OfOutcome(o => isInRounds ? $"{o.Pairs}" : ""), Media.Page)
                .Number("p", OfOutcome(o => pair.Pairs > 1 && !o.Metric.IsCounted ? PValue(o) : ""), Media.Page);
        }

        return table.Verdict("verdict", OfOutcome(outcome => ComparisonText.Word(outcome.Verdict)),
            row => OutcomeOf(row) is { } outcome ? ComparisonText.VerdictTone(outcome) : Tone.Muted, verdicts);

        MetricOutcome? OutcomeOf(Row row) => model[row.Cell, side].Outcome(row.Metric);

        Func<Row, string> OfOutcome(Func<MetricOutcome, string> text) => row => OutcomeOf(row) is { } o ? text(o) : "";

        Func<Row, string> OfPoint(Func<ComparedPoint, SweepMetric, string> text) =>
            row => text(model[row.Cell, side], row.Metric);

        string ValueText(ComparedPoint point, SweepMetric metric) => metric.Metric.Format(model.ValueOf(point, metric));

        string PredictedRatio(ComparedPoint point, SweepMetric metric) =>
            PredictionText.Range(model.PredictedRatio(point, metric));
    }

    /// <summary>Marks a significant change, or returns a space to keep the numbers aligned.</summary>
    private static string Star(MetricOutcome outcome) =>
        outcome.Verdict is MetricVerdict.Better or MetricVerdict.Worse ? "*" : " ";

    private static string PValue(MetricOutcome outcome) =>
        outcome.AdjustedPValue < 0.001 ? "<0.001" : Units.Three(outcome.AdjustedPValue);

    private static string Signed(double? share) =>
        share is double off ? (off >= 0.0005 ? "+" : "") + Units.Percent(Math.Round(off, 3) + 0.0) : "";
}
