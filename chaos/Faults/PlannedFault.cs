namespace Testbed.Faults;

/// <summary>One fault of a plan. Times are nanoseconds since its phase began.</summary>
public sealed record PlannedFault
{
    /// <summary>The fault's one-based number in the plan, ordered by <see cref="AtNanos"/>.</summary>
    public required int Id { get; init; }

    public required FaultKind Kind { get; init; }
    public required FaultTarget Target { get; init; }
    public required long AtNanos { get; init; }

    /// <summary>
    /// The time at which to heal the fault. If null, it is healed at the end of its phase, unless it
    /// <see cref="OutlastsWarmUp"/>.
    /// </summary>
    public long? HealAtNanos { get; init; }

    public FaultPhase Phase { get; init; }

    /// <summary>True if the fault begins in the warm-up and lasts until the measurement ends.</summary>
    public bool OutlastsWarmUp => Phase == FaultPhase.WarmUp && HealAtNanos is null;

    /// <summary>
    /// True if the run remains valid even when the fault has no effect. This is set for random faults, because a long
    /// random schedule usually contains some faults that cannot be applied at their scheduled time.
    /// </summary>
    public bool IfPossible { get; init; }

    /// <summary>
    /// The event that the fault waits for, starting at <see cref="AtNanos"/>. The start and heal times both shift by
    /// the time spent waiting. If null, the fault starts at its planned time.
    /// </summary>
    public FaultTrigger? Trigger { get; init; }

    /// <summary>
    /// The longest time beyond <see cref="HealAtNanos"/> for which the fault waits until another node leads. If 0, only
    /// the run's <c>--failover-wait</c> can prolong it.
    /// </summary>
    public long FailoverWaitNanos { get; init; }

    /// <summary>
    /// The longest time for which later faults wait until a deleted Pod's replacement is Ready. The planner derives it
    /// from the Pods, so it is not stored with a schedule.
    /// </summary>
    public long ReadyWaitNanos { get; init; }

    /// <summary>The argument values, in the order of <c>Kind.Arguments</c>.</summary>
    public IReadOnlyList<double> Amounts { get; init; } = [];

    /// <summary>The damage to apply. Set only for <see cref="FaultKinds.Corrupt"/>.</summary>
    public Corruption? Corruption { get; init; }

    /// <summary>
    /// True if the fault prevents most other faults from targeting the same node while it is active. False for
    /// maintenance actions and for faults on the links between groups.
    /// </summary>
    public bool OccupiesNode => !Kind.IsAction && Target is { IsGroup: false, IsAgainstOthers: false };

    /// <summary>True if the simulator does not support this fault.</summary>
    public bool NeedsRealNodes => Trigger is not null || Target.IsAgainstOthers || FailoverWaitNanos > 0;

    /// <summary>The arguments in <c>--fault</c> syntax, omitting those with default values.</summary>
    public string Asked => Corruption?.ToString() ?? string.Join(
        ' ', Kind.Arguments.Where(argument => this[argument] != argument.Default)
            .Select(argument => argument.With(argument.Writes(this[argument]))));

    /// <summary>Gets the value of an argument, or its default if it is not set.</summary>
    public double this[FaultArgument argument]
    {
        get
        {
            var place = Kind.Arguments.ToList().IndexOf(argument);
            return place >= 0 && place < Amounts.Count ? Amounts[place] : argument.Default;
        }
    }

    /// <summary>The time until the fault must be healed. Set only during injection; null means no limit.</summary>
    public long? RemainingNanos { get; init; }

    /// <summary>
    /// Returns the timeout for confirming that the fault took effect, shortened if necessary so that it expires before
    /// the fault is due to be healed.
    /// </summary>
    /// <param name="minimum">The minimum time needed to observe the effect, such as the delay of a slow link.</param>
    public TimeSpan EvidenceTimeout(TimeSpan usual, TimeSpan minimum = default)
    {
        // Reserve 10% of the remaining time for the last poll and for recording the result.
        const double UsableShare = 0.9;
        var usableNanos = RemainingNanos * UsableShare ?? double.PositiveInfinity;
        var nanos = Math.Min(usual.TotalNanoseconds, Math.Max(usableNanos, minimum.TotalNanoseconds));
        return TimeSpan.FromMilliseconds(Math.Round(nanos / 1e6));
    }

    public bool Equals(PlannedFault? other) =>
        other is not null && Id == other.Id && Kind == other.Kind && Target == other.Target
        && AtNanos == other.AtNanos && HealAtNanos == other.HealAtNanos
        && Phase == other.Phase && IfPossible == other.IfPossible && Amounts.SequenceEqual(other.Amounts)
        && Corruption == other.Corruption && Trigger == other.Trigger && FailoverWaitNanos == other.FailoverWaitNanos;

    /// <summary>Returns a copy with the start and heal times delayed by the given amount.</summary>
    public PlannedFault Later(long nanos) => this with { AtNanos = AtNanos + nanos, HealAtNanos = HealAtNanos + nanos };

    public override int GetHashCode() => Id;
}
