using Testbed.Faults;

namespace Testbed.Injectors;

/// <summary>
/// Holds a fault schedule while the cluster fails over or recovers. Everything later in the schedule, including its
/// end, is postponed by the time held.
/// </summary>
/// <param name="limitNanos">The maximum length of one wait. The schedule then continues regardless. If 0, the schedule
/// waits only for the successors of faults that have a limit of their own.</param>
/// <param name="successes">Returns the number of successful operations so far.</param>
/// <param name="hasRecovered">Given the id of a healed fault, returns true if the cluster has recovered.</param>
public sealed class ScheduleHold(
    long limitNanos, Func<long> nowNanos, TimeProvider time, Func<long> successes, Func<int, bool> hasRecovered)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private long _heldNanos;
    private long _sinceNanos;
    private volatile int _waits;

    public bool IsHolding => _waits > 0;

    /// <summary>The time for which the schedule has been held so far. Overlapping waits count once.</summary>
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

    /// <summary>Returns true if a node without a fault leads. Null if the cluster elects no leader.</summary>
    public Func<bool>? HasSuccessor { get; init; }

    /// <summary>Returns the longest possible hold: a wait before and during each fault, and one at the end.</summary>
    public long MaxNanos(FaultPlan plan) => limitNanos + plan.Faults.Sum(fault => limitNanos + LimitOf(fault));

    /// <summary>Returns true if the fault is healed only once there is a successor.</summary>
    internal bool Prolongs(PlannedFault fault) =>
        HasSuccessor is not null && fault.Kind is { TakesAway: true, EndsAtOnce: false } && LimitOf(fault) > 0;

    /// <summary>Waits until there is a successor, and an operation has succeeded since.</summary>
    internal Task AwaitSuccessorAsync(PlannedFault fault, CancellationToken cancel) =>
        HoldAsync(LimitOf(fault), async deadline =>
        {
            await PollAsync(HasSuccessor!, deadline, cancel);
            var before = successes();
            await PollAsync(() => successes() > before, deadline, cancel);
        });

    /// <summary>Waits until the cluster has recovered from the faults, whose ids may change during the wait.</summary>
    internal Task AwaitRecoveryAsync(Func<IEnumerable<int>> faults, CancellationToken cancel) =>
        HoldAsync(limitNanos, deadline => PollAsync(() => faults().All(hasRecovered), deadline, cancel));

    private long LimitOf(PlannedFault fault) => Math.Max(fault.FailoverWaitNanos, limitNanos);

    private async Task PollAsync(Func<bool> isDone, long deadline, CancellationToken cancel)
    {
        while (!isDone() && nowNanos() < deadline)
        {
            await Task.Delay(Poll, time, cancel);
        }
    }

    private async Task HoldAsync(long maxNanos, Func<long, Task> waitUntil)
    {
        CountWaits(1);
        try
        {
            await waitUntil(nowNanos() + maxNanos);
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
