using Testbed.Faults;
using Testbed.Harness.Runs;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Series.Shrinking;

/// <summary>Repeats a run with subsets of its faults, and keeps the latest run that reproduced the symptom.</summary>
/// <param name="shown">A run that already showed the symptom. The caller keeps ownership of its files.</param>
internal sealed class Repeater(RunSeries series, RunOptions run, Func<Summary, bool> shows, FinishedRun? shown = null)
{
    private FinishedRun? _repeat;
    private int _repeats;

    public IReadOnlyList<PlannedFault> Whole { get; } = run.CompilePlan().Faults;

    /// <summary>The newest run that showed the symptom. Those before it had as many faults or more.</summary>
    public FinishedRun? Shown => _repeat ?? shown;

    /// <summary>
    /// The faults that took effect in <see cref="Shown"/>. Valid only while that is a run of the whole plan.
    /// </summary>
    public IReadOnlyList<PlannedFault> Suspected =>
        Shown is null ? Whole : [.. Whole.IntersectBy(AppliedIn(Shown.Summary), fault => fault.Id)];

    public Task<TryOutcome> TryWithinBudgetAsync(IReadOnlyList<PlannedFault> faults) =>
        series.IsOver ? Task.FromResult(TryOutcome.Stopped) : TryAsync(faults);

    public async Task<TryOutcome> TryAsync(IReadOnlyList<PlannedFault> faults)
    {
        if (series.Cancel.IsCancellationRequested)
        {
            return TryOutcome.Stopped;
        }

        // The whole plan runs unchanged, so that nothing but chance can keep the symptom from showing.
        var options = faults.Count == Whole.Count ? run : ShortRun.Of(run, faults);
        _repeats++;
        var step = new SeriesStep(Invariant($"repeat {_repeats}: {faults.Count} of {Whole.Count} faults"), options)
        {
            IsConclusive = summary => shows(summary) || SeriesStep.IsJudged(summary)
                || (faults.Count < Whole.Count && HasWaitedInVain(summary, options.CompilePlan())),
        };
        var result = await series.MakeAsync(step).ConfigureAwait(false);

        // A run that was cut short can show the symptom, but cannot rule it out.
        if (series.Cancel.IsCancellationRequested && !shows(result.Run.Summary))
        {
            return TryOutcome.Stopped;
        }

        if (!shows(result.Run.Summary))
        {
            return result.IsConclusive ? TryOutcome.NotShown : TryOutcome.Inconclusive;
        }

        Release();
        _repeat = result.Run;
        series.Keep(_repeat);
        return TryOutcome.Shown;
    }

    /// <summary>Marks the latest repeat that reproduced the symptom for deletion.</summary>
    public void Release()
    {
        if (_repeat is not null)
        {
            series.Release(_repeat);
        }
    }

    /// <summary>
    /// Returns true if the run's only problem is a trigger that never fired. A removed fault may have caused the
    /// trigger's event, in which case that fault is needed.
    /// </summary>
    private static bool HasWaitedInVain(Summary summary, FaultPlan plan) =>
        summary.Causes.All(cause => cause.Kind == CauseKind.FaultHadNoEffect)
        && plan.Faults.ExceptBy(AppliedIn(summary), fault => fault.Id).All(fault => fault.Trigger is not null);

    private static IEnumerable<int> AppliedIn(Summary run) =>
        run.Faults.Where(fault => fault.AppliedNs is not null).Select(fault => fault.Id);
}
