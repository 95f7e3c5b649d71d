using Testbed.Reports.Charts;
using Testbed.Reports.Comparisons;
using Testbed.Reports.Documents;
using Testbed.Reports.Runs;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Reports finished runs of any number of stores as curves of latency over goodput.</summary>
public static class CurveReport
{
    /// <summary>Writes the page, the chart and its points. A run that is named twice counts once.</summary>
    /// <param name="judge">Applies the current thresholds to a finished run.</param>
    /// <param name="painter">Renders the PNG and SVG files, or null to skip them.</param>
    public static ComparisonResult Write(
        IReadOnlyList<RunGroup> groups, string outDirectory, Func<Summary, Summary> judge, ChartPainter? painter)
    {
        IEnumerable<(string Source, RunAnalysis Run)> named =
            from source in groups
            from run in source.Directories.Select(RunData.Load)
            select (source.Name, new RunAnalysis(run with { Summary = judge(run.Summary) }));
        (string Source, RunAnalysis Run)[] given = [.. named.DistinctBy(r => r.Run.Run.Manifest.RunId)];
        (string Label, RunAnalysis Run)[] runs = [.. CurveLabels.Of(given)];
        if (LoadFigure.Of(runs) is not { } figure)
        {
            return new ComparisonResult("nothing to chart: none of these runs has usable measurements; see: harness list");
        }

        return ResultsException.Guard(outDirectory, () =>
        {
            Document document = DocumentOf(figure, runs);
            if (given.Length > runs.Length)
            {
                string unused = Units.Count(given.Length - runs.Length, "run");
                string caution = $"caution: not charted: {unused} of special rounds, such as kills or soaks";
                document = document with { Remarks = [.. document.Remarks, caution] };
            }

            ComparisonResult result = new(document, outDirectory, LoadFigure.Name, painter);
            return result with
            {
                Files = [.. result.Files, figure.WriteCsv(outDirectory)],
                Runs = [.. runs.Select(each => each.Run.Run.Summary)],
            };
        });
    }

    private static Document DocumentOf(LoadFigure figure, (string Label, RunAnalysis Run)[] labelled)
    {
        RunAnalysis[] runs = [.. labelled.Select(each => each.Run)];
        (string Word, Look? Look)? spoiled = ComparisonText.Spoiled([], runs);
        string conditions = Conditions.Of(runs);
        return new Document(figure.Title, $"{figure.Title}, {Units.Count(runs.Length, "run")}: {ComparisonText.Verdicts(runs)}")
        {
            Subtitle = conditions, Word = spoiled?.Word ?? "MEASURED", Look = spoiled?.Look,
            NeedsWord = spoiled is not null,
            Remarks = [.. NoiseText.Cautions(runs.Select(run => run.Run.Summary))],
            Blocks =
            [
                new Paragraphs([conditions]) { In = Media.Brief },
                new ChartBlock(figure.Draw()) { HasTitle = false },
                new Section("Points", figure.PointTable(),
                    new Paragraphs([.. Cautions(figure, runs).Distinct().Select(why => $"caution: {why}")], ParagraphStyle.Notes)),
                Provenance.Runs(labelled),
                Provenance.NotTested(runs),
                Provenance.Of(runs[0].Run.Manifest, "Provenance of the first run"),
            ],
        };
    }

    /// <summary>Names the differences between curves that share a panel, and the runs that did not pass.</summary>
    private static IEnumerable<string> Cautions(LoadFigure figure, RunAnalysis[] runs)
    {
        List<string> cautions = [];
        foreach (IGrouping<string, LoadCurve> curves in figure.Curves.GroupBy(curve => curve.Workload))
        {
            RunData[] firsts = [.. curves.Select(curve => curve.Points[0].Runs[0].Run)];
            Comparability found = Comparability.Of(firsts, firsts);
            cautions.AddRange([.. found.Refusals, .. found.Cautions]);
        }

        return [.. cautions, .. Comparability.NotGood(runs.Select(run => run.Run))];
    }
}
