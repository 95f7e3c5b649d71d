using Testbed.Results;

namespace Testbed.Reports;

public enum SummaryForm
{
    Text,
    Json,
    Markdown,
}

/// <summary>The summary of a run in each form, and as cases of a test report.</summary>
public static class SummaryForms
{
    /// <summary>The summary.</summary>
    /// <param name="width">Maximum columns of plain text.</param>
    public static string Render(RunData run, SummaryForm form = SummaryForm.Text, int width = 100)
    {
        return form switch
        {
            SummaryForm.Json => RunDirectory.TextOf(run.Summary),
            SummaryForm.Markdown => MarkdownWriter.Write(RunDocument.Of(run, withCharts: false)),
            _ => PlainWriter.Write(RunDocument.Of(run, withCharts: false), Math.Max(60, width)),
        };
    }

    /// <summary>The text for a terminal: short where the run went well, so that its verdict stays in sight.</summary>
    public static string ForScreen(RunData run, int width) => Standing.Of(run.Summary).Look == Look.Good
        ? PlainWriter.Write(RunDocument.Short(run), Math.Max(60, width))
        : Render(run, SummaryForm.Text, width);

    /// <summary>
    /// Writes the test report of a run; throws <see cref="ResultsException"/> where that is not possible.
    /// </summary>
    public static void WriteJUnit(RunData run, string path) => ResultsException.Guard(path, () =>
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        File.WriteAllText(path, JUnitText.Render("harness run", Cases(run)));
    });

    /// <summary>
    /// A case for the verdict on the history and one for each limit. They are called the same in every run of
    /// a workload or first label, so that CI servers can follow them.
    /// </summary>
    public static IReadOnlyList<JUnitCase> Cases(RunData run)
    {
        Summary summary = run.Summary;
        string suite = run.Manifest.Labels is [string label, ..]
            ? label : $"{run.Manifest.Strategy} {run.Manifest.Workload}";
        string standing = $"{summary.Verdict.Headline()}: {summary.VerdictReason}";
        bool isValid = summary.Verdict == VerdictKind.Valid;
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
                summary.Verdict.Counts() ? null : standing,

                // What a store never promised fails nobody, but it did not hold either.
                isValid ? null : standing)
            {
                Output = isValid ? standing
                    : summary.Isolation is not { } isolation ? summary.Check.Counterexample
                    : $"{IsolationText.Strongest(isolation)}\n{summary.Check.Counterexample}".TrimEnd(),
            },
            .. summary.Causes.Where(cause => cause.Kind == CauseKind.PartlyJudged).Select(cause => new JUnitCase(
                suite, cause.Promise is { } promise ? PromiseText.Of(promise) : "recovery", 0, null, cause.Detail)),
            .. summary.Limits.Select(threshold => new JUnitCase(
                suite, threshold.Limit, 0, threshold.IsMet == false ? $"missed: {threshold.Found}" : null,
                threshold.IsMet is null ? $"not judged because the run is {summary.Verdict.Word()}: {threshold.Found}"
                    : null)
            {
                Output = threshold.Found,
            }),
        ];
    }
}
