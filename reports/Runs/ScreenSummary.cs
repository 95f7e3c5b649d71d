using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Renders a run's summary so that its first line does not scroll off the screen.</summary>
internal static class ScreenSummary
{
    /// <summary>A screen has 30 lines, and the summary is followed by a blank line and the run's path.</summary>
    public const int MaxLines = 28;

    private const int MaxSentences = 3;
    private const int MaxStages = 8;
    private const int MaxFailovers = 6;

    /// <summary>The optional parts, in the order in which they are left out until the summary fits.</summary>
    private enum Part
    {
        LatencyAroundOutages,
        Terms,
        Explanations,
        Distance,
        FaultCosts,
        FurtherEvents,
        Setting,
        OutageRemarks,
        FurtherNotes,

        /// <summary>The parts that are never left out.</summary>
        Essentials,
    }

    /// <summary>
    /// Returns false if the reader needs the evidence of the full summary: the run proves nothing, the store broke a
    /// promise, or a node stopped.
    /// </summary>
    public static bool Suffices(Summary summary) =>
        summary.Verdict.Counts() && summary.Reactions?.Any(reaction => reaction.IsStop) != true;

    public static string Of(RunData run, int width)
    {
        Findings findings = new(run);
        Document full = RunDocument.Of(run, withCharts: false);
        string text = "";
        foreach (Part first in Enum.GetValues<Part>())
        {
            text = PlainWriter.Write(full with { Blocks = Blocks(findings, part => part >= first) }, width);
            if (text.Count(c => c == '\n') <= MaxLines)
            {
                break;
            }
        }

        return text;
    }

    private static Block[] Blocks(Findings findings, Func<Part, bool> has)
    {
        Summary summary = findings.Run.Summary;
        int events = has(Part.FurtherEvents) ? MaxSentences : 1;
        IEnumerable<string> outages = OutageBlocks.Sentences(findings, events)
            .Concat(has(Part.OutageRemarks) ? OutageBlocks.Remarks(findings) : []);
        IEnumerable<string> faults = RunDocument.FaultLines(findings, events)
            .Concat(has(Part.FaultCosts) ? FaultSentences.Costs(findings, isBrief: true) : []);
        int notes = has(Part.FurtherNotes) ? summary.Notes.Count : MaxSentences - 1;
        string more = summary.Check.Counterexample is null ? "" : ", has a counterexample";
        bool hasFailoverTable = findings.Series is not null;
        Labelled?[] facts =
        [
            hasFailoverTable ? null : new(OutageBlocks.Label(findings), [.. outages]),
            hasFailoverTable ? null : new("faults", [.. faults]),
            has(Part.FurtherEvents) ? new("neighbours", [.. ContainerNews.Neighbours(findings.Run).Take(events)]) : null,
            RunDocument.Cache(findings.Run, events),
            StageBlocks.Retries(findings),
            has(Part.OutageRemarks) && RequestText.IsNotable(summary) ? new("requests", RequestText.Lines(summary)) : null,
            new("pool wait", PoolText.Wait(summary)),
            new("network", NetworkText.Lines(findings)),
            has(Part.Distance) ? new("network", PoolText.RoundTrip(summary)) : null,
            has(Part.Distance) ? LoadPhaseText.Line(findings) : null,
            new("note", [.. RunDocument.Few(summary.Notes, note => note, "summary.txt", notes)]),
            has(Part.Terms) ? SummaryTerms.Of(findings) : null,
            RunDocument.ReportPath(findings.Run),
            new("more", $"summary.txt in the run's directory, or --verbose{more}"),
        ];
        return
        [
            FailoverBlocks.Of(findings, has(Part.FurtherEvents) ? MaxFailovers : MaxSentences),
            has(Part.Setting) ? RunDocument.Setting(findings, explains: has(Part.Explanations)) : new Paragraphs([]),
            RunDocument.Limits(summary),
            .. StageBlocks.ForScreen(findings, has(Part.FurtherEvents) ? MaxStages : MaxSentences),
            .. OperationBlocks.ForScreen(findings),
            OutageBlocks.Latencies(has(Part.LatencyAroundOutages) ? summary.OutsideOutages ?? [] : []),
            new LabelledList([.. facts.OfType<Labelled>()]),
        ];
    }
}
