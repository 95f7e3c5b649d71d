namespace Testbed.Faults;

/// <summary>
/// Generates a random fault schedule from a run's seed. It works with any fault kinds, and keeps the number of
/// unavailable nodes within the cluster's tolerance.
/// </summary>
public static class RandomSchedule
{
    // Separates this random stream from the one that resolves the plan's targets.
    private const ulong Stream = 0x6368616F73UL;
    private const long Step = 100_000_000;

    // The time allowed for a node to recover before it counts as available again.
    private const long ComebackNanos = 2_000_000_000;

    // The run starts with a fault-free baseline period and ends with a recovery period.
    private const long MaxCalmNanos = 5_000_000_000;
    private const long MaxRecoveryNanos = 10_000_000_000;

    /// <summary>
    /// Returns the faults in chronological order, or an empty list if the measurement phase is too short. The same
    /// arguments give the same faults on any machine. Throws <see cref="FaultPlanException"/> if the phase needs more
    /// faults than a plan can have.
    /// </summary>
    /// <param name="kinds">The fault kinds to choose from.</param>
    /// <param name="limits">The cluster's limits. If an outage is allowed, one extra node may be down.</param>
    public static IReadOnlyList<PlannedFault> Draw(
        ChaosLevel level, IReadOnlyList<FaultKind> kinds, FaultLimits limits, ulong seed)
    {
        var random = new FaultRandom(seed ^ Stream);
        var faults = new List<PlannedFault>();
        var under = new List<PlannedFault>();
        var end = Round(limits.DurationNanos - Math.Min(limits.DurationNanos / 5, MaxRecoveryNanos));
        var at = Round(Math.Min(limits.DurationNanos / 10, MaxCalmNanos));
        while (kinds.Count > 0 && at < end)
        {
            var kind = kinds[random.Below(kinds.Count)];
            var lasts = kind.EndsAtOnce ? 1 : Math.Min(Between(random, level.Length), end - at);
            under.RemoveAll(fault => BackAt(fault) <= at);
            var pause = Between(random, level.Gap);
            if (Target(kind, under, limits, random) is { } target)
            {
                if (faults.Count == FaultPlan.MaxFaults)
                {
                    throw TooLong(at);
                }

                faults.Add(FaultText.Parse($"{kind}:any@0s", limits.Described).First with
                {
                    Id = faults.Count + 1,
                    Target = target,
                    AtNanos = at,
                    HealAtNanos = at + lasts,
                    IfPossible = true,
                });
                under.Add(faults[^1]);
                pause += level.IsOneAtATime ? Round(lasts) : 0;
            }

            at += pause;
        }

        return faults;
    }

    /// <summary>Advises a duration with a tenth to spare, because another seed spaces its faults differently.</summary>
    private static FaultPlanException TooLong(long coveredNanos)
    {
        const long Hour = 3_600_000_000_000;
        var advised = coveredNanos / 10 * 9;
        advised -= advised > Hour ? advised % Hour : advised % Step;
        return new FaultPlanException(
            FormattableString.Invariant($"--chaos: this run needs more than the {FaultPlan.MaxFaults:N0} faults that a plan can have; ")
            + $"use --duration {DurationText.Format(advised)} or less, or a milder level");
    }

    /// <summary>
    /// Chooses a target given the active faults. Returns null if the cluster cannot take another fault.
    /// </summary>
    private static FaultTarget? Target(
        FaultKind kind, List<PlannedFault> under, FaultLimits limits, FaultRandom random)
    {
        var max = limits.Tolerance + (limits.AllowOutage ? 1 : 0);
        if (under.Count >= limits.Nodes || (kind.TakesAway && under.Count(f => f.Kind.TakesAway) >= max))
        {
            return null;
        }

        if (limits.HasLeader)
        {
            // When the fault is applied, a follower target resolves to a follower that has no other active fault.
            return under.Exists(f => f.Target == FaultTarget.Leader) || random.Below(2) == 0
                ? FaultTarget.Follower : FaultTarget.Leader;
        }

        var free = Enumerable.Range(0, limits.Nodes).Select(FaultTarget.Node).Where(node =>
            under.TrueForAll(f => f.Target != node || FaultPairs.GoTogether(f.Kind, kind))).ToList();
        return free.Count == 0 ? null : free[random.Below(free.Count)];
    }

    private static long BackAt(PlannedFault fault) =>
        fault.HealAtNanos!.Value + (fault.Kind.TakesAway ? ComebackNanos : 0);

    private static long Between(FaultRandom random, (long Min, long Max) span) =>
        span.Min + (random.Below((int)((span.Max - span.Min) / Step) + 1) * Step);

    private static long Round(long nanos) => nanos / Step * Step;
}
