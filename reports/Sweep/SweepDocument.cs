using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Reports;

internal static class SweepDocument
{
    // Counters for the ECC client's extra work outside the fast path, which predictions exclude.
    private static readonly (string Key, string Label)[] Efforts =
    [
        ("hedges", "hedges"), ("width_steps", "width steps"), ("retags", "retags"),
        ("restarts", "read restarts"), ("resends", "resends"),
    ];

    public static Document Of(SweepModel model)
    {
        SweepPlan plan = model.Plan;
        (string Word, Look? Look)? spoiled =
            ComparisonModel.Spoiled(model.Pairs, model.AllRuns.Select(run => run.Findings));
        ILookup<bool, SweepMetric> isFirst = model.Metrics.ToLookup(metric => IsFirst(model, metric));
        return new Document(SweepText.Title(model), SweepText.Headline(model))
        {
            Subtitle = SweepText.Conditions(model), Look = spoiled?.Look, NeedsWord = spoiled is not null,
            Word = spoiled?.Word ?? (plan.Axes.Count > 0 ? "MEASURED" : ""),
            Remarks =
            [
                .. SweepText.Crossovers(model, model.Metrics.Where(metric => metric.Metric.IsPrimary)),
                .. model.Pairs.Where(pair => pair.Rules.HasBudget).Select(CompareText.Headline),
                .. RequestText.Policies(
                    model.AllRuns.Select(run => (run.Run.Manifest.SystemFacts.Title, run.Run.Summary))),
                .. NoiseText.Cautions(model.AllRuns.Select(run => run.Run.Summary)),
                .. UnusedRuns.Cautions(model),
            ],
            Blocks =
            [
                new Paragraphs([SweepText.Conditions(model).Replace(" · ", "; ", StringComparison.Ordinal)])
                {
                    In = Media.Brief,
                },
                .. WorkloadFigures.Of(model).SelectMany(figures => figures.Draw()).Concat(SweepCharts.All(model))
                    .Select(chart => new ChartBlock(chart)),
                new Section("Points of the curves", LoadFigure.Of(model) is { } curves ? [curves.PointTable()] : []),
                new Section("Metrics", Metrics(model, [null, .. isFirst[true]]),
                    new Paragraphs([.. SweepText.Notes(model)], ParagraphStyle.Notes)),
                Section.Appendix("More metrics", Metrics(model, isFirst[false])),
                Section.Appendix("Where the predictions come from",
                    new Paragraphs(plan.HasSizes ? [.. SweepFormulas.Lines(model)] : [], ParagraphStyle.Bullets)),
                Section.Appendix("Client retries and other extra work", Effort(model)),
                Section.Appendix("Pairwise comparisons, with charts", Links(model)),
                Provenance.Runs(model.AllRuns.Select(run => (plan.NameOf(run.Cell, run.Side), run.Findings))),
                Provenance.NotTested(model.Runs),
                Provenance.HowToRead(
                [
                    $"Every run uses {RunWords.ClusterOf(model.Runs.Select(run => run.Run.Manifest))}. Each round covers all cells, and runs from the same round are paired.",
                    .. model.Metrics.Where(m => m.Meaning.Length > 0).DistinctBy(m => m.Meaning)
                        .Select(m => $"{ChartNames.Sentence(m.Label.TrimStart('-', ' '))}: {m.Meaning}"),
                    "Off by: how far a measured value is outside its predicted range; 0 % if it is inside.",
                    "Bytes are counted at the sender's socket, including HTTP/2 and gRPC but not TCP or IP. "
                        + "When nodes seem slow, ECC sends more requests and stores more.",
                ]),
                Provenance.Of(model.Runs[0].Run.Manifest, "Provenance of the first run"),
            ],
        };
    }

    public static LinkList Links(SweepModel model) => new(
    [
        .. from link in model.Links
           let name = model.Plan.NameOf(link.Point.Cell, link.Point.Side)
           select ($"{name} against {link.Pair.BaselineLabel}", link.DirectoryPath + "/index.html"),
    ]);

    /// <summary>Returns one row per metric and run, in base units. Unusable runs have no values.</summary>
    public static IEnumerable<SweepCsvRow> Rows(SweepModel model) =>
        from metric in model.Metrics
        from point in model.Points
        let usable = point.RunsOf(metric.Metric).ToHashSet(ReferenceEqualityComparer.Instance)
        from run in point.Runs
        where usable.Contains(run) || !run.Counts
        let plan = model.Plan
        let manifest = run.Run.Manifest
        let measured = run.Counts ? Units.Finite(metric.Metric.Value(run.Findings)) : null
        let predicted = metric.Predicted(run.Findings)
        let outcome = point.Outcome(metric)
        select new SweepCsvRow(
            metric.Key, BytePrediction.ValueBytes(manifest), run.Side == 0 ? "baseline" : "candidate",
            manifest.Strategy, manifest.RunId, measured, predicted?.Min, predicted?.Max,
            measured is null ? null : predicted?.Deviation(measured.Value),
            plan.Sides.Count > 1 ? plan.Sides[run.Side] : manifest.SystemFacts.Title,
            plan.Axes.ElementAtOrDefault(0)?.Option, plan.ValueOf(run.Cell, 0),
            plan.Axes.ElementAtOrDefault(1)?.Option, plan.ValueOf(run.Cell, 1), run.Round + 1,
            run.Findings.Standing.Word, run.Run.Summary.IsDisturbed, Units.Finite(point.Median(metric)), outcome?.Ratio,
            Units.Finite(outcome?.VerdictInterval?.Low), Units.Finite(outcome?.VerdictInterval?.High),
            outcome is null ? null : CompareText.Word(outcome.Verdict), PoolText.IsLimited(run.Run.Summary));

    /// <summary>
    /// Returns true if the metric is shown in the terminal. Each metric needs one row per cell, so sweeps with several
    /// cells show fewer metrics.
    /// </summary>
    private static bool IsFirst(SweepModel model, SweepMetric metric) =>
        model.Plan.Axes.Count == 0 ? metric.Formula is null
            : metric.Metric.IsPrimary || metric.Metric.IsOfFaults || metric.Key == Reports.Metrics.GeneratorCpu
                || (model.Plan.HasSizes ? metric is { Formula: not null, IsPart: false }
                    : SweepMetrics.Totals.Contains(metric.Key))
                || (metric.Key == "not_ok_share" && model.Runs.Any(run => metric.Metric.Value(run) > 0));

    /// <param name="metrics">The metrics to show. A null entry produces rows with the run verdicts.</param>
    private static Table Metrics(SweepModel model, IEnumerable<SweepMetric?> metrics)
    {
        SweepPlan plan = model.Plan;
        int pairs = model.Pairs.Select(pair => pair.Pairs).DefaultIfEmpty().Max();

        // The prediction columns do not all fit in a terminal.
        Media predictions = !plan.HasSizes ? Media.None : plan.Sides.Count > 2 ? Media.Page : Media.All;
        Media ofRatios = pairs > 1 ? predictions & Media.Page : predictions;
        return Table.Of(from metric in metrics from cell in model.Cells select (Metric: metric, Cell: cell))
            .Text("metric", row => row.Cell > 0 ? "" : row.Metric?.Label ?? "runs")
            .Each(plan.Axes.Index().Reverse(), (table, axis) => table.Number(axis.Item.Option, row =>
                axis.Index == 0 || row.Cell % plan.Width == 0 ? plan.ValueOf(row.Cell, axis.Index)! : ""))
            .Each(model.Sides, (table, side) =>
            {
                Func<(SweepMetric? Metric, int Cell), string> Of(Func<SweepPoint, SweepMetric, string> text) =>
                    row => row.Metric is null ? "" : text(model[row.Cell, side], row.Metric);
                return table
                    .Number(plan.Sides.Count > 1 ? plan.Sides[side] : "mean", row => row.Metric is { } metric
                        ? metric.Metric.Format(model.ValueOf(model[row.Cell, side], metric))
                        : Runs(model[row.Cell, side]))
                    .Number("predicted", Of((point, m) => SweepText.Range(point.Predicted(m))), predictions)
                    .Number("off by", Of((point, m) => Signed(point.Deviation(m))), predictions & Media.Page)
                    .Number("ratio", Of((point, m) => point.Outcome(m) is { } o ? Units.Times(o.Ratio) + Mark(o) : ""))
                    .Number("interval", Of((point, m) => Brief(point.Outcome(m)?.VerdictInterval)))
                    .Number("predicted", Of((point, m) => SweepText.Range(model.PredictedRatio(point, m))), ofRatios);
            });
    }

    private static string Runs(SweepPoint point) => SweepText.Verdicts(point.Runs)
        + (point.Runs.Any(run => PoolText.IsLimited(run.Run.Summary)) ? ", limited by the client's pool" : "");

    private static string Brief(Interval? interval) => interval is { Low: >= 0.01, High: <= 100 } both
        ? SweepText.Range(new Bounds(both.Low, both.High)) : CompareText.Range(interval);

    private static string Signed(double? share) =>
        share is double off ? (off >= 0.0005 ? "+" : "") + Units.Percent(Math.Round(off, 3) + 0.0) : "";

    /// <summary>Marks a significant change with an asterisk, or returns a space to keep the numbers aligned.</summary>
    private static string Mark(MetricOutcome outcome) =>
        outcome.Verdict is MetricVerdict.Better or MetricVerdict.Worse ? "*" : " ";

    private static Table Effort(SweepModel model) =>
        Table.Of(model.AllRuns.Where(r => Efforts.Any(e => r.Run.Summary.ClientCounters.ContainsKey(e.Key))))
            .Text("run", r => r.Run.Manifest.RunId).Text("side", r => model.Plan.NameOf(r.Cell, r.Side))
            .Number("operations", r => Units.Count(r.Run.Summary.Check.Operations))
            .Each(Efforts, (table, effort) => table.Number(effort.Label,
                r => r.Run.Summary.ClientCounters.TryGetValue(effort.Key, out long count) ? Units.Count(count) : ""));
}
