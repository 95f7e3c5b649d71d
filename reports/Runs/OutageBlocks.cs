using Testbed.Reports.Documents;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>Lists a run's outages, and its latency outside them.</summary>
internal static class OutageBlocks
{
    private const int MaxRows = 100;

    public static Section Of(RunAnalysis analysis, int maxSentences)
    {
        ILookup<Outage, FaultRow> causes = Causes(analysis, isBrief: true);
        Table rows = Table.Of(Longest(analysis, MaxRows)).Text("start (UTC)", OutageText.TimeOfDay)
            .Number("at", o => Units.Seconds(analysis.Clock.Seconds(o.StartNs)))
            .Number("length", o => OutageText.Qualified(o.LengthNs, o))
            .Number("possible", OutageText.Range)
            .Text("affected", o => $"{OutageText.Affected(o)} {OutageText.State(o)}{OutageText.Shorter(o)}{OutageText.Ends(o)}")
            .Text("not answering", o => string.Join(", ", o.Nodes.Select(node => NodeNames.Short(analysis.Run, node))))
            .Text("after", o => OutageText.Causes([.. causes[o]]))
            .Number("failed or unknown", o => Units.Count(o.Failed))
            .Number("lost writes seen", OutageText.Losses)
            .Number("stale reads after", o => o.StaleReads == 0 ? "" : Units.Count(o.StaleReads));
        Labelled sentences = new(Label(analysis), [.. Sentences(analysis, maxSentences), .. Remarks(analysis)]);
        string[] notes = [.. Omitted(analysis, MaxRows), .. Legend(analysis), .. Remarks(analysis)];
        return new Section(analysis.Stalls.Count == 0 ? "Downtime" : "Downtime and waits",
            new LabelledList(sentences) { In = Media.Brief },
            rows with { In = Media.Page },
            new Paragraphs(notes) { In = Media.Page },
            Latencies(analysis.Run.Summary.OutsideOutages ?? []));
    }

    public static IEnumerable<string> Sentences(RunAnalysis analysis, int max, bool isBrief = false)
    {
        ILookup<Outage, FaultRow> causes = Causes(analysis, isBrief);
        return Longest(analysis, max)
            .Select(outage => OutageText.Sentence(outage, analysis.Clock.Nanos(0), [.. causes[outage]], isBrief))
            .Concat(Omitted(analysis, max));
    }

    private static ILookup<Outage, FaultRow> Causes(RunAnalysis analysis, bool isBrief) =>
        NodeNames.Faults(analysis.Run, isBrief)
            .SelectMany(fault => analysis.OutagesOf(fault.Id), (fault, outage) => (Fault: fault, Outage: outage))
            .ToLookup(pair => pair.Outage, pair => pair.Fault);

    /// <summary>Returns the longest outages in order. Stalls fill the remaining places.</summary>
    private static IEnumerable<Outage> Longest(RunAnalysis analysis, int max) => analysis.Outages
        .OrderBy(outage => outage.IsStall).ThenByDescending(outage => outage.LengthNs).Take(max)
        .OrderBy(outage => outage.StartNs);

    private static string[] Omitted(RunAnalysis analysis, int max) =>
        analysis.Outages.Count > max ? [$"and {Units.Count(analysis.Outages.Count - max)} more in summary.json"] : [];

    private static IEnumerable<string> Legend(RunAnalysis analysis)
    {
        if (analysis.Outages.Any(outage => outage.HiddenNs > 0))
        {
            yield return "\"at least\" means that the harness did not see the start or the end";
        }

        if (analysis.Series is not null && analysis.Outages.Any(outage => outage.WriteNs < outage.LengthNs))
        {
            yield return "these lengths count reads and writes together, but a failover's downtime counts only writes";
        }
    }

    public static IEnumerable<string> Remarks(RunAnalysis analysis)
    {
        if (analysis.Stalls.Count > 0 && analysis.Run.Summary.Limits.Count > 0)
        {
            yield return "a limit on downtime counts waits too";
        }

        // An overload has no sharp start or end, whatever the rate and the timeout.
        bool isOverloaded = analysis.Run.Summary.Stages?.Any(stage => !stage.KeptUp) == true;
        if (!isOverloaded && analysis.Outages.Any(OutageText.IsUncertain))
        {
            // More requests would only lengthen the queue of a client that lacks connections.
            string remedy = PoolText.IsLimited(analysis.Run.Summary) ? "more connections" : "a higher --rate";
            yield return "\"about\" means that the requests were too few or too slow to time the start and the end; "
                + $"{remedy} or a shorter --timeout would time them better";
        }

        if (analysis.Outages.Any(outage => outage.IsPartial))
        {
            string example = isOverloaded ? "as in an overload" : "as when one shard is down";
            yield return $"\"some\" means that other requests succeeded, {example}; the metric downtime "
                + "counts only the time in which none did";
        }

        if (analysis.Outages.Any(o => analysis.IsDisturbed(
            analysis.Clock.Seconds(o.StartNs), analysis.Clock.Seconds(o.EndNs))))
        {
            yield return "the machine was disturbed meanwhile, which can delay a store that runs on it";
        }
    }

    public static string Label(RunAnalysis analysis) => analysis.Downs.Count == 0 ? "waits" : "downtime";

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
