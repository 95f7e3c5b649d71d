using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Runs;
using Testbed.Harness.Series.Shrinking;
using Testbed.Results;

namespace Testbed.Harness.Series.Hunting;

/// <summary>
/// Repeats a failed run, shrinks its fault plan, and measures how often the smallest plan reproduces the failure.
/// </summary>
internal sealed class Examination
{
    /// <summary>
    /// The fraction of the time spent on shrinking. The rest is spent measuring the reproduction rate.
    /// </summary>
    private const double ShrinkingShare = 0.7;

    private const int TriesOfPrefix = 3;

    private readonly RunSeries _series;
    private readonly Repeater _repeater;
    private readonly Cause _suspect;
    private readonly TimeSpan _foundAfter;
    private readonly Func<Cause, Summary, bool> _isWanted;
    private readonly int _firstFaults;
    private TriedPlan _whole;
    private TriedPlan? _fewest;
    private bool _isSmallest;

    /// <param name="isWanted">Returns false for a similar failure that must not count as a reproduction.</param>
    public Examination(RunSeries series, HuntedRun first, Cause suspect, Func<Cause, Summary, bool> isWanted)
    {
        _series = series;
        _suspect = suspect;
        _foundAfter = series.Elapsed;
        _isWanted = isWanted;
        _repeater = new Repeater(series, first.Options, suspect, run => CauseIn(run) is not null, first.Result);
        _whole = new TriedPlan(_repeater.Whole, 0, 0);
        _firstFaults = first.Result.Summary.Faults.Count(fault => fault.AppliedNs is not null);
        IsConfirmed = Suspects.IsCertain(suspect);
    }

    /// <summary>
    /// True if the failure is confirmed as a bug in the store. An unconfirmed failure may have been caused by an
    /// overloaded test machine.
    /// </summary>
    public bool IsConfirmed { get; private set; }

    /// <summary>The run that reproduced the failure with the fewest faults.</summary>
    public FinishedRun Shown => _repeater.Shown!;

    public Cause Cause => CauseIn(Shown.Summary) ?? _suspect;

    public Recurrence Recurrence => new(RepeatsOf(_whole), _firstFaults, _foundAfter)
    {
        OfFewest = _fewest is null ? null : RepeatsOf(_fewest),
        IsSmallest = _isSmallest,
    };

    /// <summary>
    /// Repeats the run until the failure is reproduced and confirmed, or the tries or time run out. A run with a wrong
    /// answer is first repeated only up to that answer, and in full only if that does not reproduce it.
    /// </summary>
    /// <param name="until">The deadline for starting a repeat, measured from the start of the hunt.</param>
    public async Task RepeatAsync(int tries, TimeSpan until)
    {
        if (_repeater.Prefix is { DurationNanos: not null } prefix && prefix.Faults.Count < _whole.Faults.Count)
        {
            var shrinker = ShrinkerUntil(until, Math.Min(TriesOfPrefix, tries));
            if (await shrinker.TryUntilShownAsync(prefix.Faults) is { Shown: > 0 } shorter)
            {
                _fewest = shorter;
                return;
            }
        }

        var counter = ShrinkerUntil(until, tries);
        while (counter.HasTriesLeft(_whole) && !(IsConfirmed && _whole.Shown > 0))
        {
            _whole = await counter.OnceMoreAsync(_whole);
            IsConfirmed |= _whole.Shown > 0 && Suspects.Confirms(Shown.Summary, _suspect);
        }
    }

    public async Task ShrinkAsync(int tries, TimeSpan until)
    {
        var start = _fewest ?? _whole;
        if (start.Shown == 0)
        {
            return;
        }

        // If every repeat reproduced the failure, fewer tries are enough to rule out a plan.
        var triesPerPlan = start.Shown == start.Runs ? Math.Min(2, tries) : tries;
        var shrinker = ShrinkerUntil(_series.Elapsed + ((until - _series.Elapsed) * ShrinkingShare), triesPerPlan);
        var fewer = await shrinker.FewerAsync(start, _repeater.Prefix?.Faults);
        _isSmallest = !shrinker.WasStopped && !shrinker.HasUntestedPlans;
        var counter = ShrinkerUntil(until, tries);
        if (fewer.Faults.Count == _whole.Faults.Count)
        {
            _whole = await counter.ConfirmAsync(_whole);
            return;
        }

        // Count a smaller plan from zero, because the runs that selected it would bias its reproduction rate upwards.
        var counted = fewer == start ? start : new TriedPlan(fewer.Faults, 0, 0);
        _fewest = await counter.ConfirmAsync(counted);
    }

    public void Release() => _repeater.Release();

    private static Repeats RepeatsOf(TriedPlan plan) => new(plan.Shown, plan.Runs, plan.IsAbandoned);

    private Cause? CauseIn(Summary run) => Suspects.In(run)
        .FirstOrDefault(cause => Symptom.AreSame(cause, _suspect) && _isWanted(cause, run));

    private PlanShrinker ShrinkerUntil(TimeSpan until, int tries)
    {
        return new PlanShrinker(tries, TryAsync);

        Task<TryOutcome> TryAsync(IReadOnlyList<PlannedFault> faults) =>
            _series.Elapsed < until ? _repeater.TryAsync(faults) : Task.FromResult(TryOutcome.Stopped);
    }
}
