using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Specs;
using Testbed.Results;

namespace Testbed.Harness.Series.Gate;

/// <summary>
/// The schedule lag above which a run is retried. Repeated lag means that the machine is always busy, so the limit is
/// raised; lagging runs are noisier, but the statistics account for that. A limit set by the user never changes.
/// </summary>
internal sealed class LagLimit(RunOptions run)
{
    /// <summary>The number of attempts needed to raise the default limit to its maximum and try that twice.</summary>
    public const int Attempts = 3 * LateAttemptsPerDoubling;

    /// <summary>The highest limit. With more lag, latencies no longer reflect the nodes.</summary>
    private const long MaxNanos = 100_000_000;

    private const int LateAttemptsPerDoubling = 2;

    private readonly bool _isExplicit = run.Spec.IsExplicit(Flags.MaxLag);
    private int _lateAttempts;

    public long Nanos { get; private set; } = run.MaxLagNanos;

    /// <summary>Records an attempt that is about to be retried.</summary>
    public void Add(IReadOnlyList<FinishedRun> attempt)
    {
        var isLate = attempt.SelectMany(each => each.Summary.Causes).Any(cause => cause.Kind == CauseKind.LoadLate);
        if (_isExplicit || !isLate)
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
