using Testbed.Harness.Machine.Usage;
using Testbed.Results;

namespace Testbed.Harness.Series;

/// <summary>The purpose of a series, which determines which runs are retried and which are kept on disk.</summary>
internal enum SeriesPurpose
{
    /// <summary>
    /// The series measures performance. A retry must not hide a failure of the store, and every run is kept on disk.
    /// </summary>
    Measuring,

    /// <summary>
    /// The series searches for failures, so timing noise is ignored. There may be thousands of runs, so only a few are
    /// kept on disk.
    /// </summary>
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
    /// Limits the retries caused by CPU interference from other processes. A series starts with one such retry, and
    /// gains another after this many attempts without interference. A constantly busy machine therefore causes only one
    /// extra attempt.
    /// </summary>
    private const int QuietAttemptsPerRepeat = 4;

    private int _quietAttempts;
    private int _disturbedRepeats;

    /// <summary>Records an attempt and returns the reason to retry it, or null to accept it.</summary>
    public RetryReason? Decide(IReadOnlyList<Summary> runs, SeriesStep step, bool isLastAttempt)
    {
        // Ignore interference from other processes in time-sliced runs. It affects all compared runs equally, so the
        // ratios between them remain valid.
        var isDisturbed = runs.Any(run => run is { IsDisturbed: true, Slices: null })
            && !step.ToleratesDisturbance(runs);

        // Tolerated interference earns no retry, because it shows that the machine is still busy.
        if (!runs.Any(run => run.IsDisturbed))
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
    /// Returns true if the run lost or damaged data. Such a run is not retried because of a busy machine, even if the
    /// store's guarantees allow the loss.
    /// </summary>
    private static bool ShowsDamage(Summary run) => run.LostWrites > 0 || run.Reactions is not null;
}
