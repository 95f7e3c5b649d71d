using Testbed.Harness.Runs;
using Testbed.Results;

namespace Testbed.Harness.Series;

/// <summary>What a command asks of its series next: one run, or a round of runs that count only together.</summary>
/// <param name="Label">Begins the step's line on the screen, such as <c>run 3: baseline, seed 7</c>.</param>
/// <param name="Runs">The runs of an attempt, given its number from 0.</param>
internal sealed record SeriesStep(string Label, Func<int, IReadOnlyList<RunOptions>> Runs)
{
    public const int DefaultAttempts = 3;

    public SeriesStep(string label, RunOptions run)
        : this(label, _ => [run])
    {
    }

    /// <summary>Makes all runs of an attempt, for example at once. Null: one is made after the other.</summary>
    public Func<IReadOnlyList<RunOptions>, IRunView, SeriesHost, Task<IReadOnlyList<FinishedRun>>>? MakeRuns
    {
        get;
        init;
    }

    /// <summary>Whether a run answers the command's question. Runs that do not are worth another attempt.</summary>
    public Func<Summary, bool> IsConclusive { get; init; } = IsJudged;

    public int MaxAttempts { get; init; } = DefaultAttempts;

    /// <summary>Whether the runs of an attempt stand, although other programs disturbed one of them.</summary>
    public Func<IReadOnlyList<Summary>, bool> ToleratesDisturbance { get; init; } = _ => false;

    /// <summary>True where no further attempt begins once the budget is spent.</summary>
    public bool EndsWithBudget { get; init; }

    /// <summary>
    /// The command can do without this step. Once the budget is spent, an attempt that would be made again is only put
    /// aside, and the result has no runs.
    /// </summary>
    public bool IsOptional { get; init; }

    /// <summary>Is told the runs of an attempt before the next attempt replaces them.</summary>
    public Action<IReadOnlyList<FinishedRun>>? BeforeRetry { get; init; }

    /// <summary>The run has a verdict on the store, good or bad.</summary>
    public static bool IsJudged(Summary run) => run.Verdict.Counts() || run.Verdict == VerdictKind.Invalid;
}

/// <summary>The last attempt of a step.</summary>
/// <param name="IsConclusive">Every run answers the command's question.</param>
internal sealed record StepResult(IReadOnlyList<FinishedRun> Runs, bool IsConclusive, int Attempts)
{
    /// <summary>The run of a step that has only one.</summary>
    public FinishedRun Run => Runs.Single();
}
