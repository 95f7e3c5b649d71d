using Testbed.Faults;

namespace Testbed.Harness.Options.Parts;

/// <summary>The options that disturb a run: faults, or a rolling upgrade.</summary>
internal sealed class FaultSettings(RunSpec spec)
{
    public FaultRequest Request => new()
    {
        Kill = spec.Get(Flags.Kill),
        KillRole = spec.Get(Flags.KillRole),
        KillAtNanos = spec.Find(Flags.KillAt),
        RestartAtNanos = spec.Find(Flags.RestartAt),
        NoRestart = spec.Get(Flags.NoRestart),
        Pause = spec.Get(Flags.Pause),
        PauseAtNanos = spec.Find(Flags.PauseAt),
        ResumeAtNanos = spec.Find(Flags.ResumeAt),
        Faults = spec.Get(Flags.Fault),
    };

    /// <summary>The level of <c>--chaos</c>, or null if there are no random faults.</summary>
    public ChaosLevel? Chaos => ChaosLevel.All.FirstOrDefault(level => level.Name == spec.Get(Flags.Chaos));

    /// <summary>The number of failovers to cause, or 0 if the faults follow a schedule.</summary>
    public int Failovers => spec.Find(Flags.Failovers) ?? (Trigger is null ? 0 : 1);

    /// <summary>The fault that causes each failover, unless there is a trigger.</summary>
    public FaultKind FailoverBy => FaultKinds.Find(spec.Get(Flags.FailoverBy))!;

    /// <summary>True if the user set <c>--failover-by</c> other than by an environment variable.</summary>
    public bool IsFailoverByMeant => spec.IsMeant(Flags.FailoverBy);

    /// <summary>The shell command that causes each failover, or null if a fault does.</summary>
    public string? Trigger => spec.Get(Flags.Trigger);

    /// <summary>True if the run has faults, including random ones that have not been drawn yet.</summary>
    public bool AreAsked => !Request.IsEmpty || Chaos is not null || Failovers > 0;

    /// <summary>The limit of each wait for a successor or a recovery, or 0 if the schedule does not wait.</summary>
    public long FailoverWaitNanos => AreAsked ? spec.Get(Flags.FailoverWait) : 0;

    /// <summary>The value of <c>--failover-wait</c> even if there are no faults, or null if it is not set.</summary>
    public long? GivenWaitNanos => spec.Find(Flags.FailoverWait);

    /// <summary>True if the user set <c>--failover-wait</c> other than by an environment variable.</summary>
    public bool IsWaitMeant => spec.IsMeant(Flags.FailoverWait);

    /// <summary>True if each failover also waits for the application of <c>--app</c>.</summary>
    public bool HasApp => spec.Has(Flags.App);

    public bool AllowOutage => spec.Get(Flags.AllowOutage);

    public string? UpgradeTo => spec.Get(Flags.UpgradeTo);

    /// <summary>
    /// The start of the upgrade relative to the start of the measurement, or null without an upgrade.
    /// </summary>
    public long? UpgradeAtNanos => UpgradeTo is null ? null : spec.Get(Flags.Duration) / 6;

    /// <summary>Returns true if the whole schedule or one of its faults may wait, and so prolong the run.</summary>
    public bool MayWait(FaultPlan schedule) =>
        FailoverWaitNanos > 0 || schedule.Faults.Any(fault => fault.FailoverWaitNanos > 0 || fault.ReadyWaitNanos > 0);
}
