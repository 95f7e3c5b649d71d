using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Harness.Planning;

/// <summary>A phase and its start time, in nanoseconds since the measurement began.</summary>
internal readonly record struct PlannedPhase(string Name, long FromNanos);

/// <summary>Predicts the phases of a run, assuming that faults are applied and healed on schedule.</summary>
internal static class PlannedPhases
{
    /// <summary>How long the "fault" phase continues after the last fault of a group.</summary>
    public const long TransientNanos = 1_500_000_000;

    /// <summary>
    /// Returns the phases in order, omitting zero-length ones. The end of an upgrade cannot be predicted.
    /// </summary>
    public static IReadOnlyList<PlannedPhase> Of(
        FaultPlan plan, long warmupNanos, long durationNanos, long? upgradeFromNanos = null)
    {
        var phases = new List<PlannedPhase>();
        var lasting = plan.Faults.Where(fault => fault.OutlastsWarmUp).ToList();
        var early = lasting.Max(fault => (long?)Math.Min(0, fault.AtNanos - warmupNanos));
        var (inForce, applied) = (lasting.Count, early ?? long.MinValue);
        if (warmupNanos > 0)
        {
            phases.Add(new PlannedPhase(PhaseNames.WarmUp, -warmupNanos));
        }

        phases.Add(new PlannedPhase(First(early), 0));
        foreach (var (at, isUndo) in Events(plan).Where(e => e.At < durationNanos))
        {
            EndTransient(at);
            inForce += isUndo ? -1 : 1;
            if (!isUndo)
            {
                applied = at;
                if (phases[^1].Name is not (PhaseNames.Fault or PhaseNames.Recovery))
                {
                    Enter(PhaseNames.Fault, at);
                }
            }
            else
            {
                Enter(inForce == 0 ? PhaseNames.Recovered : PhaseNames.Recovery, at);
            }
        }

        EndTransient(durationNanos);
        if (upgradeFromNanos is { } upgrade)
        {
            Enter(PhaseNames.Upgrade, upgrade);
        }

        return phases;

        void EndTransient(long at)
        {
            if (phases[^1].Name == PhaseNames.Fault && at > applied + TransientNanos)
            {
                Enter(PhaseNames.Degraded, applied + TransientNanos);
            }
        }

        void Enter(string name, long at)
        {
            if (phases[^1].Name == name)
            {
                return;
            }

            if (phases[^1].FromNanos == at)
            {
                phases.RemoveAt(phases.Count - 1);
            }

            phases.Add(new PlannedPhase(name, at));
        }
    }

    /// <summary>Returns the phase with which the measurement begins.</summary>
    /// <param name="appliedNanos">The start of the last fault that outlasts the warm-up, relative to the start of the
    /// measurement. Null if there is none.</param>
    public static string First(long? appliedNanos) => appliedNanos switch
    {
        null => PhaseNames.Steady,
        > -TransientNanos => PhaseNames.Fault,
        _ => PhaseNames.Degraded,
    };

    private static IEnumerable<(long At, bool IsUndo)> Events(FaultPlan plan) => plan.Faults
        .Where(f => f.Phase == FaultPhase.Measured)
        .SelectMany(f => f.HealAtNanos is { } heal
            ? [(f.AtNanos, false), (heal, true)] : ((long, bool)[])[(f.AtNanos, false)])
        .Order();
}
