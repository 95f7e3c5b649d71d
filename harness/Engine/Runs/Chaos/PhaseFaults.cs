using Testbed.Faults;
using Testbed.Injectors;

namespace Testbed.Harness.Runs.Chaos;

/// <summary>
/// The faults of a run by its phases. Whoever follows them counts from the beginning of the measured time, so
/// those of other phases are told as if they had been planned from there.
/// </summary>
/// <param name="log">Told of every step.</param>
/// <param name="guard">Holds back what the cluster would not survive; null where an outage is allowed.</param>
/// <param name="healed">
/// Told a fault's id and its node where it is undone before <paramref name="log"/> is told.
/// </param>
/// <param name="time">What delays wait on; null for the system's.</param>
internal sealed class PhaseFaults(
    FaultPlan plan, INodeControl nodes, Func<long> nowNanos, IFaultLog log, ToleranceGuard? guard,
    Action<int, int> healed, TimeProvider? time = null)
{
    private readonly EarlyLog _early = new(healed);

    /// <summary>True for a phase in which nodes may begin anew, and count from zero what they send.</summary>
    public bool AreIn(FaultPhase phase) => plan.Faults.Any(fault => fault.Phase == phase);

    /// <summary>What carries out the faults of the measured time.</summary>
    public FaultExecutor Measured(long fromNanos, long untilNanos = long.MaxValue) =>
        ExecutorOf(PlanOf(FaultPhase.Measured, 0), fromNanos, log, untilNanos);

    /// <summary>True when one that has to come in the measured time is not among those that came.</summary>
    public bool IsOneMissing(IReadOnlyList<FaultRecord> came) =>
        plan.Faults.Any(fault => fault is { Phase: FaultPhase.Measured, IfPossible: false }
            && !came.Any(record => record.Fault.Id == fault.Id));

    /// <summary>
    /// Loads the records under the faults of that phase. They are told once the measured time is known.
    /// </summary>
    public Task<T> LoadAsync<T>(Func<Task<T>> load, CancellationToken cancel) =>
        BesideAsync(FaultPhase.Load, nowNanos(), _early, load, cancel);

    /// <summary>Runs the faults of the warm-up, which are over before the measured time begins.</summary>
    public async Task WarmUpAsync(long fromNanos, long measuredFromNanos, CancellationToken cancel)
    {
        foreach (var record in _early.Updates)
        {
            log.Updated(record with
            {
                Fault = record.Fault.Later(record.RequestedNanos - record.Fault.AtNanos - measuredFromNanos),
            });
        }

        var part = PlanOf(FaultPhase.WarmUp, fromNanos - measuredFromNanos);
        var executor = ExecutorOf(part, measuredFromNanos, log, measuredFromNanos);
        await executor.RunAsync(cancel).ConfigureAwait(false);
        await executor.HealAllAsync(cancel).ConfigureAwait(false);
    }

    /// <summary>Reads back what was written under the faults of that phase.</summary>
    public Task<T> DrainAsync<T>(long measuredFromNanos, Func<Task<T>> drain, CancellationToken cancel) =>
        BesideAsync(FaultPhase.Drain, measuredFromNanos, log, drain, cancel);

    /// <summary>
    /// Does the work of a phase that lasts as long as that takes; then what is in force is undone.
    /// </summary>
    private async Task<T> BesideAsync<T>(
        FaultPhase phase, long originNanos, IFaultLog told, Func<Task<T>> work, CancellationToken cancel)
    {
        if (!AreIn(phase))
        {
            return await work().ConfigureAwait(false);
        }

        var part = PlanOf(phase, nowNanos() - originNanos);
        var executor = ExecutorOf(part, originNanos, told);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var faults = executor.RunAsync(end.Token);
        try
        {
            return await work().ConfigureAwait(false);
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
            await faults.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!cancel.IsCancellationRequested)
            {
                await executor.HealAllAsync(cancel).ConfigureAwait(false);
                TellRest(part, executor.Records, originNanos, told);
            }
        }
    }

    /// <summary>Tells of faults whose turn did not come before the phase was over.</summary>
    private static void TellRest(
        FaultPlan part, IReadOnlyList<FaultRecord> records, long originNanos, IFaultLog told)
    {
        var done = records.Where(record => record.State != FaultState.Requested)
            .Select(record => record.Fault.Id).ToHashSet();
        foreach (var fault in part.Faults.Where(fault => !done.Contains(fault.Id)))
        {
            told.Updated(new FaultRecord
            {
                Fault = fault,
                State = fault.IfPossible ? FaultState.Requested : FaultState.NotApplied,
                RequestedNanos = originNanos + fault.AtNanos,
                Evidence = $"{FaultPhases.NameOf(fault.Phase)} ended before the fault was due",
            });
        }
    }

    private FaultExecutor ExecutorOf(FaultPlan part, long originNanos, IFaultLog told, long endNanos = long.MaxValue) =>
        new(part, nodes, nowNanos, told, originNanos, time, guard) { EndNanos = endNanos };

    private FaultPlan PlanOf(FaultPhase phase, long laterNanos) => plan with
    {
        Faults = [.. plan.Faults.Where(f => f.Phase == phase).Select(f => f.Later(laterNanos))],
    };

    /// <summary>Keeps all that is told, in order.</summary>
    private sealed class EarlyLog(Action<int, int> healed) : IFaultLog
    {
        public List<FaultRecord> Updates { get; } = [];

        public void Updated(FaultRecord record)
        {
            Updates.Add(record);
            if (record is { State: FaultState.Healed, Node: { } node })
            {
                healed(record.Fault.Id, node);
            }
        }
    }
}
