using Testbed.Results;

namespace Testbed.Reports;

/// <summary>The tables of a run's operations: their outcomes and latencies, in all and by phase.</summary>
internal static class OperationBlocks
{
    private static readonly LatencyPoint[] Percentiles =
        [LatencyPoint.P50, LatencyPoint.P90, LatencyPoint.P99, LatencyPoint.P999];

    /// <summary>The percentiles that fit into 80 columns.</summary>
    private static readonly LatencyPoint[] ShortPercentiles = [LatencyPoint.P50, LatencyPoint.P99, LatencyPoint.P999];

    public static Section Of(Findings findings)
    {
        OperationSummary[] byPhase = [.. LoadPhaseText.Rows(findings), .. findings.Phases.SelectMany(findings.Ordered)];
        return new Section("Operations",
        [
            .. Tables(findings, Percentiles),
            new LabelledList(
                new Labelled("network", [.. NetworkText.Lines(findings), .. PoolText.RoundTrip(findings.Run.Summary)]),
                new Labelled("pool wait", PoolText.Wait(findings.Run.Summary)),
                StageBlocks.Retries(findings),
                new Labelled("requests", RequestText.Lines(findings.Run.Summary)),
                LoadPhaseText.Line(findings)),
            Section.Appendix("Details by phase", Outcomes(Table.Of(byPhase).Text("phase", o => o.Phase), Percentiles)),
        ]);
    }

    public static Block[] ForScreen(Findings findings) => Tables(findings, ShortPercentiles);

    private static Block[] Tables(Findings findings, LatencyPoint[] percentiles)
    {
        string[] phases = [.. findings.Phases.Where(PhaseNames.IsMeasured)];
        phases = phases.Length > 1 ? phases : [];
        return
        [
            new Paragraphs(findings.Total.Count == 0 ? ["No operation was measured."] : []),
            Outcomes(Table.Of(findings.Total), percentiles),
            ByPhase(findings, phases),
            new Paragraphs(phases.Any(findings.IsDisturbed)
                ? ["* disturbed: the machine may have caused these figures, not the store or a fault"] : []),
        ];
    }

    /// <summary>The columns have the names that thresholds use for the phases.</summary>
    private static Table ByPhase(Findings findings, string[] phases)
    {
        List<(string Name, Func<string, string> In)> rows =
            [("goodput", phase => Units.Rate(PhaseValues.Goodput(findings.Run.Summary, phase).Value ?? 0))];
        foreach (string operation in findings.Total.Select(total => total.Operation))
        {
            rows.Add(($"{operation} p99",
                phase => Units.Micros(findings.Of(phase, operation) is { } o ? LatencyPoint.P99.Of(o) : null)));
        }

        return Table.Of(phases.Length > 0 ? rows : []).Text("phase", row => row.Name).Each(phases,
            (table, phase) => table.Number(phase + (findings.IsDisturbed(phase) ? "*" : ""), row => row.In(phase)));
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
}
