using Testbed.Faults;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Series.Shrinking;

/// <summary>Repeats a run with subsets of its faults, and keeps the latest run that reproduced the symptom.</summary>
/// <param name="shown">A run that already showed the symptom. The caller keeps ownership of its files.</param>
/// <param name="found">The facts about an attached store, if its faults need them.</param>
internal sealed class Repeater(
    RunSeries series, RunRequest run, Cause failure, Func<Summary, bool> shows, FinishedRun? shown = null,
    StoreFacts? found = null)
{
    private FinishedRun? _repeat;
    private int _repeats;
    private bool _hasCutRunShown;
    private bool _mayCutWhole = true;

    public IReadOnlyList<PlannedFault> Whole { get; } = run.CompileFaults(found).Faults;

    /// <summary>
    /// The most recent run that reproduced the symptom. No earlier run reproduced it with fewer faults.
    /// </summary>
    public FinishedRun? Shown => _repeat ?? shown;

    /// <summary>
    /// The relevant part of the last run that showed the symptom with the complete fault plan, or null if none has.
    /// </summary>
    public FailingPrefix? Prefix { get; private set; } =
        shown is null ? null : FailingPrefix.Of(shown, run.CompileFaults(found).Faults, failure);

    public Task<TryOutcome> TryWithinBudgetAsync(IReadOnlyList<PlannedFault> faults) =>
        series.IsOver ? Task.FromResult(TryOutcome.Stopped) : TryAsync(faults);

    public async Task<TryOutcome> TryAsync(IReadOnlyList<PlannedFault> faults)
    {
        if (series.Cancel.IsCancellationRequested)
        {
            return TryOutcome.Stopped;
        }

        if (SplitsOutage(faults))
        {
            return TryOutcome.NotShown;
        }

        var isWhole = faults.Count == Whole.Count;
        var cutAt = isWhole ? CutOfWhole() : CutOf(faults);
        var isOriginal = isWhole && cutAt is null;
        var options = isOriginal ? run
            : run.With(ShortRun.Of(run.Load, run.Faults.FailoverWaitNanos, faults, cutAt).ApplyTo(run.Spec));
        _repeats++;
        var label = Invariant($"repeat {_repeats}: {faults.Count} of {Whole.Count} faults");
        var step = new SeriesStep(label, _ => series.Host.MakeInOrderAsync(options))
        {
            IsConclusive = summary => shows(summary) || SeriesStep.IsJudged(summary)
                || (!isWhole && HasWaitedInVain(summary, options.CompileFaults(found))),
        };
        var result = await series.MakeAsync(step);

        // An interrupted run counts if it reproduced the symptom, but is not evidence that the symptom is absent.
        if (series.Cancel.IsCancellationRequested && !shows(result.Run.Summary))
        {
            return TryOutcome.Stopped;
        }

        // The cut may have come too early, so a first miss does not count against the plan.
        if (!shows(result.Run.Summary) && isWhole && !isOriginal && !_hasCutRunShown)
        {
            _mayCutWhole = false;
            return await TryAsync(faults);
        }

        if (!shows(result.Run.Summary))
        {
            return result.IsConclusive ? TryOutcome.NotShown : TryOutcome.Inconclusive;
        }

        _hasCutRunShown |= cutAt is not null;
        if (isOriginal)
        {
            Prefix = FailingPrefix.Of(result.Run, Whole, failure);
        }

        Release();
        _repeat = result.Run;
        series.Keep(_repeat);
        return TryOutcome.Shown;
    }

    /// <summary>Allows the series to delete the files of the last run that reproduced the symptom.</summary>
    public void Release()
    {
        if (_repeat is not null)
        {
            series.Release(_repeat);
        }
    }

    /// <summary>
    /// Returns the time at which to cut off a repeat, or null. The cut may come too early, so it applies to parts of
    /// the prefix only after the complete prefix has shown the symptom with it.
    /// </summary>
    private long? CutOf(IReadOnlyList<PlannedFault> faults) =>
        Prefix is { } prefix && (_hasCutRunShown || faults.SequenceEqual(prefix.Faults)) ? prefix.DurationNanos : null;

    /// <summary>Returns the cut of the complete plan. It has one only if every fault precedes the failure.</summary>
    private long? CutOfWhole() =>
        _mayCutWhole && Prefix?.Faults.Count == Whole.Count && Prefix.DurationNanos < run.Load.DurationNanos
            ? Prefix.DurationNanos : null;

    /// <summary>
    /// Returns true if the faults keep only a part of an outage of a store that must be bootstrapped. The survivors
    /// would wait for an operator, which looks like a failure of the store.
    /// </summary>
    private bool SplitsOutage(IReadOnlyList<PlannedFault> faults) => run.System.Launcher.NeedsBootstrap && Whole
        .Where(fault => fault.Kind.EndsNode)
        .GroupBy(fault => (fault.Phase, fault.AtNanos))
        .Where(together => together.Count() == (found ?? run.Store).Nodes)
        .Any(outage => outage.Any(faults.Contains) && !outage.All(faults.Contains));

    /// <summary>
    /// Returns true if the run's only problem is that a fault's trigger never fired. This counts as a conclusive
    /// result: the triggering event may depend on one of the removed faults, which must then stay in the plan.
    /// </summary>
    private static bool HasWaitedInVain(Summary summary, FaultPlan plan) =>
        summary.Causes.All(cause => cause.Kind == CauseKind.FaultHadNoEffect)
        && plan.Faults.ExceptBy(AppliedIn(summary), fault => fault.Id).All(fault => fault.Trigger is not null);

    private static IEnumerable<int> AppliedIn(Summary run) =>
        run.Faults.Where(fault => fault.AppliedNs is not null).Select(fault => fault.Id);
}
