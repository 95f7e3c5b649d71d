namespace Testbed.Results;

/// <summary>A local maximum of a load's rate, and the steps on which the rate comes down from it.</summary>
/// <param name="Top">The last step with the highest rate.</param>
/// <param name="StartNanos">The time from which the store was behind, or the start of the top if it kept up.</param>
/// <param name="Descent">The steps until the rate rises again. Empty if the load ends at its top.</param>
/// <param name="ProvenRate">The highest rate that the store is known to carry.</param>
internal sealed record LoadPeak(StageRow Top, long StartNanos, List<StageRow> Descent, double ProvenRate)
{
    public static List<LoadPeak> AllOf(IReadOnlyList<StageRow> stages)
    {
        var steps = StageRow.Finest(stages);
        var limiting = LimitingKind.Of(stages);
        List<LoadPeak> peaks = [];
        for (var first = 0; first < steps.Count;)
        {
            var top = EndOf(steps, first, (rate, next) => next >= rate);
            var last = EndOf(steps, top, (rate, next) => next <= rate);
            var start = top;
            while (start > first && !steps[start].KeptUp && WasOverloaded(steps[start - 1], steps[top]))
            {
                start--;
            }

            // The steps of a ramp are too short to prove their rate, and may have been lucky.
            var proven = steps[..top].Where(step => step is { Step: 0, KeptUp: true })
                .Select(step => step.PlannedPerSecond).Concat(steps.Select(limiting.CarriedIn)).Max();
            peaks.Add(new LoadPeak(steps[top], steps[start].StartNs, steps[(top + 1)..(last + 1)], proven));
            first = last + 1;
        }

        return peaks;
    }

    /// <summary>Joins each peak with the next one, if the store may have been overloaded in between.</summary>
    /// <param name="isBearable">Returns true if service was normal in a step.</param>
    public static List<LoadPeak> Joined(List<LoadPeak> peaks, Func<StageRow, bool> isBearable)
    {
        List<LoadPeak> joined = [];
        foreach (var peak in peaks)
        {
            if (joined is [.., var last] && peak.Descent.Count > 0 && last.FirstBearable(isBearable) is null)
            {
                joined[^1] = last with { Descent = [.. last.Descent, peak.Top, .. peak.Descent] };
            }
            else
            {
                joined.Add(peak);
            }
        }

        return joined;
    }

    /// <summary>
    /// Returns the first step of the descent that no longer overloads the store. If none is known to be low enough,
    /// returns the first with the lowest rate.
    /// </summary>
    public StageRow Relief(Func<StageRow, bool> isBearable) =>
        FirstBearable(isBearable) ?? Descent.MinBy(step => step.PlannedPerSecond)!;

    /// <summary>A stage that the harness held up only briefly has a far lower median than the top.</summary>
    private static bool WasOverloaded(StageRow step, StageRow top)
    {
        var wasHeldUp = step is { LimitedBy: StageLimits.Harness, Step: 0 }
            && step.OfferedP50Us < (top.OfferedP50Us ?? double.PositiveInfinity) / 2;
        return !step.KeptUp && !wasHeldUp;
    }

    private StageRow? FirstBearable(Func<StageRow, bool> isBearable) =>
        Descent.Find(step => step.PlannedPerSecond <= ProvenRate || isBearable(step));

    private static int EndOf(List<StageRow> steps, int first, Func<double, double, bool> goesOn)
    {
        var last = first;
        while (last + 1 < steps.Count && goesOn(steps[last].PlannedPerSecond, steps[last + 1].PlannedPerSecond))
        {
            last++;
        }

        return last;
    }
}
