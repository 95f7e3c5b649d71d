using Testbed.Results;

namespace Testbed.Harness.Series;

/// <summary>The purpose of a series, which determines which runs are retried and which are kept on disk.</summary>
internal enum SeriesPurpose
{
    /// <summary>Timings matter, and a retry must not hide a failure of the store. Every run is kept.</summary>
    Measuring,

    /// <summary>Timings do not matter. There may be thousands of runs, so only a few are kept.</summary>
    FindingFailures,
}

internal enum RetryReason
{
    Inconclusive,
    Disturbed,
}

/// <summary>Decides which attempts of a series are retried. Does no I/O.</summary>
internal sealed class RetryPolicy(SeriesPurpose purpose)
{
    /// <summary>
    /// The number of undisturbed attempts that earn one more retry of a disturbed attempt. A series starts with one
    /// retry, so a constantly busy machine costs only one extra attempt.
    /// </summary>
    private const int QuietAttemptsPerRepeat = 4;

    private int _quietAttempts;
    private int _disturbedRepeats;

    /// <summary>Records an attempt and returns the reason to retry it, or null to accept it.</summary>
    public RetryReason? Decide(IReadOnlyList<Summary> runs, SeriesStep step, bool isLastAttempt)
    {
        // A disturbance affects time-sliced runs equally, so their ratio remains valid.
        var isDisturbed = runs.Any(run => run is { IsDisturbed: true, Slices: null })
            && !step.ToleratesDisturbance(runs);
        if (!isDisturbed)
        {
            _quietAttempts++;
        }

        if (isLastAttempt || runs.Any(run => run.ExitCode == ExitCodes.Interrupted))
        {
            return null;
        }

        if (purpose == SeriesPurpose.Measuring && !runs.All(IsReplaceable))
        {
            return null;
        }

        if (!runs.All(step.IsConclusive))
        {
            return RetryReason.Inconclusive;
        }

        var hasEarnedRepeat = _disturbedRepeats <= _quietAttempts / QuietAttemptsPerRepeat;
        if (purpose == SeriesPurpose.Measuring && isDisturbed && hasEarnedRepeat && !runs.Any(ShowsDamage))
        {
            _disturbedRepeats++;
            return RetryReason.Disturbed;
        }

        return null;
    }

    private static bool IsReplaceable(Summary run) => run.Verdict.Counts() || run.HasFailedByChance();

    /// <summary>
    /// Returns true if the run shows data loss or damage. Even if permitted, that is a valid result on a busy machine.
    /// </summary>
    private static bool ShowsDamage(Summary run) => run.LostWrites > 0 || run.Reactions is not null;
}
