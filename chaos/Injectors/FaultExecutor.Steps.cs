using Testbed.Faults;

namespace Testbed.Injectors;

/// <content>The executor either follows the plan's times, or a driver calls it for each step.</content>
public sealed partial class FaultExecutor
{
    /// <summary>Performs the waits of <c>--failover-wait</c>. Null if the plan keeps its times.</summary>
    public ScheduleWaiter? Waiter { get; init; }

    /// <summary>The executor of the measurement, which takes over the faults that outlast the warm-up.</summary>
    public FaultExecutor? Next { get; init; }

    /// <summary>The time by which waits have postponed the schedule.</summary>
    public long HeldNanos => Waiter?.HeldNanos ?? 0;

    public long OriginNanos => originNanos;

    public IReadOnlyList<PlannedFault> Planned => plan.Faults;

    /// <summary>
    /// Runs the whole plan. Cancellation leaves active faults in place, so always call <see cref="HealAllAsync"/>
    /// afterwards. With a <see cref="Waiter"/>, it completes only at the postponed end of the phase.
    /// </summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        // Faults run concurrently, so that a slow restart does not delay the next fault.
        await Task.WhenAll(plan.Faults.Select(fault => RunFaultAsync(fault, cancel)));
        if (Waiter is not null)
        {
            await WaitUntilAsync(EndNanos, cancel);
            await Waiter.AwaitRecoveryAsync(long.MaxValue, cancel);
        }
    }

    /// <summary>Returns the record of a step of a sequence that is due now.</summary>
    /// <param name="node">The node that the step hits, or null if that is unknown.</param>
    public FaultRecord RequestNow(PlannedFault fault, int? node) =>
        Request(fault with { AtNanos = nowNanos() - originNanos, HealAtNanos = null }) with { Node = node };

    /// <summary>Injects a step of a sequence. The record says whether that has succeeded.</summary>
    public Task<FaultRecord> InjectNowAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        ApplyAsync(RequestNow(fault, node), null, null, cancel);

    /// <summary>Heals a step of a sequence. After a failure, it may be called again.</summary>
    public Task<FaultRecord> HealNowAsync(FaultRecord record, CancellationToken cancel)
    {
        record = record with { HealRequestedNanos = record.HealRequestedNanos ?? nowNanos() };
        Update(record);
        return HealAsync(record, cancel);
    }

    private async Task RunFaultAsync(PlannedFault fault, CancellationToken cancel)
    {
        await WaitUntilAsync(() => originNanos + fault.AtNanos + HeldNanos, cancel);
        await (Waiter?.AwaitRecoveryAsync(fault.AtNanos, cancel) ?? Task.CompletedTask);
        fault = fault.Later(HeldNanos);
        var record = fault.Trigger is { } trigger
            ? await ApplyAtEventAsync(fault, trigger, cancel)
            : await ApplyAsync(Request(fault), null, null, cancel);
        if (record.State == FaultState.Applied && fault.OutlastsWarmUp && Next is { } next)
        {
            HandOver(record, next);
        }

        if (record is not { State: FaultState.Applied, HealRequestedNanos: { } heal })
        {
            return;
        }

        await WaitUntilAsync(heal, cancel);
        if (Waiter?.SuccessorLimitOf(fault) > 0)
        {
            await Waiter.AwaitSuccessorAsync(fault, cancel);
            var waited = nowNanos() - heal;
            heal += waited;
            record = record with { HealRequestedNanos = heal, PlannedHealNanos = record.PlannedHealNanos + waited };
            Update(record);
        }

        // Never schedule healing before the fault was observed. A restart has zero duration, so it is healed as soon as
        // the node has stopped.
        await HealAsync(record with { HealRequestedNanos = Math.Max(heal, record.ObservedNanos ?? 0) }, cancel);
    }

    /// <summary>Leaves the healing of a fault to another executor, whose own faults then avoid its node.</summary>
    private void HandOver(FaultRecord record, FaultExecutor next)
    {
        lock (_lock)
        {
            _records.Remove(record.Fault.Id);
        }

        lock (next._lock)
        {
            next._records[record.Fault.Id] = record;
        }

        if (record.Node is { } node)
        {
            _ = next._claims.Take([node], record.Fault);
        }
    }
}
