using Testbed.Faults;

namespace Testbed.Simulator;

/// <summary>Lays out the phases of a fault plan consecutively, because a simulation has only one fault phase.</summary>
internal static class PhasesInLine
{
    private const long WhileNanos = 2_000_000_000;

    /// <summary>
    /// Maps all faults onto one timeline. A fault without a heal time ends with its phase, or with the measured phase
    /// if it outlasts the warm-up.
    /// </summary>
    public static FaultPlan Of(FaultPlan plan)
    {
        if (plan.Faults.All(fault => fault.Phase == FaultPhase.Measured))
        {
            return plan;
        }

        var faults = new List<PlannedFault>();
        var from = 0L;
        var measured = plan.Faults.Where(fault => fault.Phase == FaultPhase.Measured)
            .Select(EndNanos).DefaultIfEmpty().Max();
        foreach (var phase in plan.Faults.GroupBy(fault => fault.Phase).OrderBy(phase => phase.Key))
        {
            var length = phase.Max(fault => EndNanos(fault));
            faults.AddRange(phase.Select(fault => fault with
            {
                Phase = FaultPhase.Measured,
                AtNanos = from + fault.AtNanos,
                HealAtNanos = from + (fault.OutlastsWarmUp ? length + measured : fault.HealAtNanos ?? length),
            }));
            from += length;
        }

        return plan with { Faults = faults };
    }

    public static long EndMicros(FaultPlan plan) =>
        plan.Faults.Count == 0 ? 0 : plan.Faults.Max(fault => EndNanos(fault)) / 1_000;

    // Allow extra time for faults without a heal time, and for membership changes to complete.
    private static long EndNanos(PlannedFault fault) => (fault.HealAtNanos ?? fault.AtNanos)
        + (fault.HealAtNanos is null || fault.Kind.IsMembership ? WhileNanos : 0);
}
