using Testbed.Faults;
using Testbed.Harness.Runs;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Series.Shrinking;

/// <summary>Asks a series for a run again with some of its faults, and remembers the newest with a symptom.</summary>
/// <param name="shown">A run that has shown the symptom already, and whose files stay the caller's.</param>
internal sealed class Repeater(RunSeries series, RunOptions run, Func<Summary, bool> shows, FinishedRun? shown = null)
{
    private FinishedRun? _repeat;
    private int _repeats;

    public IReadOnlyList<PlannedFault> Whole { get; } = run.CompilePlan().Faults;

    /// <summary>The newest run that showed the symptom. Those before it had as many faults or more.</summary>
    public FinishedRun? Shown => _repeat ?? shown;

    /// <summary>The faults that took effect in <see cref="Shown"/>, while that run had the whole plan.</summary>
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

    /// <summary>Lets the files of the newest repeat with the symptom go.</summary>
    public void Release()
    {
        if (_repeat is not null)
        {
            series.Release(_repeat);
        }
    }

    /// <summary>A fault's event may have been the work of a fault that was left out, which is needed then.</summary>
    private static bool HasWaitedInVain(Summary summary, FaultPlan plan) =>
        summary.Causes.All(cause => cause.Kind == CauseKind.FaultHadNoEffect)
        && plan.Faults.ExceptBy(AppliedIn(summary), fault => fault.Id).All(fault => fault.Trigger is not null);

    private static IEnumerable<int> AppliedIn(Summary run) =>
        run.Faults.Where(fault => fault.AppliedNs is not null).Select(fault => fault.Id);
}
