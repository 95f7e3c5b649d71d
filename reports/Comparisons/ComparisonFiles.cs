using Testbed.Reports.Charts;
using Testbed.Reports.Documents;
using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>
/// Writes a comparison's page, texts, figures and tables, with a subdirectory for each of several pairs.
/// </summary>
internal static class ComparisonFiles
{
    private const int MaxNameChars = 60;

    /// <param name="painter">Renders the PNG files, or null to skip them.</param>
    public static ComparisonResult Write(ComparisonModel model, string directory, ChartPainter? painter)
    {
        Document document = ComparisonDocument.Of(model);
        string name = model.Plan.Axes.Count > 0 ? "sweep" : "compare";
        ComparisonResult result = new(document, directory, name, painter);
        List<string> files = [.. result.Files, Document.WriteFile(directory, name + ".md", MarkdownWriter.Write(document))];
        files.Add(model.OnlyPair is { } pair ? Csv("compare", Rows(pair)) : Csv("sweep", Rows(model)));
        files.Add(Csv("table", ComparisonTable.CsvRows(model)));
        files.AddRange(SavedSweep.WriteRules(model.Plan, directory));
        files.AddRange(NodesDownFigure.Of(model) is { } figure ? [Csv(NodesDownFigure.Name, figure.Rows)] : []);
        files.AddRange(
            from chart in CellFigures.Of(model)
            let points = ChartPoints.Of(chart).ToArray()
            where points.Length > 0
            select Csv(chart.Name, points));
        files.AddRange(LoadFigure.Of(model) is { } curves ? [curves.WriteCsv(directory)] : []);

        // Rendering PNGs takes about a second per pair, and the HTML pages contain the charts anyway.
        ChartPainter? ofPairs =
            model.Plan is { Axes: [] } or { Sides.Count: 2, Axes: [{ Sizes.Count: > 0 }] } ? painter : null;
        foreach ((ComparedPoint point, string own) in Subdirectories(model))
        {
            files.AddRange(Write(ComparisonModel.Of(point.Pair!), Path.Combine(directory, own), ofPairs).Files);
        }

        return result with
        {
            Files = files, Short = ComparisonDocument.Of(model, isShort: true),
            Fails = [.. model.Pairs.SelectMany(each => each.Fails).Select(rule => rule.State)],
        };

        string Csv<T>(string table, IEnumerable<T> rows)
        {
            string path = Path.Combine(directory, table + ".csv");
            CsvRows.Write(path, rows);
            return path;
        }
    }

    /// <summary>
    /// Returns the points whose pairs get a report of their own, with the names of their directories.
    /// </summary>
    public static IEnumerable<(ComparedPoint Point, string Name)> Subdirectories(ComparisonModel model)
    {
        ComparisonPlan plan = model.Plan;
        return model.Points.Where(point => point.Pair is not null && !plan.IsOnePair)
            .GroupBy(NameOf, StringComparer.OrdinalIgnoreCase)
            .SelectMany(same => same.Select((point, i) => (point, i == 0 ? same.Key : $"{same.Key}+{i}")));

        string NameOf(ComparedPoint point)
        {
            IEnumerable<string> stores = plan.Sides.Count <= 2 ? []
                : [point.Pair!.Baseline[0].Run.Manifest.Strategy, point.Pair.Candidate[0].Run.Manifest.Strategy];
            IEnumerable<string> values = plan.Axes.Select((_, i) => plan.ValueOf(point.Cell, i)!);
            return string.Join('-', values.Concat(stores).Select(FileWord));
        }
    }

    /// <summary>Makes a label safe for use in a file's name.</summary>
    public static string FileWord(string text) => string.Concat(text.Where(c => c != ' ').TakeLast(MaxNameChars)
        .Select((c, i) => char.IsAsciiLetterOrDigit(c) || (i > 0 && c is '.' or '-') ? c : '_')).PadRight(1, '_');

    /// <summary>One row per metric and pair, in base units: the raw data behind every claim.</summary>
    public static IEnumerable<ComparisonRow> Rows(PairedRuns model) =>
        from metric in model.Metrics
        from pair in model.PairsOf(metric).Index()
        select new ComparisonRow(
            metric.Key, pair.Index + 1, pair.Item.Baseline.Run.Manifest.RunId,
            pair.Item.Candidate.Run.Manifest.RunId,
            Units.Finite(metric.Value(pair.Item.Baseline)), Units.Finite(metric.Value(pair.Item.Candidate)));

    /// <summary>Returns one row per metric and run, in base units. Unusable runs have no values.</summary>
    public static IEnumerable<SweepCsvRow> Rows(ComparisonModel model) =>
        from metric in model.Metrics
        from point in model.Points
        let usable = point.RunsOf(metric.Metric).ToHashSet(ReferenceEqualityComparer.Instance)
        from run in point.Runs
        where usable.Contains(run) || !run.Counts
        let plan = model.Plan
        let manifest = run.Run.Manifest
        let measured = run.Counts ? Units.Finite(metric.Metric.Value(run.Analysis)) : null
        let predicted = metric.Predicted(run.Analysis)
        let outcome = point.Outcome(metric)
        select new SweepCsvRow(
            metric.Key, BytePrediction.ValueBytes(manifest), run.Side == 0 ? "baseline" : "candidate",
            manifest.Strategy, manifest.RunId, measured, predicted?.Min, predicted?.Max,
            measured is null ? null : predicted?.Deviation(measured.Value),
            plan.SideOf(run),
            plan.Axes.ElementAtOrDefault(0)?.Option, plan.ValueOf(run.Cell, 0),
            plan.Axes.ElementAtOrDefault(1)?.Option, plan.ValueOf(run.Cell, 1), run.Round + 1,
            run.Analysis.Status.Word, run.Run.Summary.IsDisturbed, Units.Finite(point.Median(metric)), outcome?.Ratio,
            Units.Finite(outcome?.VerdictInterval?.Low), Units.Finite(outcome?.VerdictInterval?.High),
            outcome is null ? null : ComparisonText.Word(outcome.Verdict), PoolText.IsLimited(run.Run.Summary));
}
