using Testbed.Results;

namespace Testbed.Reports;

/// <summary>The report of a comparison of more than two systems.</summary>
internal static class SeveralDocument
{
    public static Document Of(SeveralModel model)
    {
        ComparisonModel[] pairs = [.. model.Others.Select(other => other.Comparison)];
        string title = $"{string.Join(", ", model.Others.SkipLast(1).Select(o => o.Label))} and "
            + $"{model.Others[^1].Label} against {model.First}";
        (string Word, Look? Look)? spoiled = ComparisonModel.Spoiled(pairs);
        string?[] notes =
        [
            $"ratio = a system / {model.First}; * is more than noise; intervals stand in the comparisons of two.",
            pairs[0].IntervalNote,
            pairs.Max(pair => pair.PairsNeeded) is int needed
                ? "some ratios without * look like changes, too; "
                + $"{needed} pairs would decide (compare --repeat {needed})." : null,
            .. CompareText.Cautions(pairs),
        ];
        return new Document(title, $"{title}, {Units.Count(pairs[0].Pairs, "run")} of each")
        {
            Remarks = [ComparisonDocument.Setting(pairs[0])],
            Word = spoiled?.Word ?? "COMPARED", Look = spoiled?.Look, NeedsWord = spoiled is not null,
            Blocks =
            [
                Table.Of(model.Metrics).Text("metric", metric => metric.Label)
                    .Number(model.First, metric => metric.Format(
                        model.Others.Select(o => o.Of(metric.Key)).OfType<MetricOutcome>().First()
                            .BaselineMedian))
                    .Each(model.Others, (table, other) => table
                        .Number(other.Label, m => other.Of(m.Key) is { } o ? m.Format(o.CandidateMedian) : "")
                        .Number("ratio",
                            m => other.Of(m.Key) is { } o ? Units.Times(o.Ratio) + Mark(o) : "")),
                new Paragraphs([.. notes.OfType<string>()], ParagraphStyle.Notes),
                new Section("Two by two, with charts", new LinkList(
                    [.. model.Others.Select(
                        o => ($"{o.Label} against {model.First}", o.DirectoryPath + "/index.html"))])),
                Provenance.Runs(model.Runs.Select(run => (run.Run.Manifest.SystemFacts.Title, run))),
            ],
        };
    }

    /// <summary>Space for those without, so that the numbers stand below each other.</summary>
    private static string Mark(MetricOutcome outcome) =>
        outcome.Verdict is MetricVerdict.Better or MetricVerdict.Worse ? "*" : " ";
}
