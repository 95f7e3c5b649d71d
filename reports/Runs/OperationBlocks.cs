using Testbed.Reports.Documents;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>The tables of a run's operations: their outcomes and latencies, in all and by phase.</summary>
internal static class OperationBlocks
{
    private static readonly LatencyPoint[] Percentiles =
        [LatencyPoint.P50, LatencyPoint.P90, LatencyPoint.P99, LatencyPoint.P999];

    /// <summary>The percentiles that fit into 80 columns.</summary>
    private static readonly LatencyPoint[] ShortPercentiles = [LatencyPoint.P50, LatencyPoint.P99, LatencyPoint.P999];

    public static Section Of(RunAnalysis analysis)
    {
        OperationSummary[] byPhase = [.. LoadPhaseText.Rows(analysis), .. analysis.Phases.SelectMany(analysis.Ordered)];
        return new Section("Operations",
        [
            .. Tables(analysis, Percentiles, [.. PhasesOf(analysis).Select(phase => new PhaseGroup(phase, [phase]))]),
            new LabelledList(
                new Labelled("network", [.. NetworkText.Lines(analysis), .. PoolText.RoundTrip(analysis.Run.Summary)]),
                new Labelled("pool wait", PoolText.Wait(analysis.Run.Summary)),
                StageBlocks.Retries(analysis),
                new Labelled("requests", RequestText.Lines(analysis.Run.Summary)),
                LoadPhaseText.Line(analysis)),
            Section.Appendix("Details by phase", Outcomes(Table.Of(byPhase).Text("phase", o => o.Phase), Percentiles)),
        ]);
    }

    /// <summary>Shows three periods in place of the five phases. The middle one has the worst figures.</summary>
    public static Block[] ForScreen(RunAnalysis analysis)
    {
        IEnumerable<PhaseGroup> groups = PhasesOf(analysis).GroupBy(phase => phase switch
        {
            PhaseNames.Steady => "before",
            PhaseNames.Recovered => "after",
            _ => "during, at worst",
        }).Select(same => new PhaseGroup(same.Key, [.. same]));
        return Tables(analysis, ShortPercentiles, [.. groups]);
    }

    private static string[] PhasesOf(RunAnalysis analysis) =>
        analysis.Phases.Where(PhaseNames.IsMeasured).ToArray() is { Length: > 1 } phases ? phases : [];

    private static Block[] Tables(RunAnalysis analysis, LatencyPoint[] percentiles, PhaseGroup[] groups) =>
    [
        new Paragraphs(analysis.Total.Count == 0 ? ["No operation was measured."] : []),
        Outcomes(Table.Of(analysis.Total), percentiles),
        ByPhase(analysis, groups),
        new Paragraphs(groups.SelectMany(each => each.Phases).Any(analysis.IsDisturbed)
            ? ["* disturbed: the machine may have caused these figures, not the store or a fault"] : []),
    ];

    private static Table ByPhase(RunAnalysis analysis, PhaseGroup[] groups)
    {
        List<(string Name, Func<string[], string> In)> rows =
            [("goodput", phases => Units.Rate(phases.Min(phase => PhaseValues.Goodput(analysis.Run.Summary, phase).Value ?? 0)))];
        foreach (string operation in analysis.Total.Select(total => total.Operation))
        {
            rows.Add(($"{operation} p99", phases => Units.Micros(
                phases.Max(phase => analysis.Of(phase, operation) is { } o ? LatencyPoint.P99.Of(o) : (double?)null))));
        }

        return Table.Of(groups.Length > 0 ? rows : []).Text("phase", row => row.Name).Each(groups, (table, each) =>
            table.Number(each.Name + (each.Phases.Any(analysis.IsDisturbed) ? "*" : ""), row => row.In(each.Phases)));
    }

    private static Table Outcomes(Table<OperationSummary> rows, LatencyPoint[] percentiles) => rows
        .Text("operation", o => o.Operation)
        .Number("ok", o => Units.Count(o.Ok)).Number("not found", o => Rare(o.NotFound))
        .Number("aborted", o => Rare(o.Aborted))
        .Number("failed", o => Units.Count(o.Failed)).Number("unknown", o => Units.Count(o.Unknown))
        .Number("corrupt", o => Rare(o.Corrupt)).Number("shed", o => Rare(o.Shed))
        .Number("retries", o => Rare(o.Retries), Media.Page)
        .Number("goodput", o => Units.Rate(o.GoodputPerSecond), Media.Page)
        .Number("mean ok", o => o.LatencyMeanUs is null ? "" : Units.Micros(o.LatencyMeanUs))
        .Each(percentiles, (table, point) => table.Number(point.Name, o => Units.Micros(point.Of(o))))
        .Number("max ok", o => Units.Micros(o.LatencyMaxUs))
        .Number("p99 since sending", o => Units.Micros(o.ServiceP99Us), Media.Page)
        .Number("decoded from parity", o => Rare(o.Degraded), Media.Page);

    private static string Rare(long count) => count == 0 ? "" : Units.Count(count);

    /// <summary>A column of the table by phase.</summary>
    private sealed record PhaseGroup(string Name, string[] Phases);
}
