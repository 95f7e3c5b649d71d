using Testbed.Faults;
using Testbed.Injectors;

namespace Testbed.Harness.Runs.Chaos;

/// <summary>
/// Executes the faults of each phase of a run. Listeners expect times relative to the start of the measurement, so the
/// times of faults in other phases are shifted to that origin.
/// </summary>
/// <param name="log">Receives every state change of a fault.</param>
/// <param name="guard">Holds back faults that the cluster would not survive. Null if an outage is allowed.</param>
/// <param name="healed">Called with the fault id and node when a load-phase fault is healed, since
/// <paramref name="log"/> is notified of those only later.</param>
/// <param name="time">The time provider for delays, or null for the system clock.</param>
internal sealed class PhaseFaults(
    FaultPlan plan, INodeControl nodes, Func<long> nowNanos, IFaultLog log, ToleranceGuard? guard,
    Action<int, int> healed, TimeProvider? time = null)
{
    private readonly EarlyLog _early = new(healed);

    /// <inheritdoc cref="FaultExecutor.LeaderAsync"/>
    public Func<CancellationToken, Task<int?>>? LeaderAsync { get; init; }

    /// <inheritdoc cref="FaultExecutor.ClaimsToLead"/>
    public Func<int, bool>? ClaimsToLead { get; init; }

    /// <summary>
    /// Returns true if the phase has faults, in which case nodes may restart and reset their traffic counters.
    /// </summary>
    public bool AreIn(FaultPhase phase) => plan.Faults.Any(fault => fault.Phase == phase);

    /// <summary>Creates the executor for the faults scheduled in the measurement phase.</summary>
    public FaultExecutor Measured(long fromNanos, long untilNanos = long.MaxValue, ScheduleWaiter? waiter = null)
    {
        var part = plan with { Faults = PlanOf(FaultPhase.Measured, 0).Faults };
        return ExecutorOf(part, fromNanos, log, untilNanos, waiter);
    }

    /// <summary>
    /// Returns true if a required fault of the measurement phase is missing from the given fault records.
    /// </summary>
    public bool IsOneMissing(IReadOnlyList<FaultRecord> came) =>
        plan.Faults.Any(fault => fault is { Phase: FaultPhase.Measured, IfPossible: false }
            && !came.Any(record => record.Fault.Id == fault.Id));

    /// <summary>
    /// Loads the records while injecting the load-phase faults. The faults are logged later, once the start time of the
    /// measurement phase is known.
    /// </summary>
    public Task<T> LoadAsync<T>(Func<Task<T>> load, CancellationToken cancel) =>
        BesideAsync(FaultPhase.Load, nowNanos(), _early, load, cancel);

    /// <summary>Runs the warm-up faults. Those that outlast the warm-up pass to the measurement's executor.</summary>
    public async Task WarmUpAsync(long fromNanos, FaultExecutor measured, CancellationToken cancel)
    {
        var measuredFromNanos = measured.OriginNanos;
        foreach (var record in _early.Updates)
        {
            log.Updated(record with
            {
                Fault = record.Fault.Later(record.RequestedNanos - record.Fault.AtNanos - measuredFromNanos),
            });
        }

        var part = PlanOf(FaultPhase.WarmUp, fromNanos - measuredFromNanos);
        var executor = ExecutorOf(part, measuredFromNanos, log, measuredFromNanos, next: measured);
        await executor.RunAsync(cancel);
        await executor.HealAllAsync(cancel);
    }

    /// <summary>Runs the final read while injecting the drain-phase faults.</summary>
    public Task<T> DrainAsync<T>(long measuredFromNanos, Func<Task<T>> drain, CancellationToken cancel) =>
        BesideAsync(FaultPhase.Drain, measuredFromNanos, log, drain, cancel);

    /// <summary>Injects the faults of a phase until its work completes, then heals any that are still active.</summary>
    private async Task<T> BesideAsync<T>(
        FaultPhase phase, long originNanos, IFaultLog told, Func<Task<T>> work, CancellationToken cancel)
    {
        if (!AreIn(phase))
        {
            return await work();
        }

        var part = PlanOf(phase, nowNanos() - originNanos);
        var executor = ExecutorOf(part, originNanos, told);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var faults = executor.RunAsync(end.Token);
        try
        {
            return await work();
        }
        finally
        {
            await end.CancelAsync();
            await faults.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!cancel.IsCancellationRequested)
            {
                await executor.HealAllAsync(cancel);
                TellRest(part, executor.Records, originNanos, told);
            }
        }
    }

    /// <summary>Logs the faults that were not yet due when the phase ended.</summary>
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

    private FaultExecutor ExecutorOf(
        FaultPlan part, long originNanos, IFaultLog told, long endNanos = long.MaxValue,
        ScheduleWaiter? waiter = null, FaultExecutor? next = null) =>
        new(part, nodes, nowNanos, told, originNanos, time, guard)
        {
            EndNanos = endNanos, Waiter = waiter, Next = next, LeaderAsync = LeaderAsync, ClaimsToLead = ClaimsToLead,
        };

    private FaultPlan PlanOf(FaultPhase phase, long laterNanos) => new()
    {
        Seed = plan.Seed,
        Faults = [.. plan.Faults.Where(f => f.Phase == phase).Select(f => f.Later(laterNanos))],
    };

    /// <summary>Buffers fault updates in order.</summary>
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
