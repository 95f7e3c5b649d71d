using Testbed.Faults;

namespace Testbed.Injectors;

/// <summary>The reason why a sequence of steps ended early. Another fault could have taken the store down.</summary>
public abstract record ScheduleStop
{
    private ScheduleStop()
    {
    }

    /// <summary>The measurement was over before the next step.</summary>
    public sealed record OutOfTime : ScheduleStop;

    /// <summary>A fault was not applied, had no effect, or was not healed.</summary>
    public sealed record FaultFailed(FaultRecord Record) : ScheduleStop;

    /// <summary>A wait ended without its milestone.</summary>
    /// <param name="Missing">The milestone that was missing. A complete cluster may also have to serve.</param>
    /// <param name="IsAtEnd">True if the end of the measurement cut the wait short.</param>
    public sealed record WaitExpired(StepWait Wait, Milestone Missing, Obstacle Obstacle, bool IsAtEnd) : ScheduleStop;
}
