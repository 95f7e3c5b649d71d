using Testbed.Faults;

namespace Testbed.Injectors;

/// <summary>The reason why a milestone has not been reached.</summary>
public record Obstacle
{
    public static Obstacle NotYet { get; } = new();

    /// <summary>True if further waiting is pointless.</summary>
    public bool IsFinal { get; init; }

    /// <summary>A clause for the user, or null if there is nothing to add to the milestone's name.</summary>
    public virtual string? Words => null;
}

/// <summary>Observes the cluster for the steps of a schedule that wait.</summary>
public interface IScheduleWatch
{
    /// <summary>The pause between two checks.</summary>
    TimeSpan Poll { get; }

    /// <summary>Checks once for a successor or a complete cluster. Returns null if the milestone is reached.</summary>
    Task<Obstacle?> CheckAsync(StepWait wait, CancellationToken cancel);

    /// <summary>Returns true once the cluster has served for a period that began before the deadline.</summary>
    Task<bool> AwaitServiceAsync(long steadyNanos, long deadline, CancellationToken cancel) =>
        throw new NotSupportedException("this schedule does not wait for service");

    /// <summary>Prepares a step of a sequence. Returns the node that it hits, or null if that is unknown.</summary>
    Task<int?> BeginStepAsync(PlannedFault fault, CancellationToken cancel) => Task.FromResult<int?>(null);

    /// <summary>Reports that a wait has succeeded.</summary>
    /// <param name="sinceNanos">The time from which the milestone has held.</param>
    Task ReachedAsync(StepWait wait, long sinceNanos, CancellationToken cancel) => Task.CompletedTask;
}
