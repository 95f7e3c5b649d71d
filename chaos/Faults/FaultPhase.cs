namespace Testbed.Faults;

/// <summary>The phases of a run in which a fault can occur, in chronological order.</summary>
public enum FaultPhase : sbyte
{
    Load = -2,

    /// <summary>The workload is running, but measurement has not started.</summary>
    WarmUp = -1,

    /// <summary>The measurement period. Most faults occur in this phase.</summary>
    Measured = 0,

    /// <summary>The period after measurement, in which nodes catch up and every key is read back.</summary>
    Drain = 1,
}

/// <summary>The names of the phases in plans, and the time window for faults in each phase.</summary>
public static class FaultPhases
{
    // The load and drain phases have no fixed duration, so their faults must be scheduled within this limit.
    private const long OpenNanos = 60_000_000_000;

    private static readonly (FaultPhase Phase, string Name)[] Names =
    [
        (FaultPhase.Load, "load"), (FaultPhase.WarmUp, "warm-up"), (FaultPhase.Measured, "measured"),
        (FaultPhase.Drain, "drain"),
    ];

    public static string NameOf(FaultPhase phase) => Array.Find(Names, each => each.Phase == phase).Name;

    /// <summary>Returns the phase with the given name, or null if there is none. The hyphen is optional.</summary>
    public static FaultPhase? Find(string name)
    {
        var place = Array.FindIndex(Names, each => each.Name == name
            || each.Name.Replace("-", "", StringComparison.Ordinal) == name);
        return place < 0 ? null : Names[place].Phase;
    }

    /// <summary>
    /// Returns the length of the period in which a phase's faults can be scheduled, and a phrase that describes that
    /// period in error messages.
    /// </summary>
    public static (long Nanos, string Words) SpanOf(FaultPhase phase, FaultLimits limits)
    {
        var nanos = IsOpen(phase) ? OpenNanos
            : phase == FaultPhase.WarmUp ? limits.WarmupNanos : limits.DurationNanos;
        var length = DurationText.Format(nanos);
        return (nanos, phase == FaultPhase.Measured ? $"the {length} measurement phase"
            : $"the {(IsOpen(phase) ? $"first {length} of the" : length)} {NameOf(phase)} phase");
    }

    /// <summary>Returns true if the phase's duration is not known in advance.</summary>
    public static bool IsOpen(FaultPhase phase) => phase is FaultPhase.Load or FaultPhase.Drain;
}
