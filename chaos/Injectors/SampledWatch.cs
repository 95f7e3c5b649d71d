using Testbed.Faults;

namespace Testbed.Injectors;

/// <summary>Answers the waits of <c>--failover-wait</c> from the run's samples, without probes of its own.</summary>
/// <param name="successes">Returns the number of successful operations so far.</param>
/// <param name="hasSuccessor">Returns true if a node without a fault leads.</param>
/// <param name="hasRecovered">Given the id of a fault, returns true if there is nothing left to wait for.</param>
public sealed class SampledWatch(
    Func<long> nowNanos, TimeProvider time, Func<long> successes, Func<bool> hasSuccessor, Func<int, bool> hasRecovered)
    : IScheduleWatch
{
    public TimeSpan Poll { get; } = TimeSpan.FromMilliseconds(20);

    public Task<Obstacle?> CheckAsync(StepWait wait, CancellationToken cancel)
    {
        var isReached = wait.For == Milestone.Successor ? hasSuccessor() : wait.CaughtUpFrom.All(hasRecovered);
        return Task.FromResult(isReached ? null : Obstacle.NotYet);
    }

    /// <summary>One success is enough, since other faults of the schedule may let many operations fail.</summary>
    public async Task<bool> AwaitServiceAsync(long steadyNanos, long deadline, CancellationToken cancel)
    {
        var before = successes();
        while (successes() <= before && nowNanos() < deadline)
        {
            await Task.Delay(Poll, time, cancel);
        }

        return successes() > before;
    }
}
