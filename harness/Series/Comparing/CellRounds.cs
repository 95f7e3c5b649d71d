using Testbed.Evaluation;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Series.Rounds;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Harness.Series.Comparing;

/// <summary>Runs the rounds of one comparison: the only one, or that of one workload in a list.</summary>
internal sealed class CellRounds
{
    private readonly CompareOptions _options;
    private readonly int _cell;
    private readonly ComparisonRules _rules;
    private readonly RunSeries _series;
    private readonly RoundSeries _rounds;
    private readonly RealTimeChecks _realTime;
    private readonly List<ComparedRun> _runs = [];
    private readonly List<string> _cautions = [];

    /// <param name="peaks">The peaks, or null if they are not known.</param>
    /// <param name="reservedSeconds">The part of the budget that is kept for later cells.</param>
    public CellRounds(
        CompareOptions options, int cell, ComparedPeaks? peaks, ComparisonRules rules, RunSeries series,
        double reservedSeconds)
    {
        _options = options;
        _cell = cell;
        _series = series;
        _rules = rules;
        var asked = options.Rounds[cell];
        var usual = asked.UsualShare;
        var plan = options.RoundsOf([.. asked.Sides.Select(AtShare)]) with { Peaks = peaks?.Of(cell) };
        _rounds = new RoundSeries(
            plan, (side, round) => AtShare(options.RunOf(cell, side, plan.Sides[side].Seed + (ulong)round)), series)
        {
            Prefix = string.Concat(options.Plan!.Axes.Select(axis => $"{axis.Option} {axis.Values[cell]}, ")),
            ReservedSeconds = reservedSeconds,
        };
        _realTime = new RealTimeChecks(options.Plan, _rounds);
        if (peaks is not null)
        {
            _rounds.NoteChange(peaks.Describe(cell));
        }

        // Without rounds at the peak, the report cannot tell the share.
        if (peaks is not null && !asked.NeedsPeaks && asked.Sides[0].Load.Share is { } share)
        {
            var lowest = PeakSearch.Describe(peaks.Of(cell).MinBy(peak => peak.Goodput)!);
            _cautions.Add($"The load was {Units.Three(share.Percent)} % of the lowest peak that a short search found, about {lowest}.");
        }

        RunRequest AtShare(RunRequest run) => peaks?.AtShare(run, cell, usual) ?? run;
    }

    public IReadOnlyList<ComparedRun> Runs => _runs;

    /// <summary>The worst exit code of any run.</summary>
    public int ExitCode { get; private set; }

    /// <summary>The run in which a store gave wrong results, or null if there was none.</summary>
    public FinishedRun? InvalidRun { get; private set; }

    /// <summary>The run that ended the rounds early, or null if none did.</summary>
    public FinishedRun? UnusableRun { get; private set; }

    /// <summary>The rules for the report, with the method and the cautions of these rounds.</summary>
    public ComparisonRules Rules =>
        _rules with { Method = _rounds.Method, Cautions = [.. _cautions, .. _realTime.Cautions] };

    /// <summary>Leaves out the rounds at the peak, because the search for it has failed.</summary>
    public void OmitPeak(FinishedRun failed)
    {
        foreach (var kind in _rounds.Plan.Kinds.Where(kind => kind.Load.IsAtPeak))
        {
            _rounds.Drop(kind);
        }

        _cautions.Add($"caution: no peak was found, since {Describe(failed)}");
    }

    /// <summary>Runs rounds until the result is conclusive, the budget is spent, or a run is unusable.</summary>
    public async Task MakeAsync()
    {
        var uncountedBefore = _series.Uncounted.Count;
        await MakeRoundsAsync();
        _cautions.AddRange(_series.UncountedCautions(uncountedBefore));
    }

    private async Task MakeRoundsAsync()
    {
        if (!Accept(await _rounds.MakeTrialAsync()))
        {
            return;
        }

        if (_rules.FailOn.Any(rule => GateChecks.Names.Contains(rule.Metric)))
        {
            _rounds.Request(_rounds.Plan.Listed.Single(kind => kind.Checks == CheckScope.Soak), isRequired: true);
        }

        for (var round = 0; Next() is { Next: { } name } next; round++)
        {
            var kind = _rounds.KindOf(name);
            var begun = _series.Elapsed;
            var last = await _rounds.MakeAsync(kind, next.IsRequired);
            if (kind.OptionalTopic is { } topic && FindOverloaded(last) is { } overloaded)
            {
                // The user did not ask for this load, so a store that fails under it still gets its comparison.
                _rounds.Drop(kind);
                _cautions.Add($"caution: {topic} ended early, since {Describe(overloaded)}");
                continue;
            }

            if (last.Count == 0 || !Accept(last))
            {
                return;
            }

            _runs.AddRange(last.Select((run, side) => new ComparedRun(_cell, side, round, run.Run, Counts: true)));
            _realTime.After(kind, _runs);
            if (kind.MeasuresFailover && _rounds.CountOf(kind) == 1 && _cell == 0)
            {
                AdviseOnBudget(begun, _series.Elapsed - begun);
            }
        }
    }

    private static string Describe(FinishedRun run) => $"{run.Summary.RunId} is {RunSeries.Describe(run.Summary)}";

    /// <summary>Returns a run that proved nothing, unless a run is invalid or was interrupted.</summary>
    private static FinishedRun? FindOverloaded(IReadOnlyList<FinishedRun> round) =>
        round.Any(run => run.Summary.ExitCode is ExitCodes.Invalid or ExitCodes.Interrupted)
            ? null : round.FirstOrDefault(run => !run.Summary.IsComparable());

    private Decision? Next() => _series.Cancel.IsCancellationRequested ? null
        : SeriesJudge.DecideComparison(_rounds.StateWith(_rules, _options.Plan!.SamplesOf(_cell, _runs, _rules)));

    /// <summary>Records the outcome of a round. Returns false if one of its runs is unusable.</summary>
    private bool Accept(IReadOnlyList<FinishedRun> round)
    {
        ExitCode = round.Select(run => run.Summary.ExitCode).Aggregate(ExitCode, ExitCodes.Worse);
        InvalidRun = round.FirstOrDefault(run => run.Summary.ExitCode == ExitCodes.Invalid);
        if (round.FirstOrDefault(run => !run.Summary.IsComparable()) is not { } unusable)
        {
            return true;
        }

        UnusableRun = unusable;
        _cautions.Add($"caution: the rounds ended early, since {Describe(unusable)}");
        return false;
    }

    /// <summary>Assumes that the other workloads of a list take as long as the first.</summary>
    private void AdviseOnBudget(TimeSpan start, TimeSpan round)
    {
        var cells = _options.Cells.Count;
        if (BudgetAdvice.Of(_options.BudgetNanos, cells * start.TotalSeconds, cells * round.TotalSeconds) is { } advice)
        {
            _series.View.Note(advice);
        }
    }
}
