namespace Testbed.Faults;

/// <summary>A state of the cluster for which a step of a schedule can wait.</summary>
public enum Milestone : byte
{
    /// <summary>Another node has taken the role of the node that the step hit.</summary>
    Successor,

    /// <summary>The load's operations succeed.</summary>
    Service,

    /// <summary>All nodes are ready, and none claims a role that it has lost.</summary>
    CompleteCluster,
}

/// <summary>The places in a step at which it can wait.</summary>
public enum StepStage : byte
{
    BeforeFault,
    BeforeHealing,
    AfterHealing,
}

/// <summary>One wait of a step.</summary>
public sealed record StepWait(StepStage Stage, Milestone For)
{
    /// <summary>The longest wait. If null, the wait gets the rest of the time of the stage's previous wait.</summary>
    public long? LimitNanos { get; init; }

    /// <summary>For how long the cluster must have served. If 0, one success is service.</summary>
    public long SteadyNanos { get; init; }

    /// <summary>True if the schedule stops when the wait expires. The step's fault is healed even then.</summary>
    public bool IsRequired { get; init; }

    /// <summary>The ids of the faults from which the nodes must have caught up.</summary>
    public IReadOnlyList<int> CaughtUpFrom { get; init; } = [];
}

/// <summary>Adds the waits of <c>--failover-wait</c> to a schedule with fixed times.</summary>
public static class StepWaits
{
    /// <summary>
    /// Returns a plan in which a node stays down until it has a successor, and in which later faults and the end wait
    /// for the recovery.
    /// </summary>
    /// <param name="limitNanos">The longest wait. If 0, only faults with a limit of their own wait.</param>
    /// <param name="mayFailOver">False if the cluster elects no leader.</param>
    public static FaultPlan AddTo(FaultPlan plan, long limitNanos, bool mayFailOver)
    {
        var measured = plan.Faults.Where(fault => fault.Phase == FaultPhase.Measured).ToList();
        return plan with
        {
            Faults = [.. plan.Faults.Select(fault => fault.Phase == FaultPhase.Measured ? Waiting(fault) : fault)],
            LastWait = RecoveryBy(long.MaxValue),
        };

        PlannedFault Waiting(PlannedFault fault)
        {
            List<StepWait> waits = [RecoveryBy(fault.AtNanos)];
            var limit = Math.Max(fault.FailoverWaitNanos, limitNanos);
            if (mayFailOver && fault.Kind is { TakesAway: true, EndsAtOnce: false } && limit > 0)
            {
                waits.Add(new StepWait(StepStage.BeforeHealing, Milestone.Successor) { LimitNanos = limit });
                waits.Add(new StepWait(StepStage.BeforeHealing, Milestone.Service));
            }

            return fault with { Waits = waits };
        }

        // An earlier fault has already waited for those that the plan heals before it.
        StepWait RecoveryBy(long atNanos)
        {
            var previous = measured.Select(each => each.AtNanos).Where(at => at < atNanos).DefaultIfEmpty().Max();
            var healed = measured.Where(
                each => each.Kind.TakesAway && each.HealAtNanos > previous && each.HealAtNanos <= atNanos);
            return new StepWait(StepStage.BeforeFault, Milestone.CompleteCluster)
            {
                LimitNanos = limitNanos, CaughtUpFrom = [.. healed.Select(each => each.Id)],
            };
        }
    }

    /// <summary>Returns the most time that the waits can add to a schedule with fixed times.</summary>
    public static long MaxNanos(FaultPlan plan) =>
        plan.Faults.SelectMany(fault => fault.Waits).Append(plan.LastWait).Sum(wait => wait?.LimitNanos ?? 0);
}
