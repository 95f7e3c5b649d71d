using Testbed.Reports.Documents;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>Renders a run's summary so that its first line does not scroll off the screen.</summary>
internal static class ScreenSummary
{
    /// <summary>A screen has 30 lines, and the summary is followed by a blank line and the run's path.</summary>
    public const int MaxLines = 28;

    /// <summary>The limit if evidence is shown too. With the blank line and the path, that makes 35.</summary>
    public const int MaxLinesWithEvidence = 33;

    private const int MaxSentences = 3;
    private const int MaxStages = 8;
    private const int MaxFailovers = 6;

    /// <summary>The optional parts, in the order in which they are left out until the summary fits.</summary>
    private enum Part
    {
        Terms,
        Explanations,
        Distance,
        FaultCosts,
        FurtherEvents,
        Setting,
        OutageRemarks,
        FurtherNotes,

        /// <summary>The tables of a run with evidence, which matters more than its speed.</summary>
        Measurements,
        Promises,
        Evidence,

        /// <summary>The parts that are never left out.</summary>
        Essentials,
    }

    public static string Of(RunData run, int width)
    {
        RunAnalysis analysis = new(run);
        Document full = RunDocument.Of(run, withCharts: false);
        int maxLines = NeedsEvidence(run.Summary) ? MaxLinesWithEvidence : MaxLines;
        string text = "";
        foreach (Part first in Enum.GetValues<Part>())
        {
            text = PlainWriter.Write(full with { Blocks = Blocks(analysis, part => part >= first) }, width);
            if (text.Count(c => c == '\n') <= maxLines)
            {
                break;
            }
        }

        return text;
    }

    /// <summary>Returns true if the run proves nothing, the store broke a promise, or a node stopped.</summary>
    private static bool NeedsEvidence(Summary summary) =>
        !summary.Verdict.Counts() || summary.Reactions?.Any(reaction => reaction.IsStop) == true;

    private static IEnumerable<Block> Evidence(RunAnalysis analysis, Func<Part, bool> has)
    {
        Summary summary = analysis.Run.Summary;
        if (has(Part.Evidence))
        {
            yield return RunDocument.Counterexample(analysis.Run);
            yield return RunDocument.Reactions(summary.Reactions ?? []);
        }

        if (has(Part.Promises))
        {
            yield return PromiseBlocks.Promises([.. summary.Promises
                .Where(each => each is { IsPromised: true, Held: not true })
                .Select(each => LossText.Qualified(each, analysis))]);
        }
    }

    private static Block[] Blocks(RunAnalysis analysis, Func<Part, bool> has)
    {
        Summary summary = analysis.Run.Summary;
        int events = has(Part.FurtherEvents) ? MaxSentences : 1;
        IEnumerable<string> outages = OutageBlocks.Sentences(analysis, events, isBrief: true)
            .Concat(has(Part.OutageRemarks) ? OutageBlocks.Remarks(analysis) : []);
        IEnumerable<string> faults = RunDocument.Few(
                    NodeNames.Faults(analysis.Run, isBrief: true), fault => FaultSentences.Sentence(fault, analysis),
                    "faults.csv", events)
            .Concat(has(Part.FaultCosts) ? FaultSentences.Costs(analysis, isBrief: true) : []);
        int notes = has(Part.FurtherNotes) ? summary.Notes.Count : MaxSentences - 1;
        bool needsEvidence = NeedsEvidence(summary);
        bool hasTables = !needsEvidence || has(Part.Measurements);
        bool isAllShown = summary.Check.Counterexample is null || (needsEvidence && has(Part.Evidence));
        string more = isAllShown ? "" : "; both include a counterexample";
        bool hasFailoverTable = analysis.Series is not null;
        Labelled?[] facts =
        [
            hasFailoverTable ? null : new(OutageBlocks.Label(analysis), [.. outages]),
            hasFailoverTable ? null : new("faults", [.. faults]),
            StopMessages.Lines(analysis, events),
            has(Part.FurtherEvents) ? new("neighbours", [.. ContainerMessages.Neighbours(analysis.Run).Take(events)]) : null,
            AppMessages.Lines(analysis, events),
            RunDocument.Cache(analysis.Run, events),
            StageBlocks.Retries(analysis),
            has(Part.OutageRemarks) && RequestText.IsNotable(summary) ? new("requests", RequestText.Lines(summary)) : null,
            new("pool wait", PoolText.Wait(summary)),
            new("network", NetworkText.Lines(analysis)),
            has(Part.Distance) ? new("network", PoolText.RoundTrip(summary)) : null,
            has(Part.Distance) ? LoadPhaseText.Line(analysis) : null,
            new("note", [.. RunDocument.Few(summary.Notes, note => NodeNames.InText(analysis.Run, note), "summary.txt", notes)]),
            has(Part.Terms) ? SummaryTerms.Of(analysis) : null,
            RunDocument.ReportPath(analysis.Run),
            new("more", $"summary.txt in the run's directory, or --verbose{more}"),
        ];
        return
        [
            .. needsEvidence ? Evidence(analysis, has) : [],
            FailoverBlocks.Of(analysis, has(Part.FurtherEvents) ? MaxFailovers : MaxSentences, isBrief: true),
            has(Part.Setting) ? RunDocument.Setting(analysis, explains: has(Part.Explanations)) : new Paragraphs([]),
            RunDocument.Limits(summary),
            .. hasTables ? StageBlocks.ForScreen(analysis, has(Part.FurtherEvents) ? MaxStages : MaxSentences) : [],
            .. hasTables ? OperationBlocks.ForScreen(analysis) : [],
            new LabelledList([.. facts.OfType<Labelled>()]),
        ];
    }
}
