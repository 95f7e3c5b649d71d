using Testbed.Faults;

namespace Testbed.Injectors;

/// <summary>
/// Performs the waits of <c>--failover-wait</c> in a schedule with fixed times, and adds up the time that they take. A
/// node stays down until it has a successor, and later faults and the end wait for the recovery.
/// </summary>
/// <param name="limitNanos">The longest wait. If 0, only faults with a limit of their own wait.</param>
/// <param name="mayFailOver">False if the cluster elects no leader.</param>
public sealed class ScheduleWaiter(
    FaultPlan plan, long limitNanos, bool mayFailOver, Func<long> nowNanos, TimeProvider time)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    private readonly List<PlannedFault> _faults = [.. plan.Faults.Where(fault => fault.Phase == FaultPhase.Measured)];
    private readonly Lock _lock = new();
    private long _heldNanos;
    private long _sinceNanos;
    private volatile int _waits;

    /// <summary>Returns the number of successful operations so far.</summary>
    public required Func<long> Successes { get; init; }

    /// <summary>Returns true if each primary that a fault has taken away has a successor.</summary>
    public required Func<bool> HasSuccessor { get; init; }

    /// <summary>Given the id of a fault, returns true if there is nothing left to wait for.</summary>
    public required Func<int, bool> HasRecovered { get; init; }

    public bool IsHolding => _waits > 0;

    /// <summary>The time for which the schedule has waited so far. Overlapping waits count once.</summary>
    public long HeldNanos
    {
        get
        {
            lock (_lock)
            {
                return _heldNanos + (IsHolding ? nowNanos() - _sinceNanos : 0);
            }
        }
    }

    /// <summary>The most time that the waits can add to the schedule.</summary>
    public long MaxNanos => _faults.Sum(fault => RecoveryLimitOf(fault) + SuccessorLimitOf(fault)) + limitNanos;

    /// <summary>Returns for how long the healing of a fault waits for a successor.</summary>
    internal long SuccessorLimitOf(PlannedFault fault) =>
        mayFailOver && fault.Kind is { TakesAway: true, EndsAtOnce: false }
            ? Math.Max(fault.FailoverWaitNanos, limitNanos) : 0;

    /// <summary>Waits until the nodes have recovered from the faults that the plan heals by the given time.</summary>
    internal Task AwaitRecoveryAsync(long atNanos, CancellationToken cancel)
    {
        // An earlier fault has already waited for those that the plan heals before it.
        var previous = _faults.Select(each => each.AtNanos).Where(at => at < atNanos).DefaultIfEmpty().Max();
        var healed = _faults.FindAll(each => each.Kind.TakesAway && RecoveryLimitOf(each) > 0
            && each.HealAtNanos > previous && each.HealAtNanos <= atNanos);
        var deadline = nowNanos() + healed.Select(RecoveryLimitOf).DefaultIfEmpty().Max();
        return HoldAsync(() => healed.TrueForAll(each => HasRecovered(each.Id)), deadline, cancel);
    }

    internal async Task AwaitSuccessorAsync(PlannedFault fault, CancellationToken cancel)
    {
        var deadline = nowNanos() + SuccessorLimitOf(fault);
        await HoldAsync(HasSuccessor, deadline, cancel);

        // One success is enough, since other faults of the schedule may let many operations fail.
        var before = Successes();
        await HoldAsync(() => Successes() > before, deadline, cancel);
    }

    private long RecoveryLimitOf(PlannedFault fault) => Math.Max(fault.ReadyWaitNanos, limitNanos);

    private async Task HoldAsync(Func<bool> isOver, long deadline, CancellationToken cancel)
    {
        CountWaits(1);
        try
        {
            while (!isOver() && nowNanos() < deadline)
            {
                await Task.Delay(Poll, time, cancel);
            }
        }
        finally
        {
            CountWaits(-1);
        }
    }

    private void CountWaits(int change)
    {
        lock (_lock)
        {
            _heldNanos = HeldNanos;
            _sinceNanos = nowNanos();
            _waits += change;
        }
    }
}
