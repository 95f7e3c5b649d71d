using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;

namespace Testbed.Harness.Series.Shrinking;

/// <summary>A shortened run that injects only a subset of the original faults.</summary>
internal sealed record ShortRun(IReadOnlyList<PlannedFault> Faults, long DurationNanos, long FailoverWaitNanos)
{
    private const long CalmNanos = 3_000_000_000;
    private const long RecoveryNanos = 5_000_000_000;
    private const long WithoutFaultsNanos = 30_000_000_000;

    /// <param name="cutAtNanos">The time at which the original run can be cut off, or null to keep its end.</param>
    public static ShortRun Of(
        LoadSettings load, long failoverWaitNanos, IReadOnlyList<PlannedFault> faults, long? cutAtNanos = null)
    {
        // Moving a fault would change the stage that it meets.
        var keepsTimes = load.Shape.HasStages;
        var end = keepsTimes ? load.DurationNanos : Math.Min(load.DurationNanos, cutAtNanos ?? long.MaxValue);
        var ending = faults.Select(fault =>
            fault.Phase == FaultPhase.Measured && fault.HealAtNanos > end ? fault with { HealAtNanos = end } : fault);
        var (placed, nanos) = keepsTimes ? (faults, end) : Shorten([.. ending], end);
        return new ShortRun(placed, nanos, failoverWaitNanos);
    }

    public RunSpec ApplyTo(RunSpec spec)
    {
        spec = spec.WithFaults([.. Faults.Select(FaultText.Of)]);
        if (FailoverWaitNanos > 0)
        {
            // The printed command must name a wait that was only derived from --kill.
            spec = spec.With(Flags.FailoverWait, FailoverWaitNanos);
        }

        return spec.With(Flags.Duration, DurationNanos);
    }

    /// <summary>
    /// Shifts the faults of the measured phase towards its start. Returns them with a duration that leaves a margin
    /// before the first fault and after the last.
    /// </summary>
    internal static (IReadOnlyList<PlannedFault> Faults, long DurationNanos) Shorten(
        IReadOnlyList<PlannedFault> faults, long durationNanos)
    {
        var measured = faults.Where(fault => fault.Phase == FaultPhase.Measured).ToList();
        if (measured.Count == 0)
        {
            return (faults, Math.Min(durationNanos, WithoutFaultsNanos));
        }

        var early = Math.Max(0, measured.Min(fault => fault.AtNanos) - CalmNanos);
        var end = measured.Max(fault => LatestEndOf(fault) + RecoveryNanos ?? durationNanos);
        return (
            [.. faults.Select(fault => fault.Phase == FaultPhase.Measured ? fault.Later(-early) : fault)],
            Math.Min(end, durationNanos) - early);
    }

    /// <summary>
    /// Returns the latest time a fault can end. Returns null if it can last, or wait for its trigger, until the
    /// measurement ends.
    /// </summary>
    private static long? LatestEndOf(PlannedFault fault) =>
        fault.Trigger is { } trigger ? fault.HealAtNanos + trigger.WithinNanos + trigger.AfterNanos : fault.HealAtNanos;
}
