using Testbed.Reports.Charts;
using Testbed.Reports.Documents;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>Builds the report sections for consistency guarantees and stale reads.</summary>
public static class PromiseBlocks
{
    /// <summary>
    /// Renders the result of each guarantee, and the stale reads, as plain text for <c>harness check</c>.
    /// </summary>
    public static string Text(IReadOnlyList<PromiseFinding> promises, IReadOnlyList<StalenessRow> stale, int width) =>
        PlainWriter.Write(new Document("", "") { Blocks = [Promises(promises), Staleness(stale)] }, width)[1..];

    /// <summary>Renders the result of each guarantee, and the most severe transaction anomaly, as plain text.</summary>
    public static string Text(IReadOnlyList<PromiseFinding> promises, IsolationFinding isolation, int width) =>
        PlainWriter.Write(
            new Document("", "") { Blocks = [Promises(promises), AnomalyBlocks.Of(isolation)] }, width)[1..];

    /// <summary>
    /// Builds the table of guarantees. If none was violated, text and Markdown use a short list instead.
    /// </summary>
    internal static Section Promises(IReadOnlyList<PromiseFinding> findings)
    {
        bool isBrief = findings.All(finding => finding.Held != false);
        IEnumerable<string> lines = findings.GroupBy(finding => finding.Held == true ? null : finding.Found).Select(
            alike => (alike.Key is null ? "held in this run: " : "not judged: ")
                + string.Join(", ", alike.Select(Name)) + (alike.Key is null ? "" : $" ({alike.Key})"));
        return new Section("Promises",
            new LabelledList(new Labelled("promises", [.. lines])) { In = isBrief ? Media.Brief : Media.None },
            Table.Of(findings).Text("promise", PromiseText.Of).Text("promised", f => f.IsPromised || f.IsOutOfScope ? "yes" : "no")
                .Verdict("result",
                    f => f.Held switch { true => "held", null => "not judged", _ => f.IsPromised ? "BROKEN" : "broken" },
                    f => f.Held switch { true => Tone.Green, null => Tone.Muted, _ => Tone.Vermilion })
                .Text("found", f => f.Found) with { In = isBrief ? Media.Page : Media.All },
            Section.Appendix("Minimal example of each violation", new LabelledList(
                [.. findings.Where(f => f.Example is not null && Checker.Promises.LevelOf(f.Promise) is null)
                    .Select(f => new Labelled(PromiseText.Of(f), f.Example!))])));
    }

    /// <summary>Builds the tables of stale reads by phase and by node. They are empty if no read was stale.</summary>
    internal static Section Staleness(IReadOnlyList<StalenessRow> all)
    {
        IReadOnlyList<StalenessRow> rows = all.Any(row => row.StaleReads > 0) ? all : [];
        bool hasPhases = rows.Select(row => row.Phase).Distinct().Count(PhaseNames.IsMeasured) > 2;
        return new Section("Stale reads",
            TableOf(rows.Where(row => row.Phase == PhaseNames.Measured || (row.Node == StalenessRow.AllNodes
                && (PhaseNames.IsMeasured(row.Phase) ? hasPhases : row.StaleReads > 0)))),
            Section.Appendix("Breakdown by node and phase", TableOf(rows.Where(row => row.Node != StalenessRow.AllNodes))));
    }

    private static Table TableOf(IEnumerable<StalenessRow> rows)
    {
        static string Age(long nanos) => nanos == 0 ? Units.None : Units.Nanos(nanos);
        return Table.Of(rows).Text("staleness in", r => r.Phase).Text("node", r => r.Node)
            .Number("reads", r => Units.Count(r.Reads)).Number("stale", r => Units.Count(r.StaleReads))
            .Number("share", r => Units.Percent(r.StaleShare)).Number("age p50", r => Age(r.AgeP50Ns))
            .Number("p99", r => Age(r.AgeP99Ns)).Number("max", r => Age(r.AgeMaxNs));
    }

    /// <summary>Without a bound, "held: staleness" would read as if reads had been stale.</summary>
    private static string Name(PromiseFinding finding) =>
        finding is { Promise: Checker.Promise.Staleness, BoundNs: null, Held: true } ? "no staleness" : PromiseText.Of(finding);
}
