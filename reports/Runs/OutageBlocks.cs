using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Lists a run's outages, and its latency outside them.</summary>
internal static class OutageBlocks
{
    private const int MaxRows = 100;

    public static Section Of(Findings findings, int maxSentences)
    {
        ILookup<Outage, FaultRow> causes = Causes(findings, isBrief: true);
        Table rows = Table.Of(Longest(findings, MaxRows)).Text("start (UTC)", OutageText.TimeOfDay)
            .Number("at", o => Units.Seconds(findings.Clock.Seconds(o.StartNs)))
            .Number("length", o => OutageText.Qualified(o.LengthNs, o))
            .Number("possible", OutageText.Range)
            .Text("affected", o => $"{OutageText.Affected(o)} {OutageText.State(o)}{OutageText.Shorter(o)}{OutageText.Ends(o)}")
            .Text("not answering", o => string.Join(", ", o.Nodes.Select(node => NodeNames.Short(findings.Run, node))))
            .Text("after", o => OutageText.Causes([.. causes[o]]))
            .Number("failed or unknown", o => Units.Count(o.Failed))
            .Number("lost writes seen", OutageText.Losses)
            .Number("stale reads after", o => o.StaleReads == 0 ? "" : Units.Count(o.StaleReads));
        Labelled sentences = new(Label(findings), [.. Sentences(findings, maxSentences), .. Remarks(findings)]);
        string[] notes = [.. Omitted(findings, MaxRows), .. Legend(findings), .. Remarks(findings)];
        return new Section(findings.Stalls.Count == 0 ? "Downtime" : "Downtime and waits",
            new LabelledList(sentences) { In = Media.Brief },
            rows with { In = Media.Page },
            new Paragraphs(notes) { In = Media.Page },
            Latencies(findings.Run.Summary.OutsideOutages ?? []));
    }

    public static IEnumerable<string> Sentences(Findings findings, int max, bool isBrief = false)
    {
        ILookup<Outage, FaultRow> causes = Causes(findings, isBrief);
        return Longest(findings, max)
            .Select(outage => OutageText.Sentence(outage, findings.Clock.Nanos(0), [.. causes[outage]], isBrief))
            .Concat(Omitted(findings, max));
    }

    private static ILookup<Outage, FaultRow> Causes(Findings findings, bool isBrief) =>
        NodeNames.Faults(findings.Run, isBrief)
            .SelectMany(fault => findings.OutagesOf(fault.Id), (fault, outage) => (Fault: fault, Outage: outage))
            .ToLookup(pair => pair.Outage, pair => pair.Fault);

    /// <summary>Returns the longest outages in order. Stalls fill the remaining places.</summary>
    private static IEnumerable<Outage> Longest(Findings findings, int max) => findings.Outages
        .OrderBy(outage => outage.IsStall).ThenByDescending(outage => outage.LengthNs).Take(max)
        .OrderBy(outage => outage.StartNs);

    private static string[] Omitted(Findings findings, int max) =>
        findings.Outages.Count > max ? [$"and {Units.Count(findings.Outages.Count - max)} more in summary.json"] : [];

    private static IEnumerable<string> Legend(Findings findings)
    {
        if (findings.Outages.Any(outage => outage.HiddenNs > 0))
        {
            yield return "\"at least\" means that the harness did not see the start or the end";
        }

        if (findings.Series is not null && findings.Outages.Any(outage => outage.WriteNs < outage.LengthNs))
        {
            yield return "these lengths count reads and writes together, but a failover's downtime counts only writes";
        }
    }

    public static IEnumerable<string> Remarks(Findings findings)
    {
        if (findings.Stalls.Count > 0 && findings.Run.Summary.Limits.Count > 0)
        {
            yield return "a limit on downtime counts waits too";
        }

        // An overload has no sharp start or end, whatever the rate and the timeout.
        bool isOverloaded = findings.Run.Summary.Stages?.Any(stage => !stage.KeptUp) == true;
        if (!isOverloaded && findings.Outages.Any(OutageText.IsUncertain))
        {
            // More requests would only lengthen the queue of a client that lacks connections.
            string remedy = PoolText.IsLimited(findings.Run.Summary) ? "more connections" : "a higher --rate";
            yield return "\"about\" means that the requests were too few or too slow to time the start and the end; "
                + $"{remedy} or a shorter --timeout would time them better";
        }

        if (findings.Outages.Any(outage => outage.IsPartial))
        {
            string example = isOverloaded ? "as in an overload" : "as when one shard is down";
            yield return $"\"some\" means that other requests succeeded, {example}; the metric downtime "
                + "counts only the time in which none did";
        }

        if (findings.Outages.Any(o => findings.IsDisturbed(
            findings.Clock.Seconds(o.StartNs), findings.Clock.Seconds(o.EndNs))))
        {
            yield return "the machine was disturbed meanwhile, which can delay a store that runs on it";
        }
    }

    public static string Label(Findings findings) => findings.Downs.Count == 0 ? "waits" : "downtime";

    public static Table Latencies(IReadOnlyList<CalmLatency> all)
    {
        return Table.Of(all.GroupBy(row => row.Operation)).Text("latency around downtime", rows => rows.Key)
            .Each(all.Select(row => row.When).Distinct(), (table, when) => table
                .Number("p50 " + when, rows => Cell(rows, when, row => row.P50Us))
                .Number("p99 " + when, rows => Cell(rows, when, row => row.P99Us)));

        static string Cell(IEnumerable<CalmLatency> rows, string when, Func<CalmLatency, double?> micros) =>
            rows.FirstOrDefault(row => row.When == when) is { } found
                ? Units.Micros(micros(found) ?? double.PositiveInfinity) : Units.None;
    }
}
