using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>The finest rows of a load with stages, in order: its constant stages, and the steps of its ramps.</summary>
internal sealed class StageSteps
{
    public StageSteps(Summary summary)
    {
        List<StageRow> steps = StageRow.Finest(summary.Stages ?? []);
        All = steps;
        Peak = steps.MaxBy(step => step.PlannedPerSecond);
        if (Peak is { KeptUp: false })
        {
            int last = LastBeforeLimit(steps[..steps.IndexOf(Peak)]);
            LastKeptUp = last < 0 ? null : steps[last];
            FirstBehind = steps[last + 1];
        }

        IsFaulted = FirstBehind is { LimitedBy: StageLimits.Store } behind && summary.Faults
            .Any(fault => fault.AppliedNs < behind.EndNs && (fault.HealedNs ?? long.MaxValue) > behind.StartNs);
        IsOverloadedWithoutFault = steps.FindLast(step => !step.KeptUp) is { } lastBehind
            && !summary.Faults.Any(fault => fault.AppliedNs < lastBehind.EndNs);
    }

    public IReadOnlyList<StageRow> All { get; }

    /// <summary>The first step with the highest rate. Null if the load has no stages.</summary>
    public StageRow? Peak { get; }

    /// <summary>The step from which goodput was mostly behind. Null if it kept up at the peak.</summary>
    public StageRow? FirstBehind { get; }

    /// <summary>The step before <see cref="FirstBehind"/>, or null if there is none.</summary>
    public StageRow? LastKeptUp { get; }

    /// <summary>The kind of operation that fell behind first at the limit.</summary>
    public LimitingKind LimitingKind => LimitingKind.Of(
        All.Where(step => step.StartNs >= FirstBehind?.StartNs && step.StartNs <= Peak?.StartNs));

    /// <summary>True if the store fell behind during a fault, and so has not shown its capacity.</summary>
    public bool IsFaulted { get; }

    /// <summary>True if some steps were behind, and no fault can have caused any of that.</summary>
    public bool IsOverloadedWithoutFault { get; }

    /// <summary>The highest rate per second that the store kept up with. Null if its limit was not found.</summary>
    public double? Capacity =>
        FirstBehind?.LimitedBy == StageLimits.Store && !IsFaulted ? LastKeptUp?.PlannedPerSecond : null;

    public bool HasRamp => All.Any(step => step.Step > 0);

    /// <summary>True if a rising ramp looked for the limit. A spike jumps over it, even between ramps.</summary>
    public bool RampsToLimit => FirstBehind is { } behind ? IsRising(behind) : All.Any(IsRising);

    public List<StageRow> Within(long fromNanos, long untilNanos) =>
        [.. All.Where(step => step.StartNs >= fromNanos && step.StartNs < untilNanos)];

    private bool IsRising(StageRow step) =>
        All.Last(each => each.Stage == step.Stage).PlannedPerSecond
        > All.First(each => each.Stage == step.Stage).PlannedPerSecond;

    /// <summary>
    /// Places the limit where the fewest steps contradict it, so that neither a brief stall below it nor a lucky step
    /// above it decides. Returns the index of the last step before the limit, or -1.
    /// </summary>
    private static int LastBeforeLimit(List<StageRow> steps)
    {
        (int last, int lead, int bestLead) = (-1, 0, 0);
        for (int i = 0; i < steps.Count; i++)
        {
            lead += steps[i].KeptUp ? 1 : -1;
            if (lead >= bestLead)
            {
                (last, bestLead) = (i, lead);
            }
        }

        return last;
    }
}
