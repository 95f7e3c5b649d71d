using Testbed.Harness.Runs;
using Testbed.Results;

namespace Testbed.Harness.Series;

/// <summary>One step of a series: a single run, or a round of runs that are accepted or retried together.</summary>
/// <param name="Label">The start of the step's progress line, such as <c>run 3: baseline, seed 7</c>.</param>
/// <param name="MakeRuns">Executes the runs for a zero-based attempt number.</param>
internal sealed record SeriesStep(string Label, Func<int, Task<IReadOnlyList<FinishedRun>>> MakeRuns)
{
    public const int DefaultAttempts = 3;

    /// <summary>Returns true if a run produced a usable result. If it returns false, the step may be retried.</summary>
    public Func<Summary, bool> IsConclusive { get; init; } = IsJudged;

    public int MaxAttempts { get; init; } = DefaultAttempts;

    /// <summary>
    /// Returns true to accept an attempt even though other processes competed for the CPU during one of its runs.
    /// </summary>
    public Func<IReadOnlyList<Summary>, bool> ToleratesDisturbance { get; init; } = _ => false;

    /// <summary>Whether to stop retrying this step when the time budget of the series runs out.</summary>
    public bool EndsWithBudget { get; init; }

    /// <summary>
    /// Whether the step can be skipped. If an optional step needs a retry after the time budget has run out, the
    /// attempt is discarded and the step's result contains no runs.
    /// </summary>
    public bool IsOptional { get; init; }

    /// <summary>Called with the runs of an attempt before it is retried.</summary>
    public Action<IReadOnlyList<FinishedRun>>? BeforeRetry { get; init; }

    /// <summary>Returns true if the run conclusively passed or failed.</summary>
    public static bool IsJudged(Summary run) => run.Verdict.Counts() || run.Verdict == VerdictKind.Invalid;
}

/// <summary>The result of a step's final attempt.</summary>
/// <param name="IsConclusive">True if every run gave a usable result.</param>
internal sealed record StepResult(IReadOnlyList<FinishedRun> Runs, bool IsConclusive, int Attempts)
{
    /// <summary>The only run of a single-run step.</summary>
    public FinishedRun Run => Runs.Single();
}
