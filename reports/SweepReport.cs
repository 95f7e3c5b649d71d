using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Reports a parameter sweep: an overview, plus a subdirectory for each pairwise comparison.</summary>
public static class SweepReport
{
    /// <summary>
    /// Writes the report for a plan's runs. Two sides without axes get a plain comparison. Returns null if there are no
    /// runs to compare.
    /// </summary>
    /// <param name="painter">Renders the PNG files, or null to skip them.</param>
    public static ComparisonResult? Write(
        SweepPlan plan, IReadOnlyList<SweepRun> runs, string outDirectory, ComparisonRules rules,
        ChartPainter? painter = null)
    {
        SweepModel model = new(plan, runs, rules);
        return !runs.Any(run => run.IsMain) || (plan.Axes.Count == 0 && model.Pairs.Count == 0) ? null
            : ResultsException.Guard(outDirectory, () => plan is { Axes: [], Sides.Count: 2 }
                ? ComparisonReport.Write(model.Pairs[0], outDirectory, painter) : Write(model, outDirectory, painter));
    }

    /// <summary>Writes the report of a finished sweep again. Returns null if the directory holds no sweep.</summary>
    public static ComparisonResult? Rewrite(string directory, ChartPainter? painter) =>
        SavedSweep.Read(directory) is { } saved
            ? Write(saved.Plan, saved.Runs, directory, new ComparisonRules(), painter) : null;

    /// <summary>
    /// Returns the runs' value sizes in ascending order. The list is empty unless both sides cover the same two or more
    /// sizes.
    /// </summary>
    internal static IReadOnlyList<int> Sizes(IReadOnlyList<RunData> baseline, IReadOnlyList<RunData> candidate)
    {
        int?[] left = Of(baseline);
        int?[] right = Of(candidate);
        return left.Length > 1 && left.All(s => s is not null) && left.SequenceEqual(right)
            ? [.. left.OfType<int>()] : [];

        static int?[] Of(IReadOnlyList<RunData> runs) =>
            [.. runs.Select(r => BytePrediction.ValueBytes(r.Manifest)).Distinct().Order()];
    }

    /// <summary>
    /// Writes a sweep over the value sizes of finished runs. Incomparable runs are refused unless forced.
    /// </summary>
    internal static ComparisonResult OfSizes(
        IReadOnlyList<RunData> baseline, IReadOnlyList<RunData> candidate, string outDirectory, bool force,
        ChartPainter? painter = null) =>
        Comparability.Of(baseline, candidate) is { Refusals.Count: > 0 } together && !force
            ? ComparisonReport.RefuseFor(together) : Write(ModelOf(baseline, candidate), outDirectory, painter);

    internal static SweepModel ModelOf(IReadOnlyList<RunData> baseline, IReadOnlyList<RunData> candidate)
    {
        long[] sizes = [.. Sizes(baseline, candidate).Select(size => (long)size)];
        (string left, string right) = ComparisonModel.Labels(baseline, candidate);
        SweepAxis axis = new("value-size", [.. sizes.Select(Units.Size)]) { Sizes = sizes };
        IEnumerable<SweepRun> runs =
            from side in new[] { baseline, candidate }.Index()
            from size in sizes.Index()
            from run in side.Item.Where(run => BytePrediction.ValueBytes(run.Manifest) == size.Item).Index()
            select new SweepRun(size.Index, side.Index, run.Index, run.Item, Counts: true);
        return new SweepModel(new SweepPlan([left, right], [axis]), [.. runs], new ComparisonRules(), areChosen: false);
    }

    private static ComparisonResult Write(SweepModel model, string outDirectory, ChartPainter? painter)
    {
        bool isVaried = model.Plan.Axes.Count > 0;
        bool isOverview = model.Plan.IsOverview && model.Pairs.Count > 0;
        Document document = isOverview ? OverviewDocument.Of(model) : SweepDocument.Of(model);
        ComparisonResult result = new(document, outDirectory, isVaried ? "sweep" : "compare", painter);
        if (isOverview)
        {
            string markdown = Document.WriteFile(outDirectory, "sweep.md", MarkdownWriter.Write(document));
            string[] notes = SavedSweep.WriteRules(model.Plan, outDirectory);
            result = result with { Files = [.. result.Files, markdown, .. notes] };
        }

        string csv = Path.Combine(outDirectory, "sweep.csv");
        CsvRows.Write(csv, SweepDocument.Rows(model));
        if (NodesDownFigure.Of(model) is { } figure)
        {
            string data = Path.Combine(outDirectory, NodesDownFigure.Name + ".csv");
            CsvRows.Write(data, figure.Rows);
            result = result with { Files = [.. result.Files, data] };
        }

        if (LoadFigure.Of(model) is { } curves)
        {
            result = result with { Files = [.. result.Files, curves.WriteCsv(outDirectory)] };
        }

        // Rendering PNGs takes about a second per pair, and the HTML pages contain the charts anyway.
        ChartPainter? ofPairs =
            model.Plan is { Axes: [] } or { Sides.Count: 2, Axes: [{ Sizes.Count: > 0 }] } ? painter : null;
        return result with
        {
            Files = [.. result.Files, csv, .. model.Links.SelectMany(link =>
                ComparisonReport.Write(link.Pair, Path.Combine(outDirectory, link.DirectoryPath), ofPairs).Files)],
        };
    }
}
