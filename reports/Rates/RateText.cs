using Testbed.Results;

namespace Testbed.Reports;

/// <summary>What a search for a rate found, as text and as rows.</summary>
internal static class RateText
{
    /// <summary>The answer.</summary>
    public static string Headline(RateFindings search)
    {
        string limits = string.Join(" and ", search.Asked)
            + (search.Phases.Contains(PhaseNames.Degraded) ? ", healthy and with nodes down" : "");
        string answer = (search.Met, search.Missed) switch
        {
            (double met, double missed) =>
                $"{Units.Rate(met)} is the highest rate that keeps {limits}; {TooHigh(search, missed)}",
            (double met, null) => $"{Units.Rate(met)} keeps {limits}, and none was too high",
            (null, double missed) => $"no rate was found that keeps {limits}; {TooHigh(search, missed)}",
            _ => $"nothing is known of {limits}",
        };
        return search.Ended is string why ? $"not done, for {why}; so far: {answer}" : answer;
    }

    /// <summary>Plain text, at most <paramref name="width"/> columns where tables allow.</summary>
    public static string Render(RateFindings search, int width)
    {
        TextLines lines = new(width);
        lines.Wrap(Headline(search), 2);
        lines.Blank();
        lines.Wrap(SummaryText.Setting(search.Manifest), 2);
        lines.Blank();
        lines.Add(Table(search));
        lines.Blank();
        lines.Add(["again     " + search.Again]);
        return lines.ToString();
    }

    /// <summary>A row for each run, by rate.</summary>
    public static TextTable Table(RateFindings search)
    {
        string[] figures = ["reads.p99", "writes.p99"];
        var columns = search.Phases.SelectMany(phase => figures.Select(figure => (
            Name: figure.Replace('.', ' ') + (phase == PhaseNames.Measured ? "" : " in " + phase),
            Of: (Func<Summary, string>)(run => Units.Micros(LatencyOf(run, phase, figure)))))).ToList();
        TextTable table = new TextTable(["rate", "result", .. columns.Select(c => c.Name), "why"])
            .Left(1).Left(columns.Count + 2);
        foreach (RateRun run in search.Runs.OrderBy(run => run.Rate))
        {
            table.Add([
                Units.Rate(run.Rate), Word(run.Result), .. columns.Select(c => c.Of(run.Summary)), Why(run),
            ]);
        }

        return table;
    }

    /// <summary>Latency over rate, for a file.</summary>
    public static IEnumerable<RateRow> Rows(RateFindings search) =>
        from run in search.Runs.OrderBy(run => run.Rate)
        from operation in run.Summary.Operations
        where search.Phases.Contains(operation.Phase) && operation.Offered > 0
        select new RateRow(
            run.Rate, Word(run.Result), operation.Phase, operation.Operation, operation.GoodputPerSecond,
            Units.Finite(LatencyPoint.P50.Of(operation)), Units.Finite(LatencyPoint.P99.Of(operation)),
            run.Summary.RunId);

    /// <summary>Latency of all reads or writes of a phase in us; null: there were none.</summary>
    public static double? LatencyOf(Summary run, string phase, string figure) =>
        LimitFigures.Find(figure)?.Of(run, phase).Value;

    private static string TooHigh(RateFindings search, double rate) => Units.Rate(rate)
        + (search.Runs.Where(run => run.Rate == rate).All(run => run.Result == RateResult.Overloaded)
            ? " could not be offered in full" : " does not");

    private static string Word(RateResult result) => result.ToString().ToLowerInvariant();

    private static string Why(RateRun run) => run.Result switch
    {
        RateResult.Met => "",
        RateResult.Missed => string.Join("; ", run.Summary.Limits.Where(limit => limit.IsMet == false)
            .Select(limit => $"{limit.Limit}: {limit.Found}")),
        _ => run.Summary.VerdictReason,
    };
}
