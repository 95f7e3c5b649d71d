using Testbed.Reports.Documents;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Runs;

public enum SummaryForm
{
    Text,
    Json,
    Markdown,
}

/// <summary>Renders a run summary as text, JSON, Markdown or JUnit test cases.</summary>
public static class SummaryForms
{
    /// <summary>Renders the summary in the given format.</summary>
    /// <param name="width">The maximum line width for plain text.</param>
    public static string Render(RunData run, SummaryForm form = SummaryForm.Text, int width = 100)
    {
        return form switch
        {
            SummaryForm.Json => RunDirectory.TextOf(run.Summary),
            SummaryForm.Markdown => MarkdownWriter.Write(RunDocument.Of(run, withCharts: false)),
            _ => PlainWriter.Write(RunDocument.Of(run, withCharts: false), Math.Max(60, width)),
        };
    }

    /// <summary>Renders the summary for a terminal: on one screen.</summary>
    public static string ForScreen(RunData run, int width) => ScreenSummary.Of(run, Math.Max(60, width));

    /// <summary>Writes a run's JUnit report. Throws <see cref="ResultsException"/> on failure.</summary>
    public static void WriteJUnit(RunData run, string path) => ResultsException.Guard(path, () =>
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        OutputFilter.WriteFile(path, JUnitText.Render("harness run", Cases(run)));
    });

    /// <summary>
    /// Returns one test case for the verdict and one for each threshold. A case fails exactly if the exit code is
    /// not 0. Names are stable across runs with the same
    /// workload or first label, so that CI servers can track them.
    /// </summary>
    public static IReadOnlyList<JUnitCase> Cases(RunData run)
    {
        Summary summary = run.Summary;
        string suite = run.Manifest.Labels is [string label, ..]
            ? label : $"{run.Manifest.Strategy} {run.Manifest.Workload}";
        RunHeadline headline = RunHeadline.Of(new RunAnalysis(run));
        string standing = $"{summary.Verdict.Headline()}: {string.Join('\n', headline.Facts.Prepend(headline.Answer))}";
        bool isValid = summary.Verdict == VerdictKind.Valid;
        bool counts = summary.Verdict.Counts();
        string claim = summary switch
        {
            { Isolation: not null } => "transactions are isolated",
            { Check.AllowsMisses: true } => "hits are current",
            _ => "history is linearizable",
        };
        return
        [
            new JUnitCase(
                suite, claim, summary.MeasuredNs / 1e9,
                counts ? null : standing,

                // Report the test case as skipped if the anomalies violate none of the store's declared guarantees.
                isValid ? null : standing)
            {
                Output = isValid ? standing
                    : summary.Isolation is not { } isolation ? summary.Check.Counterexample
                    : $"{IsolationText.Strongest(isolation)}\n{summary.Check.Counterexample}".TrimEnd(),
            },
            .. summary.Causes.Where(cause => cause.Kind == CauseKind.PartlyJudged).Select(cause => new JUnitCase(
                suite, cause.Promise is { } promise ? PromiseText.Of(promise) : "recovery", 0, null, cause.Detail)),
            .. summary.Causes.Where(cause => counts && cause.Threshold is null && Fails(cause))
                .Select(cause => new JUnitCase(suite, "the run passes", 0, cause.Detail, null)),
            .. summary.Limits.Select(threshold => CaseOf(threshold) with { Output = threshold.Found }),
        ];

        static bool Fails(Cause cause) => VerdictTable.ExitCodeOf(cause) != VerdictTable.OkExitCode;

        JUnitCase CaseOf(ThresholdFinding threshold) => threshold.IsMet switch
        {
            true => new JUnitCase(suite, threshold.Limit, 0, null, null),
            false => new JUnitCase(suite, threshold.Limit, 0, $"missed: {threshold.Found}", null),
            null when counts => new JUnitCase(suite, threshold.Limit, 0, $"not judged: {threshold.Found}", null),
            null => new JUnitCase(
                suite, threshold.Limit, 0, null, $"not evaluated because the run is {summary.Verdict.Word()}: {threshold.Found}"),
        };
    }
}
