using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Results;

namespace Testbed.Harness.Series.Shrinking;

internal sealed record ShrinkOptions
{
    public static readonly Flag<int> TriesFlag = new(
        "--tries", Forms.Number(1, 100),
        "Number of attempts to reproduce the failure with a set of faults before that set is ruled out.")
    { Default = 3 };

    public static readonly Flag<long> BudgetFlag = new(
        "--budget", Forms.Duration(), "Time limit for the search. When it expires, the smallest set of faults found so far is reported.")
    { Default = 3_600_000_000_000 };

    public required string RunId { get; init; }

    /// <summary>The options for repeating the original run with all its faults.</summary>
    public required RunRequest Run { get; init; }

    /// <summary>The failure to reproduce.</summary>
    public required Symptom Symptom { get; init; }

    /// <summary>The maximum number of runs for each candidate set of faults.</summary>
    public int Tries => Run.Spec.Get(TriesFlag);

    /// <summary>The time after which no new run starts.</summary>
    public long BudgetNanos => Run.Spec.Get(BudgetFlag);

    /// <summary>Creates the options. Throws <see cref="UsageException"/> if there is nothing to shrink.</summary>
    /// <param name="run">The options for repeating the original run.</param>
    public static ShrinkOptions Of(RunDirectory directory, RunRequest run)
    {
        UsageException.ThrowIf(run.Faults.Failovers > 0,
            "a run of failovers has no schedule to shrink; to try fewer, use 'harness rerun' with --failovers 1");
        var summary = directory.ReadSummary()
            ?? throw new UsageException($"{directory.RunId} has no summary because the run did not finish");
        var symptom = Symptom.Of(summary) ?? throw new UsageException(
            $"{directory.RunId} has no failure that faults could have caused: {RunStatus.Of(summary).Word}, "
                + summary.VerdictReason);
        return !run.Faults.AreAsked
            ? throw new UsageException($"{directory.RunId} had no faults, so there is nothing to shrink")
            : new ShrinkOptions { RunId = directory.RunId, Run = run, Symptom = symptom };
    }
}
