using Testbed.Results;

namespace Testbed.Harness.Series;

/// <summary>What the runs of a series are for. That decides which are made again, and which stay on the disk.</summary>
internal enum SeriesPurpose
{
    /// <summary>Timings count, and no retry may hide a failure of the store. Every run stays.</summary>
    Measuring,

    /// <summary>Timings do not count. There may be thousands of runs, so only a few stay.</summary>
    FindingFailures,
}

internal enum RetryReason
{
    Inconclusive,
    Disturbed,
}

/// <summary>Decides which attempts of a series are made again. Pure.</summary>
internal sealed class RetryPolicy(SeriesPurpose purpose)
{
    /// <summary>
    /// A series may repeat one disturbed attempt, and earns more by quiet ones. So a machine that is always busy
    /// costs it one attempt, and then its runs are kept as they are.
    /// </summary>
    private const int QuietAttemptsPerRepeat = 4;

    private int _quietAttempts;
    private int _disturbedRepeats;

    /// <summary>Takes note of an attempt, and says why it is made again. Null: it stands.</summary>
    public RetryReason? Decide(IReadOnlyList<Summary> runs, SeriesStep step, bool isLastAttempt)
    {
        // Runs that take turns in slices share a disturbance, so their ratio still counts.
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

    /// <summary>Damage that a store is allowed is a result, however busy the machine was.</summary>
    private static bool ShowsDamage(Summary run) => run.LostWrites > 0 || run.Reactions is not null;
}
