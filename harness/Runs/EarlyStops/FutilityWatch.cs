using Testbed.Harness.Clusters;
using Testbed.Harness.Runs.Measurements;
using Testbed.Operations;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Runs.EarlyStops;

/// <summary>Stops a long run early when it is certain to be VOID, so that the user does not have to wait.</summary>
internal sealed class FutilityWatch(
    ICluster cluster, LoadSource load, PhaseTracker faults, RunRecording recording, long warmupNanos, bool allowsOutage)
{
    public const string OverloadAdvice = "if the store is overloaded, lower --rate or --clients, or raise --timeout";

    private const long PatienceNanos = 15_000_000_000;
    private const long IntervalNanos = 1_000_000_000;

    /// <summary>
    /// The number of failures required before an operation type counts as always failing. An infrequent operation type
    /// may fail a few times by chance.
    /// </summary>
    private const int MinFailures = 20;

    /// <summary>
    /// Returns null if the load ran to completion. Otherwise cancels <paramref name="end"/> and returns the causes. The
    /// list is empty if the client or nodes exited, since those failures are reported elsewhere.
    /// </summary>
    public async Task<IReadOnlyList<Cause>?> WatchAsync(Task running, CancellationTokenSource end)
    {
        var clock = recording.Clock;
        var begun = clock.NowNanos;
        while (true)
        {
            var pause = clock.DelayUntilAsync(clock.NowNanos + IntervalNanos, end.Token);
            await Task.WhenAny(running, pause);
            if (running.IsCompleted || end.IsCancellationRequested)
            {
                return null;
            }

            if (clock.NowNanos - begun >= PatienceNanos && Look(clock.NowNanos - begun) is { } causes)
            {
                await end.CancelAsync();
                return causes;
            }
        }
    }

    private List<Cause>? Look(long elapsedNanos)
    {
        if (load.Client.Fault is not null)
        {
            return [];
        }

        // After a fault, the failures may be temporary.
        if (faults.Records.Any(fault => fault.TookEffect))
        {
            return null;
        }

        if (cluster.HasTooFewLeft)
        {
            return [];
        }

        var failing = recording.Recorder.AlwaysFailing(MinFailures).Select(OperationNames.Of).ToList();
        var mayBeWarmingUp = elapsedNanos < warmupNanos + IntervalNanos;
        if (failing.Count == 0 || allowsOutage || mayBeWarmingUp)
        {
            return null;
        }

        var detail = Invariant($"no {string.Join(" or ", failing)} succeeded in the first {elapsedNanos / 1e9:F0} s; ")
            + OverloadAdvice;
        return failing.ConvertAll(name => new Cause(CauseKind.NeverSucceeded, detail) { Operation = name });
    }
}
