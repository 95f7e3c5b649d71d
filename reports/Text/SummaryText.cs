using Testbed.Results;

namespace Testbed.Reports;

/// <summary>
/// What the terminal shows at the end of a run, and <c>summary.txt</c>: plain text, no colour codes.
/// </summary>
public static class SummaryText
{
    private const int MaxNotes = 6;
    private const int MaxCounterexampleLines = 12;

    /// <summary>
    /// The summary, at most <paramref name="width"/> columns (paths and commands may be longer).
    /// </summary>
    public static string Render(RunData run, int width = 100)
    {
        Findings findings = new(run);
        TextLines lines = new(Math.Max(60, width));
        Head(lines, findings);
        LimitTable.Append(lines, run.Summary);
        Operations(lines, findings);
        FaultSentences.Append(lines, findings);
        RebuildText.Append(lines, run.Summary);
        Correctness(lines, findings);
        Cost(lines, findings);
        Nodes(lines, run.Summary);
        Tail(lines, run);
        return lines.ToString();
    }

    private static void Head(TextLines lines, Findings findings)
    {
        Summary summary = findings.Run.Summary;
        Manifest manifest = findings.Run.Manifest;
        string word = findings.Standing.Word;
        lines.Wrap($"{word}  {summary.VerdictReason}", word.Length + 2);
        if (findings.Shortened is { } shortened)
        {
            lines.Wrap(shortened);
        }

        lines.Blank();
        lines.Wrap(Setting(manifest), 2);
        lines.Wrap(Rate(findings), 2);
    }

    /// <summary>What was run.</summary>
    internal static string Setting(Manifest m)
    {
        string width = m.Options.GetValueOrDefault("width") == "fixed" ? " of fixed width" : "";
        string code = m.SystemFacts.IsCoded ? $"{m.SystemFacts.Title} ({m.Nodes},{m.DataElements}){width}"
            : $"{m.SystemFacts.Title}, {NodeCount(m)}";
        if (m.Nodes == 0)
        {
            // Whatever answers behind its client, nothing is known of it.
            return $"{code}; {WorkloadTitle.Of(m)}; seed {m.Seed}";
        }

        return $"{code}, {Tolerance(m)}; {WorkloadTitle.Of(m)}; durability {m.Durability}; "
            + $"{(m.Options.GetValueOrDefault("reads") == "lease" ? "reads by lease; " : "")}{m.Cluster} cluster; "
            + $"{(m.NodeBuild.Length > 0 ? $"nodes {BuildWords.Of(m.NodeBuild)}; " : "")}"
            + $"{(Connections(m) is var count and not "1" ? count + " connections; " : "")}seed {m.Seed}";
    }

    /// <summary>How many clients shared the load of each generator; the first release had one.</summary>
    internal static string Connections(Manifest m) => m.Options.GetValueOrDefault("connections") ?? "1";

    /// <summary>How many nodes it had; a store may be a client alone, or run elsewhere.</summary>
    internal static string NodeCount(Manifest m) => m.Nodes switch
    {
        0 => "no nodes started",
        1 => "1 node",
        _ => $"{m.Nodes} nodes",
    };

    /// <summary>Beside the tolerance of a code, Raft's with as many nodes where that is another.</summary>
    internal static string Tolerance(Manifest m)
    {
        int raft = (m.Nodes - 1) / 2;
        return $"tolerates {m.Tolerance}"
            + (m.Tolerance == raft || m.SystemFacts.Redundancy != Redundancy.ErasureCoding ? ""
                : $" (Raft with {m.Nodes} nodes: {raft})");
    }

    /// <summary>What was offered, and what came of it.</summary>
    internal static string Rate(Findings findings)
    {
        Summary summary = findings.Run.Summary;
        string time = $"for {Units.Seconds(summary.MeasuredNs / 1e9)}";
        if (findings.Run.Manifest.OfferedRate is not double offered)
        {
            return $"goodput {Units.Rate(findings.Goodput)} closed loop {time}: latency leaves out what "
                + "waited for a free client";
        }

        string lag = summary.ScheduleLagP99Ns is long l ? $"; schedule lag p99 {Units.Nanos(l)}" : "";
        string attempted = summary.AttemptedShare is double share ? $", attempted {Units.Percent(share)}"
            : "";
        return $"offered {Units.Rate(offered)} {time}{attempted}, goodput {Units.Rate(findings.Goodput)}{lag}";
    }

    private static void Operations(TextLines lines, Findings findings)
    {
        lines.Blank();
        if (findings.Total.Count == 0)
        {
            lines.Wrap("no operation was measured");
            return;
        }

        lines.Add(OperationTable(findings));
        Phases(lines, findings);
    }

    /// <summary>Outcomes and latencies of the measured time; empty cells are zeros.</summary>
    internal static TextTable OperationTable(Findings findings)
    {
        TextTable table = new(
            "operation", "ok", "not found", "failed", "unknown", "corrupt", "shed",
            "p50", "p90", "p99", "p99.9", "max ok");
        foreach (OperationFigures o in findings.Total)
        {
            table.Add(
                o.Operation, Units.Count(o.Ok), Optional(o.NotFound), Units.Count(o.Failed),
                Units.Count(o.Unknown), Optional(o.Corrupt), Optional(o.Shed),
                Units.Micros(LatencyPoint.P50.Of(o)), Units.Micros(LatencyPoint.P90.Of(o)),
                Units.Micros(LatencyPoint.P99.Of(o)), Units.Micros(LatencyPoint.P999.Of(o)),
                Units.Micros(o.LatencyMaxUs));
        }

        return table;
    }

    /// <summary>p99 per phase, when there is more than one: where the time went.</summary>
    private static void Phases(TextLines lines, Findings findings)
    {
        string[] phases = [.. findings.Phases.Where(p =>
            PhaseNames.IsMeasured(p))];
        if (phases.Length < 2)
        {
            return;
        }

        lines.Blank();
        TextTable table = new(["p99 by phase", .. phases]);
        foreach (OperationFigures total in findings.Total)
        {
            table.Add([
                total.Operation,
                .. phases.Select(p => findings.Of(p, total.Operation) is OperationFigures o
                    ? Units.Micros(LatencyPoint.P99.Of(o)) : Units.None),
            ]);
        }

        lines.Add(table);
    }

    private static void Correctness(TextLines lines, Findings findings)
    {
        Summary summary = findings.Run.Summary;
        CheckFigures check = summary.Check;
        lines.Blank();
        lines.Wrap("checked   " + Checked(summary), 10);
        lines.Wrap("writes    " + Writes(findings), 10);
        if (check.IndefiniteWrites > 0)
        {
            long unseen = Math.Max(0, check.IndefiniteWrites - check.IndefiniteSeen);
            lines.Wrap(
                $"          unknown {Units.Count(check.IndefiniteWrites)}: {Units.Count(check.IndefiniteSeen)} took effect, "
                + $"{Units.Count(unseen)} were never seen", 10);
        }

        if (!string.IsNullOrWhiteSpace(check.Counterexample))
        {
            lines.Blank();
            lines.Wrap("counterexample");
            string[] steps = check.Counterexample.ReplaceLineEndings("\n").Trim().Split('\n');
            foreach (string step in steps.Take(MaxCounterexampleLines))
            {
                lines.Wrap("  " + step, 4);
            }

            if (steps.Length > MaxCounterexampleLines)
            {
                lines.Wrap($"  ... {steps.Length - MaxCounterexampleLines} more lines in checks/");
            }

            lines.Blank();
        }
    }

    /// <summary>How much was checked, and the result.</summary>
    internal static string Checked(Summary summary)
    {
        CheckFigures check = summary.Check;
        return $"{Units.Count(check.Operations)} operations on {Units.Count(check.Keys)} "
            + $"{(check.Keys == 1 ? "key" : "keys")} in "
            + $"{Units.Seconds(check.CheckSeconds)}: "
            + (summary.Verdict == VerdictKind.Found ? "not linearizable" : check.Result);
    }

    /// <summary>What became of acknowledged writes, and wrong answers.</summary>
    internal static string Writes(Findings findings)
    {
        CheckFigures check = findings.Run.Summary.Check;
        return $"{LossText.Sentence(findings)}; stale reads {Units.Count(check.StaleReads)}; "
            + $"corrupt reads {Units.Count(check.CorruptReads)}";
    }

    private static void Cost(TextLines lines, Findings findings)
    {
        if (Stored(findings.Run.Summary) is { Length: > 0 } stored)
        {
            lines.Wrap("stored    " + stored, 10);
        }

        if (PerOperation(findings.Run.Summary.Bytes) is { Length: > 0 } costs)
        {
            lines.Wrap("per op    " + costs, 10);
        }
    }

    /// <summary>What the nodes store, against theory; empty where nobody told.</summary>
    internal static string Stored(Summary summary)
    {
        ByteFigures bytes = summary.Bytes;
        if (bytes is not { LogicalBytes: > 0, StoredPayloadBytes: long values, StoredTotalBytes: long all })
        {
            return bytes.StoredPayloadBytes is null ? "" : StoredWords.Short(summary);
        }

        double payload = (double)values / bytes.LogicalBytes;
        double total = (double)all / bytes.LogicalBytes;
        return $"{Units.Times(payload)} the {Units.Bytes(bytes.LogicalBytes)} of logical bytes (theory "
            + $"{Units.Times(bytes.TheoryStoredPerLogical)}); {Units.Times(total)} with keys and metadata";
    }

    /// <summary>What an operation costs; empty where nobody told.</summary>
    internal static string PerOperation(ByteFigures bytes)
    {
        List<string> costs = [];
        if (bytes.CpuMicrosPerOperation is double cpu)
        {
            costs.Add($"{Units.Three(cpu)} us of node CPU");
        }

        if (bytes.SentPerOperation is double sent)
        {
            costs.Add($"{Units.Bytes(sent)} sent by clients and nodes");
        }

        return string.Join(", ", costs);
    }

    private static void Nodes(TextLines lines, Summary summary)
    {
        if (summary.Nodes.Count > 0)
        {
            lines.Blank();
            lines.Add(new NodeTable(summary).ToTable());
        }
    }

    private static void Tail(TextLines lines, RunData run)
    {
        lines.Blank();
        foreach (string note in run.Summary.Notes.Take(MaxNotes))
        {
            lines.Wrap("note      " + note, 10);
        }

        if (run.Summary.Notes.Count > MaxNotes)
        {
            lines.Wrap($"note      {run.Summary.Notes.Count - MaxNotes} more in summary.json", 10);
        }

        if (run.Manifest.SystemFacts is { IsLinearizable: false, Notes: { } about })
        {
            lines.Wrap("note      " + about, 10);
        }

        if (run.Folder.Length > 0)
        {
            string page = Path.Combine(run.Folder, "report", "index.html");
            if (File.Exists(page))
            {
                lines.Wrap("report    " + page, 10);
            }

            lines.Wrap("data      " + run.Folder + Path.DirectorySeparatorChar, 10);
        }

        // In one piece, however long: a broken command cannot be copied.
        lines.Add(["again     " + AgainCommand.Of(run.Manifest)]);
    }

    private static string Optional(long count) => count == 0 ? "" : Units.Count(count);
}
