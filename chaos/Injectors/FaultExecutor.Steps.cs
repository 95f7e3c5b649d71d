using Testbed.Faults;

namespace Testbed.Injectors;

/// <content>The order within a step: its waits, its fault and the healing.</content>
public sealed partial class FaultExecutor
{
    private static readonly TimeSpan HealRetry = TimeSpan.FromSeconds(1);

    /// <summary>After a failover that failed, the load continues until this much service has shown the end.</summary>
    private static readonly StepWait EndOfOutage = new(StepStage.AfterHealing, Milestone.Service)
    {
        SteadyNanos = 1_000_000_000,
    };

    /// <summary>Performs the waits of the steps. It is required if the plan has any, or is a sequence.</summary>
    public ScheduleWaiter? Waiter { get; init; }

    /// <summary>The reason why a sequence ended early, or null.</summary>
    public ScheduleStop? Stop { get; private set; }

    /// <summary>The time by which waits have postponed the schedule. A sequence has no times to postpone.</summary>
    public long HeldNanos => plan.IsSequence ? 0 : Waiter?.HeldNanos ?? 0;

    /// <summary>
    /// Runs the whole plan. Cancellation leaves active faults in place, so always call <see cref="HealAllAsync"/>
    /// afterwards. A plan with a <see cref="FaultPlan.LastWait"/> completes only at the postponed end of the phase.
    /// </summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        if (plan.SequenceFromNanos is { } from)
        {
            await WaitUntilAsync(originNanos + from, cancel);
            foreach (var fault in plan.Faults.TakeWhile(_ => Stop is null))
            {
                await RunStepAsync(fault, cancel);
            }
        }
        else
        {
            // Faults run concurrently, so that a slow restart does not delay the next fault.
            await Task.WhenAll(plan.Faults.Select(async fault =>
            {
                await WaitUntilAsync(() => originNanos + fault.AtNanos + HeldNanos, cancel);
                await RunStepAsync(fault, cancel);
            }));
        }

        if (plan.LastWait is { } last)
        {
            await WaitUntilAsync(EndNanos, cancel);
            await AwaitAsync([last], cancel);
        }
    }

    private static List<StepWait> WaitsOf(PlannedFault fault, StepStage stage) =>
        [.. fault.Waits.Where(wait => wait.Stage == stage)];

    private async Task RunStepAsync(PlannedFault fault, CancellationToken cancel)
    {
        await AwaitAsync(WaitsOf(fault, StepStage.BeforeFault), cancel);
        if (plan.IsSequence && nowNanos() >= EndNanos)
        {
            Stop ??= new ScheduleStop.OutOfTime();
        }

        if (Stop is not null)
        {
            return;
        }

        var record = await BeginAsync(fault, cancel);
        if (record.State == FaultState.Applied && (plan.IsSequence || record.HealRequestedNanos is not null))
        {
            record = await AwaitHealTimeAsync(record, cancel);
            record = await HealPatientlyAsync(record, cancel);
        }

        var isHealed = record is { State: FaultState.Healed, IsRefuted: false };
        if (!plan.IsSequence)
        {
            return;
        }

        if (!isHealed)
        {
            // A fault without an effect explains an expired wait. A failed healing does not.
            Stop = record.IsRefuted || Stop is null ? new ScheduleStop.FaultFailed(record) : Stop;
        }
        else if (Stop is ScheduleStop.WaitExpired)
        {
            await AwaitAsync([EndOfOutage with { LimitNanos = fault.Waits.Max(wait => wait.LimitNanos) }], cancel);
        }
        else
        {
            await AwaitAsync(WaitsOf(fault, StepStage.AfterHealing), cancel);
        }
    }

    private async Task<FaultRecord> BeginAsync(PlannedFault fault, CancellationToken cancel)
    {
        if (plan.IsSequence)
        {
            var node = await Waiter!.Watch.BeginStepAsync(fault, cancel);
            var step = Request(fault with { AtNanos = nowNanos() - originNanos, HealAtNanos = null });
            return await ApplyAsync(step with { Node = node }, null, null, cancel);
        }

        fault = fault.Later(HeldNanos);
        return fault.Trigger is { } trigger
            ? await ApplyAtEventAsync(fault, trigger, cancel)
            : await ApplyAsync(Request(fault), null, null, cancel);
    }

    private async Task<FaultRecord> AwaitHealTimeAsync(FaultRecord record, CancellationToken cancel)
    {
        var heal = record.HealRequestedNanos ?? nowNanos();
        await WaitUntilAsync(heal, cancel);
        var waits = WaitsOf(record.Fault, StepStage.BeforeHealing);
        if (waits.Count > 0 || plan.IsSequence)
        {
            await AwaitAsync(waits, cancel);
            var waited = nowNanos() - heal;
            heal += waited;
            record = record with { HealRequestedNanos = heal, PlannedHealNanos = record.PlannedHealNanos + waited };
            Update(record);
        }

        // Never schedule healing before the fault was observed. A restart has zero duration, so it is healed as soon as
        // the node has stopped.
        return record with { HealRequestedNanos = Math.Max(heal, record.ObservedNanos ?? 0) };
    }

    private async Task<FaultRecord> HealPatientlyAsync(FaultRecord record, CancellationToken cancel)
    {
        var deadline = Math.Min(nowNanos() + record.Fault.HealPatienceNanos, EndNanos);
        record = await HealAsync(record, cancel);
        while (record.State == FaultState.NotHealed && nowNanos() < deadline)
        {
            await Task.Delay(HealRetry, _time, cancel);
            record = await HealAsync(record, cancel);
        }

        return record;
    }

    private async Task AwaitAsync(List<StepWait> waits, CancellationToken cancel)
    {
        if (waits.Count == 0)
        {
            return;
        }

        var expired = await Waiter!.AwaitAsync(waits, plan.IsSequence ? EndNanos : long.MaxValue, cancel);
        Stop ??= expired;
    }
}
