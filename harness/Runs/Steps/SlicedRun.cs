using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Options.Parts;
using Testbed.Results;

namespace Testbed.Harness.Runs.Steps;

/// <summary>Handles the extra steps of a run whose load alternates with other runs in time slices.</summary>
internal sealed class SlicedRun(
    LoadSettings load, FaultPlan schedule, RoundKind round, SliceClock clock, ClusterWatch watch)
{
    /// <summary>
    /// The time before a kill or restart, and after a kill, during which a run does not yield its time slice.
    /// </summary>
    private const long AroundFaultNanos = 100_000_000;

    private const long IdleNanos = 500_000_000;
    private const long CatchUpTimeoutNanos = 5_000_000_000;

    private long _joinedNanos;

    /// <summary>Waits until the other runs are ready and this run's first time slice begins.</summary>
    public Task JoinAsync()
    {
        _joinedNanos = clock.NowNanos;
        clock.KeepsTurn = IsNearFault;
        return clock.Turns.JoinAsync(clock, watch.Cpu.OtherProcesses);
    }

    /// <summary>
    /// Waits until all runs have finished their load, so that this run's rebuild or final read does not disturb them.
    /// </summary>
    public async Task<SliceMetrics> LeaveAsync(CancellationToken cancel)
    {
        var loadNanos = Math.Min(clock.NowNanos - _joinedNanos, load.WarmupNanos + load.DurationNanos);
        await clock.PollAsync(SliceTurns.MeanSliceNanos, CatchUpTimeoutNanos, cancel)
            .UntilAsync(() => !IsNearFault(clock.NowNanos));

        clock.Turns.Leave(clock);
        await clock.Turns.Over.WaitAsync(cancel);
        var idleCpus = round.IsTrial ? await IdleCpusAsync(cancel) : null;
        return new SliceMetrics(clock.TurnCount, loadNanos / clock.TurnCount, idleCpus);
    }

    /// <summary>
    /// Returns true if the run must not yield its time slice. An election or rebuild that continued while the run's
    /// clock was paused would not be measured.
    /// </summary>
    private bool IsNearFault(long nowNanos)
    {
        var soon = nowNanos + AroundFaultNanos - watch.MeasuredFromNanos;
        foreach (var fault in schedule.Faults.Where(fault => fault.AtNanos <= soon))
        {
            var observed = watch.Tracker.Records.FirstOrDefault(record => record.Fault.Id == fault.Id)?.ObservedNanos;
            var isGoing = observed is null || nowNanos < observed + AroundFaultNanos;
            var isComingBack = fault.HealAtNanos <= soon && watch.CatchUp.CaughtUpNanos(fault.Id) is null;
            if (isGoing || isComingBack)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Measures the CPU usage of the idle nodes. Returns null if any node's CPU time is unknown.</summary>
    private async Task<double?> IdleCpusAsync(CancellationToken cancel)
    {
        var fromNanos = clock.NowNanos;
        var before = await NodeCpuSecondsAsync(cancel);
        await clock.DelayUntilAsync(fromNanos + IdleNanos, cancel);
        var after = await NodeCpuSecondsAsync(cancel);
        return (after - before) / ((clock.NowNanos - fromNanos) / 1e9);
    }

    private async Task<double?> NodeCpuSecondsAsync(CancellationToken cancel)
    {
        await watch.Sampler.SampleAsync(cancel);
        var rows = watch.Sampler.Last;
        return rows.Any(row => row.CpuSeconds is null) ? null : rows.Sum(row => row.CpuSeconds);
    }
}
