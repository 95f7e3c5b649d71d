using System.Globalization;
using Testbed.Checker;
using Testbed.Reports.Charts;
using Testbed.Reports.Documents;
using Testbed.Reports.Runs;
using Testbed.Results;

namespace Testbed.Reports.Hunts;

/// <summary>Renders a finding as an HTML page, and as Markdown for a bug report.</summary>
public static class FindingReport
{
    private const int LinesPerNode = 15;
    private const int BriefLinesPerNode = 4;
    private const double MarginSeconds = 1;

    /// <summary>Writes <c>index.html</c> with its charts, and <c>README.md</c>.</summary>
    public static void Write(Finding finding, string directory, ChartPainter? painter = null)
    {
        ArgumentNullException.ThrowIfNull(finding);
        (Manifest m, Summary summary) = (finding.Run.Manifest, finding.Run.Summary);
        RunAnalysis analysis = new(finding.Run);
        Document document = new($"A finding in {m.SystemFacts.Title}", Sentence(finding))
        {
            Subtitle = $"{Version(m)} · {m.StartedUtc}", Word = analysis.Status.Word, Look = Look.Bad,
            Blocks =
            [
                .. Brief(finding),
                .. finding.Example is { } example ? [new ChartBlock(new CounterexampleChart(example).Build("example"))]
                    : Array.Empty<Block>(),
                new Section("Sequence of events",
                    new Listing("times are seconds since the load began; only the rarest log lines are shown, timestamped when the harness read them; "
                        + "a value such as 1.35 is the 35th value from writer 1",
                        string.Join('\n', Events(finding, analysis.Clock)))),
                new ChartBlock(TimelineChart.Build(analysis)),
                new Section("How to reproduce",
                    new Paragraphs([$"Run this in the finding's directory, with Testbed {m.Versions.GetValueOrDefault("testbed")}. "
                        + $"If the failure recurs, the run is {analysis.Status.Word} again."]),
                    new LabelledList(
                        new Labelled("install", finding.Install is { } how ? [how] : []), new Labelled("needs", finding.Needs),
                        new Labelled("command", finding.Command) { IsCommand = true })),
                PromiseBlocks.Promises(summary.Promises) with { In = Media.Page },
                new Section("Files", new LinkList(
                [
                    ("the history", "run/history.jsonl.gz"), ("the faults, with evidence", "run/faults.csv"),
                    .. finding.Logs.Select(line => line.Node).Distinct().Select(node => ($"the log of {node}", $"run/logs/{node}.log")),
                ])),
            ],
        };
        document.WritePage(directory, painter);
        Document.WriteFile(directory, "README.md", MarkdownWriter.Write(document));
    }

    internal static string Sentence(Finding finding) => Titled(finding.Run.Manifest, ": ", WhatFailed(finding));

    /// <summary>
    /// Describes this finding's failure. The run's verdict may be about a different failure in the same run.
    /// </summary>
    internal static string WhatFailed(Finding finding)
    {
        Summary summary = finding.Run.Summary;
        return (finding.Example is { } example ? example.Violation.KindText + "; " : "")
            + (finding.Cause == summary.Causes[0] ? summary.VerdictReason : finding.Cause.Detail);
    }

    internal static string HowOften(Recurrence recurrence)
    {
        if (recurrence.OfFewest is not { } fewest)
        {
            return Words(recurrence.OfFirst);
        }

        // The run that selected the minimized plan is not counted, because it would bias the rate.
        string ofFewest = fewest is { Runs: 0, WereGivenUp: false } ? "seen once and not repeated" : Words(fewest);
        return $"{ofFewest} with the minimized fault plan"
            + (recurrence.OfFirst.Runs > 0 ? $", and {Words(recurrence.OfFirst)} with the original plan" : "");

        static string Words(Repeats repeats) => repeats switch
        {
            { Runs: 0, WereGivenUp: false } => "not repeated",
            { Runs: 0 } => "all repeats were inconclusive",
            _ => $"reproduced in {repeats.Shown} of {Units.Count(repeats.Runs, "repeat")}"
                + (repeats.WereGivenUp ? " (further repeats were inconclusive)" : ""),
        };
    }

    /// <summary>Builds the short summary of a finding, which is also printed to the terminal.</summary>
    internal static Block[] Brief(Finding finding)
    {
        Manifest m = finding.Run.Manifest;
        Summary summary = finding.Run.Summary;
        Recurrence recurrence = finding.Recurrence;
        ReportClock clock = new RunAnalysis(finding.Run).Clock;
        List<PromiseFinding> broken = [.. summary.Promises.Where(each => each is { IsPromised: true, Held: false })];
        List<Reaction> reactions = [.. (summary.Reactions ?? []).Where(each => each.Kind != ReactionKind.Healed)];
        if (finding.Example?.Violation.Kind is ViolationKind.LostAcknowledgedWrite or ViolationKind.LostDelete)
        {
            // Data loss also shows up as stale and non-monotonic reads. Omit these secondary violations so that the
            // report focuses on the loss.
            broken.RemoveAll(each => each.Promise != finding.Cause.Promise
                && each.Promise is Promise.Staleness or Promise.ReadYourWrites or Promise.MonotonicReads);
            reactions.RemoveAll(each => each is { Kind: ReactionKind.ServedWrongData, Nodes: [] });
        }

        return
        [
            new LabelledList(
                new Labelled("name", finding.Name),
                new Labelled("store", Titled(m, ", ", Version(m))),
                new Labelled("setting", RunWords.Setting(m)),
                new Labelled("promise", [.. broken.Select(each => $"{PromiseText.Of(each)}, broken by: {each.Found}")]),
                new Labelled("reaction", [.. reactions.Select(each => each.ToString())]),
                new Labelled("replicas", [.. finding.LastWrites.Select(last => Describe(last, clock))]),
                new Labelled("how often", $"first seen after {HuntReport.Time(recurrence.FoundAfter)} of hunting; "
                    + $"{HowOften(recurrence)}; each run has {Units.Seconds(summary.MeasuredNs / 1e9)} of load"),
                new Labelled("needs", NeededFaults(finding))),
            new Section("The smallest example", Evidence(finding)),
        ];
    }

    private static string Describe(LastWrite last, ReportClock clock) => last.Write is { } write
        ? FormattableString.Invariant(
            $"the latest write on {last.Node} is {ValueIdentity.Format(write.Value)}, sent at {clock.Seconds(write.InvokeNanos):F3} s")
        : $"{last.Node} has none of the writes";

    private static string NeededFaults(Finding finding)
    {
        List<FaultRow> applied = [.. finding.Run.Faults.Where(fault => fault.AppliedNs is not null)];
        IEnumerable<string> kinds = applied.CountBy(fault => fault.Kind)
            .Select(kind => Units.Count(kind.Value, $"{kind.Key} fault"));
        return string.Join(", ", kinds.DefaultIfEmpty("no fault"))
            + (applied.Count < finding.Recurrence.FirstFaults ? $", reduced from {finding.Recurrence.FirstFaults}" : "")
            + (finding.Recurrence.IsSmallest || finding.Run.Summary.Faults.Count == 0 ? "" : "; fewer may suffice");
    }

    /// <summary>
    /// Builds the evidence for a finding: a counterexample if a response was wrong, and log lines if a node crashed,
    /// lagged or stopped serving.
    /// </summary>
    private static Block[] Evidence(Finding finding)
    {
        Summary summary = finding.Run.Summary;
        if (finding.Stop is { } stop)
        {
            return [new Listing("the node's last log lines", string.Join('\n', stop.LastLines))];
        }

        if (finding.Cause is { Kind: CauseKind.CorruptRead } or { Promise: not (null or Promise.Converges) })
        {
            string? text = finding.Example?.Violation.Explanation ?? summary.Check.Counterexample;
            return summary.Isolation is { Anomalies: [var gravest, ..] }
                ? [.. AnomalyBlocks.Of(gravest)] : [new Listing("the smallest example", text ?? "")];
        }

        IEnumerable<LogLine> lines = LogFolding.Fold(finding.Logs, double.PositiveInfinity, BriefLinesPerNode);
        return [new Listing("from the logs", string.Join('\n', lines.Select(line => $"{line.Node}  {line.Text}")))];
    }

    private static string Titled(Manifest m, string between, string text) =>
        text.StartsWith(m.SystemFacts.Title, StringComparison.Ordinal) ? text : m.SystemFacts.Title + between + text;

    private static string Version(Manifest m) => RunWords.Version(m)
        ?? (m.KnownNodeSource is { } source ? "built from " + source : "version unknown (set start.version to detect it)");

    /// <summary>Builds a timeline of the faults, the counterexample's operations and the nodes' log lines.</summary>
    private static IEnumerable<string> Events(Finding finding, ReportClock clock)
    {
        List<(double At, string Who, string What)> events = [];
        if (finding.Example is { } example)
        {
            CounterexampleChart words = new(example);
            events.AddRange(words.Witness.Select(o => (clock.Seconds(o.InvokeNanos), words.Process(o),
                $"{words.Words(o)}: {HistoryNames.Of(o.Outcome)} after {Units.Nanos(o.CompleteNanos - o.InvokeNanos)}"
                + (o == example.Violation.Offending ? "   <-- the wrong answer" : ""))));
        }

        events.AddRange(
            from anomaly in finding.Run.Summary.Isolation?.Anomalies.Take(1) ?? []
            from one in anomaly.Transactions.Index()
            select (clock.Seconds(one.Item.InvokeNs ?? one.Item.CompleteNs), AnomalyText.Name(one.Index),
                $"{string.Join("; ", one.Item.Steps)}: {one.Item.Type}"));

        // Without a counterexample, show events up to the end of the run.
        double to = events.Count == 0 ? double.PositiveInfinity : events.Max(each => each.At) + MarginSeconds;
        List<FaultRow> faults = [.. finding.Run.Faults.Where(f => f.AppliedNs is long ns && clock.Seconds(ns) < to)];
        events.AddRange(
            from last in finding.LastWrites
            where last.Write is not null
            select (clock.Seconds(last.Write!.Value.InvokeNanos), "REPLICA",
                $"write {ValueIdentity.Format(last.Write!.Value.Value)} is sent; it is the newest write on {last.Node} at the end of the run"));
        events.AddRange(
            from promotion in finding.Run.Roles().Promotions()
            where clock.Seconds(promotion.FirstNs) < to
            select (clock.Seconds(promotion.FirstNs), "PRIMARY", $"{promotion.Node} reports that it is the primary"));
        events.AddRange(faults.Select(f => (clock.Seconds(f.AppliedNs!.Value), "FAULT", $"{f.Kind} {f.Node}: {f.Evidence}")));
        events.AddRange(faults.Where(f => f.HealedNs is not null)
            .Select(f => (clock.Seconds(f.HealedNs!.Value), "HEALED", $"{f.Kind} {f.Node}: {f.HealEvidence}")));
        events = events.ConvertAll(each => each with { What = TableLayout.Printable(each.What) });
        events.AddRange(LogFolding.Fold(finding.Logs, to, LinesPerNode)
            .Select(line => (line.Seconds ?? double.NegativeInfinity, line.Node, line.Text)));

        int width = events.Select(each => each.Who.Length).DefaultIfEmpty(0).Max();
        return events.OrderBy(each => each.At).Select(each =>
            (double.IsFinite(each.At) ? each.At.ToString("F3", CultureInfo.InvariantCulture) : each.At < 0 ? "start" : "end").PadLeft(7)
            + $"  {each.Who.PadRight(width)}  {each.What}");
    }
}
