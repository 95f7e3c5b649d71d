using Testbed.Faults;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Specs;

namespace Testbed.Harness.Series.Shrinking;

/// <summary>A run with fewer faults, which needs no more time than they do.</summary>
internal static class ShortRun
{
    private const long CalmNanos = 3_000_000_000;
    private const long RecoveryNanos = 5_000_000_000;
    private const long WithoutFaultsNanos = 30_000_000_000;

    public static RunOptions Of(RunOptions run, IReadOnlyList<PlannedFault> faults)
    {
        var (placed, nanos) = Shorten(faults, run.DurationNanos);
        var spec = run.Spec.WithFaults([.. placed.Select(FaultText.Of)]);
        return run.With(spec.With(Flags.Duration, nanos));
    }

    /// <summary>
    /// The faults of the measured time, moved to its beginning, and how long that has to be: a while before
    /// the first one and behind the last.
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

    /// <summary>Null: it may last, or wait for its event, until the measured time ends.</summary>
    private static long? LatestEndOf(PlannedFault fault) =>
        fault.Trigger is { } trigger ? fault.HealAtNanos + trigger.WithinNanos + trigger.AfterNanos : fault.HealAtNanos;
}
