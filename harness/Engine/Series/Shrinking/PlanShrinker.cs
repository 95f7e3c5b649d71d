using Testbed.Faults;

namespace Testbed.Harness.Series.Shrinking;

/// <summary>What one try of a plan said about the symptom.</summary>
internal enum TryOutcome
{
    Shown,
    NotShown,

    /// <summary>The runs proved nothing, so the plan may or may not show it.</summary>
    Inconclusive,

    /// <summary>The budget is spent, or the user has interrupted the search.</summary>
    Stopped,
}

/// <summary>A plan that was tried, and how many of its conclusive runs showed the symptom.</summary>
internal sealed record TriedPlan(IReadOnlyList<PlannedFault> Faults, int Runs, int Shown)
{
    /// <summary>The plan was given up before all its tries were made, since its runs proved nothing.</summary>
    public bool IsAbandoned { get; init; }
}

/// <summary>
/// Looks for the fewest faults that still show a symptom, by trying. Real runs are never quite alike, so a plan is
/// ruled out only after several conclusive runs without the symptom.
/// </summary>
internal sealed class PlanShrinker(int tries, Func<IReadOnlyList<PlannedFault>, Task<TryOutcome>> tryOnce)
{
    /// <summary>The search had to stop before everything was tried.</summary>
    public bool WasStopped { get; private set; }

    /// <summary>A smaller plan was neither confirmed nor ruled out, since its runs proved nothing.</summary>
    public bool HasUntestedPlans { get; private set; }

    /// <summary>The smallest plan that showed the symptom. If the whole plan does not, that comes back.</summary>
    public async Task<TriedPlan> ShrinkAsync(IReadOnlyList<PlannedFault> whole)
    {
        var first = await TryUntilShownAsync(whole).ConfigureAwait(false);
        if (first.Shown == 0)
        {
            return first;
        }

        var smallest = await FewerAsync(first).ConfigureAwait(false);
        return await ConfirmAsync(smallest).ConfigureAwait(false);
    }

    /// <summary>The smallest part of a plan that is known to show the symptom.</summary>
    /// <param name="suspected">A part that is likely to show it too, and is tried first.</param>
    public async Task<TriedPlan> FewerAsync(TriedPlan best, IReadOnlyList<PlannedFault>? suspected = null)
    {
        if (suspected?.Count < best.Faults.Count
            && await TryUntilShownAsync(suspected).ConfigureAwait(false) is { Shown: > 0 } part)
        {
            best = part;
        }

        // Delta debugging: drop all, then longer runs of faults before shorter ones.
        for (var size = best.Faults.Count; size >= 1; size /= 2)
        {
            var start = 0;
            while (start < best.Faults.Count && !WasStopped)
            {
                var fewer = await TryUntilShownAsync([.. best.Faults.Take(start), .. best.Faults.Skip(start + size)])
                    .ConfigureAwait(false);
                HasUntestedPlans |= fewer.IsAbandoned;
                if (fewer.Shown > 0)
                {
                    best = fewer;
                }
                else
                {
                    start += size;
                }
            }
        }

        return best;
    }

    /// <summary>Makes the remaining tries of a plan, to say how often it shows the symptom.</summary>
    public async Task<TriedPlan> ConfirmAsync(TriedPlan plan)
    {
        while (HasTriesLeft(plan))
        {
            plan = await OnceMoreAsync(plan).ConfigureAwait(false);
        }

        return plan;
    }

    private async Task<TriedPlan> TryUntilShownAsync(IReadOnlyList<PlannedFault> faults)
    {
        var plan = new TriedPlan(faults, 0, 0);
        while (plan.Shown == 0 && HasTriesLeft(plan))
        {
            plan = await OnceMoreAsync(plan).ConfigureAwait(false);
        }

        return plan;
    }

    public bool HasTriesLeft(TriedPlan plan) => plan.Runs < tries && !plan.IsAbandoned && !WasStopped;

    public async Task<TriedPlan> OnceMoreAsync(TriedPlan plan)
    {
        var outcome = await tryOnce(plan.Faults).ConfigureAwait(false);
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
