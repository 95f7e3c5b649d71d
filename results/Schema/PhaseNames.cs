namespace Testbed.Results;

/// <summary>The names of a run's phases in result files, and their classification.</summary>
public static class PhaseNames
{
    public const string Load = "load";

    /// <summary>The workload is running, but measurement has not started.</summary>
    public const string WarmUp = "warm-up";

    /// <summary>The part of the measurement phase before the first fault.</summary>
    public const string Steady = "steady";

    public const string Fault = "fault";

    /// <summary>The period in which faults remain active.</summary>
    public const string Degraded = "degraded";

    public const string Recovery = "recovery";

    /// <summary>Nodes are restarted with another build, one by one.</summary>
    public const string Upgrade = "upgrade";

    /// <summary>All faults have been healed, and operations succeed again.</summary>
    public const string Recovered = "recovered";

    /// <summary>The period after measurement ends.</summary>
    public const string Drain = "drain";

    /// <summary>A pseudo-phase that stands for all measured phases combined.</summary>
    public const string Measured = "measured";

    /// <summary>The phases that can occur during measurement, in chronological order.</summary>
    public static IReadOnlyList<string> OfMeasured { get; } =
        [Steady, Fault, Degraded, Recovery, Upgrade, Recovered];

    /// <summary>Returns true if the phase is included in the run's metrics.</summary>
    public static bool IsMeasured(string phase) => !IsBefore(phase) && phase != Drain;

    /// <summary>Returns true if the phase precedes measurement.</summary>
    public static bool IsBefore(string phase) => phase is Load or WarmUp;

    /// <summary>Returns true if time-series charts show the phase.</summary>
    public static bool IsShown(string phase) => phase is not (Load or Drain);
}
