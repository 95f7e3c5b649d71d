using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>What happened around the faults, in sentences.</summary>
internal static class FaultSentences
{
    private const int MaxFaults = 6;

    /// <summary>Appends the sentences; one line when nothing was planned.</summary>
    public static void Append(TextLines lines, Findings findings)
    {
        IReadOnlyList<FaultRow> rows = findings.Run.Faults;
        lines.Blank();
        if (rows.Count == 0)
        {
            lines.Wrap("faults    none planned");
            return;
        }

        string head = "faults    ";
        foreach (FaultRow row in rows.Take(MaxFaults))
        {
            FaultFigures? figures = findings.Run.Summary.Faults.FirstOrDefault(f => f.Id == row.Id);
            lines.Wrap(head + Sentence(row, figures, findings.Clock), 12);
            head = new string(' ', head.Length);
        }

        if (rows.Count > MaxFaults)
        {
            lines.Wrap($"{head}and {rows.Count - MaxFaults} more in faults.csv");
        }

        foreach (string sentence in Around(findings))
        {
            lines.Wrap(head + sentence, 12);
        }
    }

    /// <summary>One fault: applied, healed, caught up.</summary>
    public static string Sentence(FaultRow row, FaultFigures? figures, ReportClock clock)
    {
        string node = row.Node.Length == 0 ? "the cluster" : row.Node;
        if (row.AppliedNs is not long applied)
        {
            string why = row.Evidence.Length == 0 ? "" : $": {row.Evidence}";
            return $"{row.Kind} of {node} wanted "
                + $"at {Units.Seconds(clock.Seconds(row.RequestedNs))} was NOT applied{why}";
        }

        FaultKind? kind = FaultKinds.Find(row.Kind);
        bool areSeveral = FaultText.TryTarget(row.Node, out FaultTarget target) && target.IsGroup;
        string done = (areSeveral ? kind?.WordBetween : kind?.Word) ?? $"under {row.Kind}";
        string text = $"{node} {done} at {Units.Seconds(clock.Seconds(applied))}";
        if (figures?.DetectNs is long detect)
        {
            text += $" (noticed {WithinWindow(detect)}{ServedAgain(figures)})";
        }

        if (row.HealedNs is not long healed)
        {
            return text + ", not brought back";
        }

        text += $", back at {Units.Seconds(clock.Seconds(healed))}";
        return CatchUpNs(figures) is long catchUp
            ? text + $", caught up {Units.Nanos(catchUp)} later"
            + (figures!.BySnapshot ? " by a snapshot" : "")
            : text + ", not seen to catch up";
    }

    /// <summary>When reads and writes were answered again; empty when they always were.</summary>
    private static string ServedAgain(FaultFigures figures) =>
        figures.FirstSuccessNs is long first && first > WindowSeries.WindowNs
            && figures.UnavailableReadNs + figures.UnavailableWriteNs > 0
            ? $", served again {WithinWindow(first)}" : "";

    /// <summary>
    /// What clients got while most nodes were down, the longest silence, and how many more could have failed.
    /// </summary>
    public static IEnumerable<string> Around(Findings findings)
    {
        foreach (string sentence in
            UpgradeText.Of(findings.Run.Summary).Concat(BudgetText.Of(findings.Run.Summary)))
        {
            yield return sentence;
        }

        if (findings.WhileDown is { Operations.Count: > 0 } down)
        {
            string nodes = down.Nodes == 1 ? "1 node was" : $"{down.Nodes} nodes were";
            string bound = findings.Run.Summary.WhileDown is null ? "at most " : "";
            yield return $"while {nodes} {Downtime.Word(findings.Faults)} "
                + $"({Units.Seconds((down.UntilNs - down.FromNs) / 1e9)}): "
                + string.Join(", ", down.Operations.Select(o =>
                    $"{Units.Count(o.Ok)} of {Units.Count(o.Offered)} {OperationWords.Plural(o.Operation)} ok "
                    + $"(p99 {(o.OfferedP99Us is double p99 ? bound + Units.Micros(p99) : Units.NoAnswer)})"));
        }

        if (findings.Deepest is null)
        {
            yield break;
        }

        string stalls = string.Join(", ", Stalls(findings));
        if (stalls.Length > 0)
        {
            yield return "longest time a client got no answer: " + stalls;
        }

        FaultFigures[] faults =
            [.. findings.Run.Summary.Faults.Where(f => findings.Faults.Any(shown => shown.Id == f.Id))];
        long? recovery = faults.Max(f => f.FullRecoveryNs);
        bool all = faults.All(f => f.FullRecoveryNs is not null);
        if (faults.Length > 0)
        {
            yield return all
                ? $"full goodput and latency again {WithinWindow(recovery)} of the fault"
                : "full goodput and latency were not seen again after every fault";
        }
    }

    /// <summary>Longest stall per kind of operation: "reads 35 ms".</summary>
    public static IEnumerable<string> Stalls(Findings findings)
    {
        if (findings.ReadStallNs is long read)
        {
            yield return "reads " + Units.Nanos(read);
        }

        if (findings.WriteStallNs is long write)
        {
            yield return "writes " + Units.Nanos(write);
        }
    }

    /// <summary>A time that is known to a window: "within 100 ms".</summary>
    public static string WithinWindow(long? nanos) => nanos is long ns
        ? "within " + Units.Nanos(((ns / WindowSeries.WindowNs) + 1) * WindowSeries.WindowNs)
        : Units.None;

    /// <summary>From back to caught up; null when it was not seen.</summary>
    public static long? CatchUpNs(FaultFigures? figures) =>
        figures is { CaughtUpNs: long caughtUp, HealedNs: long healed } ? Math.Max(0, caughtUp - healed)
            : null;
}
