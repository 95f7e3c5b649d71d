using Testbed.Reports.Documents;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>The tables of a load's stages, and the line about its retries.</summary>
internal static class StageBlocks
{
    public static Section Of(RunAnalysis analysis)
    {
        IReadOnlyList<StageRow> rows = analysis.Run.Summary.Stages ?? [];
        return new Section("Stages", Rows(analysis, rows), new Paragraphs(rows.Count == 0 ? [] :
        [
            "Goodput counts the responses that arrived in a stage. The other figures cover the operations that were due in it. "
                + "Failed includes unknown and shed ones.",
        ], ParagraphStyle.Notes));
    }

    /// <summary>Returns the first stages, without the steps of ramps.</summary>
    public static Block[] ForScreen(RunAnalysis analysis, int max)
    {
        List<StageRow> stages = [.. (analysis.Run.Summary.Stages ?? []).Where(row => row.Step == 0)];
        return
        [
            Rows(analysis, stages.Take(max)),
            new Paragraphs(stages.Count > max ? [$"and {Units.Count(stages.Count - max, "more stage")} in summary.txt"] : []),
        ];
    }

    public static Labelled Retries(RunAnalysis analysis)
    {
        long retries = analysis.Total.Sum(each => each.Retries);
        long begun = analysis.Total.Sum(each => each.Offered - each.Shed);
        long attempts = analysis.Total.Sum(each => each.Attempts);
        return new Labelled("retries", retries == 0 ? [] :
        [
            $"{Units.Count(begun, "operation")} took {Units.Count(attempts, "attempt")}; "
                + $"a retry got the answer for {Units.Count(analysis.Total.Sum(each => each.AnsweredAfterRetry))}",
        ]);
    }

    private static Table Rows(RunAnalysis analysis, IEnumerable<StageRow> rows)
    {
        bool showsAttempts = analysis.Total.Any(each => each.Retries + each.Unsent > 0);
        return Table.Of(rows)
            .Text("stage", row => Units.Count(row.Stage) + (row.Step == 0 ? "" : "." + Units.Count(row.Step)))
            .Number("until", row => Units.Seconds(analysis.Clock.Seconds(row.EndNs)))
            .Number("offered", row => Units.Rate(row.OfferedPerSecond))
            .Number("attempts", row => showsAttempts ? Units.Rate(row.AttemptsPerSecond) : "")
            .Number("goodput", row => Units.Rate(row.GoodputPerSecond))
            .Number("failed", row => Units.Count(row.Failed + row.Unknown + row.Shed))
            .Number("p50", row => Latency(row, row.OfferedP50Us))
            .Number("p99", row => Latency(row, row.OfferedP99Us))
            .Text("limit", row => row.KeptUp ? "" : Limit(row));
    }

    private static string Limit(StageRow row) =>
        row.Behind.Length == 0 ? row.LimitedBy : $"{row.LimitedBy} ({row.Behind})";

    private static string Latency(StageRow row, double? micros) =>
        row.Offered == 0 ? Units.None : Units.Micros(micros ?? double.PositiveInfinity);
}
