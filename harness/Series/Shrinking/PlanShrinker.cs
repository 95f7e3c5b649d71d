using Testbed.Faults;

namespace Testbed.Harness.Series.Shrinking;

/// <summary>The outcome of one attempt to reproduce a symptom with a fault plan.</summary>
internal enum TryOutcome
{
    Shown,
    NotShown,

    /// <summary>The runs were inconclusive, so the plan may or may not reproduce the symptom.</summary>
    Inconclusive,

    /// <summary>The time budget ran out, or the user interrupted the search.</summary>
    Stopped,
}

/// <summary>A plan that was tried, and how many of its conclusive runs showed the symptom.</summary>
internal sealed record TriedPlan(IReadOnlyList<PlannedFault> Faults, int Runs, int Shown)
{
    /// <summary>True if the plan was dropped early because its runs were inconclusive.</summary>
    public bool IsAbandoned { get; init; }
}

/// <summary>
/// Minimizes a fault plan by delta debugging: removes ever smaller chunks of faults, and keeps each removal that still
/// reproduces the symptom. Real runs are not deterministic, so a plan is ruled out only after several conclusive runs
/// without the symptom.
/// </summary>
internal sealed class PlanShrinker(int tries, Func<IReadOnlyList<PlannedFault>, Task<TryOutcome>> tryOnce)
{
    /// <summary>True if the search stopped before all plans were tried.</summary>
    public bool WasStopped { get; private set; }

    /// <summary>
    /// True if a smaller plan was neither confirmed nor ruled out, because its runs were inconclusive.
    /// </summary>
    public bool HasUntestedPlans { get; private set; }

    /// <summary>
    /// Returns the smallest fault plan that reproduced the symptom. Returns the original plan if the symptom could not
    /// be reproduced at all.
    /// </summary>
    /// <param name="suspected">Returns the faults to try first, once the whole plan has shown the symptom.</param>
    public async Task<TriedPlan> ShrinkAsync(
        IReadOnlyList<PlannedFault> whole, Func<IReadOnlyList<PlannedFault>?>? suspected = null)
    {
        var first = await TryUntilShownAsync(whole);
        if (first.Shown == 0)
        {
            return first;
        }

        var smallest = await FewerAsync(first, suspected?.Invoke());
        return await ConfirmAsync(smallest);
    }

    /// <summary>Minimizes a plan that is known to reproduce the symptom.</summary>
    /// <param name="suspected">A subset of the faults that is likely to reproduce the symptom. It is tried
    /// first.</param>
    public async Task<TriedPlan> FewerAsync(TriedPlan best, IReadOnlyList<PlannedFault>? suspected = null)
    {
        if (suspected is { Count: > 0 } && suspected.Count < best.Faults.Count
            && await TryUntilShownAsync(suspected) is { Shown: > 0 } part)
        {
            best = part;
        }

        // Delta debugging: first try removing all faults, then halve the chunk size on each pass. Later faults are
        // removed first, because that also shortens the following runs.
        for (var size = best.Faults.Count; size >= 1; size /= 2)
        {
            for (var end = best.Faults.Count; end > 0 && !WasStopped; end -= size)
            {
                var fewer = await TryUntilShownAsync([.. best.Faults.Take(end - size), .. best.Faults.Skip(end)]);
                HasUntestedPlans |= fewer.IsAbandoned;
                if (fewer.Shown > 0)
                {
                    best = fewer;
                }
            }
        }

        return best;
    }

    /// <summary>Uses a plan's remaining tries to measure how often it reproduces the symptom.</summary>
    public async Task<TriedPlan> ConfirmAsync(TriedPlan plan)
    {
        while (HasTriesLeft(plan))
        {
            plan = await OnceMoreAsync(plan);
        }

        return plan;
    }

    public async Task<TriedPlan> TryUntilShownAsync(IReadOnlyList<PlannedFault> faults)
    {
        var plan = new TriedPlan(faults, 0, 0);
        while (plan.Shown == 0 && HasTriesLeft(plan))
        {
            plan = await OnceMoreAsync(plan);
        }

        return plan;
    }

    public bool HasTriesLeft(TriedPlan plan) => plan.Runs < tries && !plan.IsAbandoned && !WasStopped;

    public async Task<TriedPlan> OnceMoreAsync(TriedPlan plan)
    {
        var outcome = await tryOnce(plan.Faults);
        WasStopped = outcome == TryOutcome.Stopped;
        return outcome switch
        {
            TryOutcome.Shown => plan with { Runs = plan.Runs + 1, Shown = plan.Shown + 1 },
            TryOutcome.NotShown => plan with { Runs = plan.Runs + 1 },
            TryOutcome.Inconclusive => plan with { IsAbandoned = true },
            _ => plan,
        };
    }
}
