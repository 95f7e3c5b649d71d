using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Lists a run's outages, and its latency outside them.</summary>
internal static class OutageBlocks
{
    private const int MaxRows = 100;

    public static Section Of(Findings findings, int maxSentences)
    {
        IReadOnlyList<FaultRow> faults = findings.Run.Faults;
        IEnumerable<string> sentences = Longest(findings, maxSentences)
            .Select(outage => OutageText.Sentence(outage, findings.Clock.Nanos(0), faults));
        Table rows = Table.Of(Longest(findings, MaxRows)).Text("start (UTC)", OutageText.TimeOfDay)
            .Number("at", o => Units.Seconds(findings.Clock.Seconds(o.StartNs)))
            .Number("length", OutageText.Length)
            .Text("unavailable", o => OutageText.Affected(o) + OutageText.Shorter(o))
            .Text("not answering", o => string.Join(", ", o.Nodes))
            .Text("after", o => OutageText.Causes(o, faults))
            .Number("failed or unknown", o => Units.Count(o.Failed))
            .Number("lost writes seen", OutageText.Losses)
            .Number("stale reads after", o => o.StaleReads == 0 ? "" : Units.Count(o.StaleReads));
        return new Section("Outages",
            new LabelledList(new Labelled("outages", [.. sentences, .. Remarks(findings, maxSentences)]))
            {
                In = Media.Brief,
            },
            rows with { In = Media.Page },
            new Paragraphs([.. Remarks(findings, MaxRows)]) { In = Media.Page },
            Latencies(findings.Run.Summary.OutsideOutages ?? []));
    }

    private static IEnumerable<Outage> Longest(Findings findings, int max) =>
        findings.Outages.OrderByDescending(outage => outage.LengthNs).Take(max).OrderBy(outage => outage.StartNs);

    private static IEnumerable<string> Remarks(Findings findings, int max)
    {
        if (findings.Outages.Count > max)
        {
            yield return $"and {Units.Count(findings.Outages.Count - max, "shorter one")} in summary.json";
        }

        if (findings.Outages.Any(OutageText.IsUncertain))
        {
            // More requests would only lengthen the queue of a client that lacks connections.
            string remedy = PoolText.IsLimited(findings.Run.Summary) ? "more connections" : "a higher --rate";
            yield return "\"about\" means that the requests were too few or too slow to time the start and the end; "
                + $"{remedy} or a shorter --timeout would time them better";
        }

        if (findings.Outages.Any(outage => outage.IsPartial))
        {
            yield return "\"some\" means that other requests succeeded, as when one shard is down; the metric downtime "
                + "counts only the time in which none did";
        }

        if (findings.Outages.Count > 0 && findings.LostWrites > 0 && findings.Run.Summary.ExitCode == 0)
        {
            yield return "lost writes did not fail this run; --limit \"lost <= 0%\" would make them fail it";
        }

        if (findings.Outages.Any(o => findings.IsDisturbed(
            findings.Clock.Seconds(o.StartNs), findings.Clock.Seconds(o.EndNs))))
        {
            yield return "the machine was disturbed meanwhile, which can stall a store that runs on it";
        }
    }

    private static Table Latencies(IReadOnlyList<CalmLatency> all)
    {
        return Table.Of(all.GroupBy(row => row.Operation)).Text("outside outages", rows => rows.Key)
            .Each(all.Select(row => row.When).Distinct(), (table, when) => table
                .Number("p50 " + when, rows => Cell(rows, when, row => row.P50Us))
                .Number("p99 " + when, rows => Cell(rows, when, row => row.P99Us)));

        static string Cell(IEnumerable<CalmLatency> rows, string when, Func<CalmLatency, double?> micros) =>
            rows.FirstOrDefault(row => row.When == when) is { } found
                ? Units.Micros(micros(found) ?? double.PositiveInfinity) : Units.None;
    }
}
