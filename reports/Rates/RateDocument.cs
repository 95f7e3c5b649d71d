using Testbed.Reports.Charts;
using Testbed.Reports.Documents;
using Testbed.Reports.Runs;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Rates;

internal static class RateDocument
{
    public static string Headline(RateSearchResult search)
    {
        string thresholds = string.Join(" and ", search.Asked)
            + (search.Phases.Contains(PhaseNames.Degraded) ? ", healthy and with nodes down" : "");
        string answer = (search.Met, search.Missed) switch
        {
            (double met, double missed) =>
                $"{Units.Rate(met)} is the highest rate that meets {thresholds}; {TooHigh(search, missed)}",
            (double met, null) => $"{Units.Rate(met)} meets {thresholds}, and no upper limit was found",
            (null, double missed) => $"no rate was found that meets {thresholds}; {TooHigh(search, missed)}",
            _ => $"no result for {thresholds}",
        };
        return search.Ended is string why ? $"stopped early because {why}; so far: {answer}" : answer;
    }

    public static Document Of(RateSearchResult search)
    {
        Manifest m = search.Manifest;
        return new Document(
            $"{RunWords.Store(m)}, {RunWords.Workload(m)}, the highest rate", Headline(search))
        {
            Subtitle = RunWords.Setting(m), Word = search.Met is double met ? Units.Rate(met) : "NOT FOUND",
            Look = search.Ended is not null ? Look.Open : search.Met is null ? Look.Bad : Look.Good,
            Remarks = [.. NoiseText.Cautions(search.Runs.Select(run => run.Summary))],
            Blocks =
            [
                new Paragraphs([RunWords.Setting(m)]) { In = Media.Brief },
                new Paragraphs(Costs(search)),
                new ChartBlock(RateChart.Build(search)) { HasTitle = false },
                new Section("Runs", Runs(search), new LabelledList(Provenance.Again(search.Again))),
                Provenance.HowToRead(
                [
                    $"Each dot is a run on {RunWords.ClusterOf([m])}, with its whole history checked. Runs whose load could "
                    + "not be offered in full are omitted. If a rate was tried more than once, the line goes "
                    + "through the median.",
                    "Latency is measured from the intended start and covers all offered operations. An unanswered "
                    + "operation counts as infinitely slow.",
                    "Two runs met the thresholds at or above the reported rate. Other load on the machine "
                    + "only makes runs worse, so the search ends when a 9 % higher rate is unlikely to pass. "
                    + "Failed runs below the reported rate show how often such interference occurred; leave headroom accordingly.",
                ]),
                Provenance.Of(m, "Provenance of the first run"),
            ],
        };
    }

    /// <summary>Returns the CSV rows of latency by offered rate.</summary>
    public static IEnumerable<RateRow> Rows(RateSearchResult search) =>
        from run in search.Runs.OrderBy(run => run.Rate)
        from operation in run.Summary.Operations
        where search.Phases.Contains(operation.Phase) && operation.Offered > 0
        select new RateRow(
            run.Rate, Word(run.Result), operation.Phase, operation.Operation, operation.GoodputPerSecond,
            Units.Finite(LatencyPoint.P50.Of(operation)), Units.Finite(LatencyPoint.P99.Of(operation)),
            run.Summary.RunId);

    /// <summary>
    /// Returns a phase's read or write latency in microseconds, or null if it had no such operations.
    /// </summary>
    public static double? LatencyOf(Summary run, string phase, string metric) =>
        ThresholdMetrics.Find(metric)?.Of(run, phase).Value;

    private static Table Runs(RateSearchResult search) => Table.Of(search.Runs.OrderBy(run => run.Rate))
        .Number("rate", run => Units.Rate(run.Rate))
        .Verdict("result", run => Word(run.Result) + NoiseText.Doubt(run.Summary.IsDisturbed),
            run => run.Result == RateResult.Met ? Tone.Green : Tone.Vermilion)
        .Each(search.Phases, (table, phase) => table.Each(["reads", "writes"], (_, kind) => table.Number(
            $"{kind} p99" + (phase == PhaseNames.Measured ? "" : " in " + phase),
            run => Units.Micros(LatencyOf(run.Summary, phase, kind + ".p99")))))
        .Text("why", Why);

    /// <summary>
    /// Describes the CPU cost at the highest passing rate, or at the lowest rate tried if none passed.
    /// </summary>
    private static IReadOnlyList<string> Costs(RateSearchResult search)
    {
        double? rate = search.Met ?? search.Missed;
        Summary[] runs = [.. search.Runs.Where(run => run.Rate == rate).Select(run => run.Summary)];
        return runs.Any(run => run.Instrument is not null)
            ? [$"per operation at {Units.Rate(rate)}: {string.Join(", ", NoiseText.Costs(runs))}"] : [];
    }

    private static string TooHigh(RateSearchResult search, double rate) => Units.Rate(rate)
        + (search.Runs.Where(run => run.Rate == rate).All(run => run.Result == RateResult.Overloaded)
            ? " could not be offered in full" : " does not");

    private static string Word(RateResult result) => result.ToString().ToLowerInvariant();

    private static string Why(RateRun run) => run.Result switch
    {
        RateResult.Met => "",
        RateResult.Missed => string.Join("; ", run.Summary.Limits.Where(threshold => threshold.IsMet == false)
            .Select(threshold => $"{threshold.Limit}: {threshold.Found}")),
        _ => run.Summary.VerdictReason,
    };
}
