using Testbed.Harness.Options.Parts;
using Testbed.Harness.Runs;
using Testbed.Results;

namespace Testbed.Harness.Series.Gate;

/// <summary>
/// Tracks how far the load generator may fall behind schedule before a run is retried. If runs keep exceeding the
/// limit, the machine is assumed to be permanently busy and the limit is raised. The resulting runs are noisier, but
/// the statistics account for that. A limit set by the user is never changed.
/// </summary>
internal sealed class LagLimit(LoadSettings load)
{
    /// <summary>
    /// The maximum number of attempts: enough to raise the default lag limit to its maximum, plus two attempts at that
    /// limit.
    /// </summary>
    public const int Attempts = 3 * LateAttemptsPerDoubling;

    /// <summary>
    /// The maximum lag limit. Beyond it, the measured latencies reflect delays in the load generator rather than in the
    /// nodes.
    /// </summary>
    private const long MaxNanos = 100_000_000;

    private const int LateAttemptsPerDoubling = 2;

    private int _lateAttempts;

    public long Nanos { get; private set; } = load.MaxLagNanos;

    /// <summary>Records an attempt that is about to be retried.</summary>
    public void Add(IReadOnlyList<FinishedRun> attempt)
    {
        var isLate = attempt.SelectMany(each => each.Summary.Causes).Any(cause => cause.Kind == CauseKind.LoadLate);
        if (load.IsMaxLagChosen || !isLate)
        {
            return;
        }

        _lateAttempts++;
        if (_lateAttempts % LateAttemptsPerDoubling == 0)
        {
            Nanos = Math.Min(2 * Nanos, MaxNanos);
        }
    }
}
