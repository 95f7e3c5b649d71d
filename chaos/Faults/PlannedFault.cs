namespace Testbed.Faults;

/// <summary>One fault of a plan. Times are nanoseconds since its phase began.</summary>
public sealed record PlannedFault
{
    /// <summary>Number within the plan, from 1, in order of <see cref="AtNanos"/>.</summary>
    public required int Id { get; init; }

    public required FaultKind Kind { get; init; }
    public required FaultTarget Target { get; init; }
    public required long AtNanos { get; init; }

    /// <summary>
    /// When to undo it; null leaves it until everything is healed at the end of its phase.
    /// </summary>
    public long? HealAtNanos { get; init; }

    /// <summary>The part of the run in which it comes.</summary>
    public FaultPhase Phase { get; init; }

    /// <summary>
    /// The run counts also where it had no effect, as with faults that nobody chose: with many of them one
    /// always comes at a bad time.
    /// </summary>
    public bool IfPossible { get; init; }

    /// <summary>
    /// The event that it waits for from <see cref="AtNanos"/> on. Both of its times move by as long as it waited.
    /// Null: it comes by the clock.
    /// </summary>
    public FaultTrigger? Trigger { get; init; }

    /// <summary>Values of the kind's arguments, in their order.</summary>
    public IReadOnlyList<double> Amounts { get; init; } = [];

    /// <summary>Of <see cref="FaultKinds.Corrupt"/> alone.</summary>
    public Corruption? Corruption { get; init; }

    /// <summary>It keeps most other faults away from its node. Actions and faults between nodes do not.</summary>
    public bool OccupiesNode => !Kind.IsAction && Target is { IsGroup: false, IsAgainstOthers: false };

    /// <summary>The simulator cannot carry it out.</summary>
    public bool NeedsRealNodes => Trigger is not null || Target.IsAgainstOthers;

    /// <summary>Its arguments as they are written, those that were not said left out.</summary>
    public string Asked => Corruption?.ToString() ?? string.Join(
        ' ', Kind.Arguments.Where(argument => this[argument] != argument.Default)
            .Select(argument => argument.With(argument.Writes(this[argument]))));

    /// <summary>The value of an argument of its kind, or that argument's default.</summary>
    public double this[FaultArgument argument]
    {
        get
        {
            var place = Kind.Arguments.ToList().IndexOf(argument);
            return place >= 0 && place < Amounts.Count ? Amounts[place] : argument.Default;
        }
    }

    public bool Equals(PlannedFault? other) =>
        other is not null && Id == other.Id && Kind == other.Kind && Target == other.Target
        && AtNanos == other.AtNanos && HealAtNanos == other.HealAtNanos
        && Phase == other.Phase && IfPossible == other.IfPossible && Amounts.SequenceEqual(other.Amounts)
        && Corruption == other.Corruption && Trigger == other.Trigger;

    /// <summary>The fault with its beginning and its end moved by so long.</summary>
    public PlannedFault Later(long nanos) => this with { AtNanos = AtNanos + nanos, HealAtNanos = HealAtNanos + nanos };

    public override int GetHashCode() => Id;
}
