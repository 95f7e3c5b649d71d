using Testbed.Faults;
using static Testbed.Injectors.ScheduleStop;

namespace Testbed.Injectors;

/// <summary>Performs the waits of a schedule's steps, and adds up the time that they take.</summary>
public sealed class ScheduleWaiter(IScheduleWatch watch, Func<long> nowNanos, TimeProvider time)
{
    private readonly Lock _lock = new();
    private long _heldNanos;
    private long _sinceNanos;
    private volatile int _waits;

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

    internal IScheduleWatch Watch => watch;

    /// <summary>Performs waits in order, until a required one expires. Returns that expiry, or null.</summary>
    /// <param name="endNanos">The time at which all waits expire.</param>
    internal async Task<WaitExpired?> AwaitAsync(IEnumerable<StepWait> waits, long endNanos, CancellationToken cancel)
    {
        CountWaits(1);
        try
        {
            var deadline = endNanos;
            foreach (var wait in waits)
            {
                if (wait.LimitNanos is { } limit)
                {
                    deadline = Math.Min(nowNanos() + limit, endNanos);
                }

                if (await AwaitOneAsync(wait, deadline, cancel) is { } expired && wait.IsRequired)
                {
                    return expired with { IsAtEnd = nowNanos() >= endNanos };
                }
            }

            return null;
        }
        finally
        {
            CountWaits(-1);
        }
    }

    private async Task<WaitExpired?> AwaitOneAsync(StepWait wait, long deadline, CancellationToken cancel)
    {
        while (true)
        {
            var isService = wait.For == Milestone.Service;
            if (!isService && await PollAsync(wait, deadline, cancel) is { } obstacle)
            {
                return new WaitExpired(wait, wait.For, obstacle, IsAtEnd: false);
            }

            var since = nowNanos();
            var mustServe = isService || wait.SteadyNanos > 0;
            if (mustServe && !await watch.AwaitServiceAsync(wait.SteadyNanos, deadline, cancel))
            {
                return new WaitExpired(wait, Milestone.Service, Obstacle.NotYet, IsAtEnd: false);
            }

            // The milestone must outlast the service. A switchover may take the old primary down after the handover.
            if (isService || !mustServe || await watch.CheckAsync(wait, cancel) is null)
            {
                await watch.ReachedAsync(wait, since, cancel);
                return null;
            }
        }
    }

    /// <summary>Checks until the milestone is reached. Returns the last obstacle if the deadline is first.</summary>
    private async Task<Obstacle?> PollAsync(StepWait wait, long deadline, CancellationToken cancel)
    {
        var obstacle = await watch.CheckAsync(wait, cancel);
        while (obstacle is { IsFinal: false } && nowNanos() < deadline)
        {
            await Task.Delay(watch.Poll, time, cancel);
            obstacle = await watch.CheckAsync(wait, cancel);
        }

        return obstacle;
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
