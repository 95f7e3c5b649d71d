using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Runs;
using Testbed.Harness.Series.Rounds;
using Testbed.Judging;
using Testbed.Reports;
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
    private readonly CompareSoaks _soaks;
    private readonly List<SweepRun> _runs = [];
    private readonly List<string> _cautions = [];

    public CellRounds(CompareOptions options, int cell, ComparisonRules rules, RunSeries series)
    {
        _options = options;
        _cell = cell;
        _series = series;
        var plan = options.Rounds[cell];
        _rules = rules with { IsOverview = plan.IsOverview };
        var cellsLeft = options.Cells.Count - cell;
        _rounds = new RoundSeries(
            plan, (side, round) => options.RunOf(cell, side, plan.Sides[side].Seed + (ulong)round), series)
        {
            Prefix = string.Concat(options.Plan!.Axes.Select(axis => $"{axis.Option} {axis.Values[cell]}, ")),
            ReservedSeconds = Math.Max(0, series.SecondsLeft) * (cellsLeft - 1) / cellsLeft,
        };
        _soaks = new CompareSoaks(options.Plan, _rounds);
    }

    public IReadOnlyList<SweepRun> Runs => _runs;

    /// <summary>The worst exit code of any run.</summary>
    public int ExitCode { get; private set; }

    /// <summary>The run in which a store gave wrong results, or null if there was none.</summary>
    public FinishedRun? InvalidRun { get; private set; }

    /// <summary>The rules for the report, with the method and the cautions of these rounds.</summary>
    public ComparisonRules Rules =>
        _rules with { Method = _rounds.Method, Cautions = [.. _cautions, .. _soaks.Cautions] };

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

        var hasCheckRule = _rules.FailOn.Any(rule => GateChecks.Names.Contains(rule.Metric));
        if (hasCheckRule || _rounds.IsSliced)
        {
            _rounds.RequestSoak(isRequired: hasCheckRule);
        }

        for (var round = 0; Next() is { Next: { } kind } next; round++)
        {
            var begun = _series.Elapsed;
            var last = await _rounds.MakeAsync(kind, next.IsRequired);
            if (kind == RoundKind.Saturation && FindOverloaded(last) is { } overloaded)
            {
                // The user did not ask for this load, so a store that fails under it still gets its comparison.
                _rounds.Drop(kind);
                _cautions.Add($"caution: the rounds at saturation ended early, since {Describe(overloaded)}");
                continue;
            }

            if (last.Count == 0 || !Accept(last))
            {
                return;
            }

            _runs.AddRange(last.Select((run, side) => new SweepRun(_cell, side, round, run.Run, Counts: true)));
            if (kind == RoundKind.Soak)
            {
                _soaks.Judge(_runs);
            }
            else if (kind == RoundKind.Kill && _rounds.CountOf(kind) == 1 && _cell == 0)
            {
                AdviseOnBudget(begun, _series.Elapsed - begun);
            }
        }
    }

    private static string Describe(FinishedRun run) => $"{run.Summary.RunId} is {RunSeries.Describe(run.Summary)}";

    /// <summary>Returns a run that proved nothing, unless a run is invalid or was interrupted.</summary>
    private static FinishedRun? FindOverloaded(IReadOnlyList<FinishedRun> round) =>
        round.Any(run => run.Summary.ExitCode is ExitCodes.Invalid or ExitCodes.Interrupted)
            ? null : round.FirstOrDefault(run => !run.Summary.HasUsableMetrics());

    private Decision? Next() => _series.Cancel.IsCancellationRequested ? null
        : _rounds.Decide(_rules, ComparisonSamples.From(_options.Plan!, _runs, _rules));

    /// <summary>Records the outcome of a round. Returns false if one of its runs is unusable.</summary>
    private bool Accept(IReadOnlyList<FinishedRun> round)
    {
        ExitCode = round.Select(run => run.Summary.ExitCode).Aggregate(ExitCode, ExitCodes.Worse);
        InvalidRun = round.FirstOrDefault(run => run.Summary.ExitCode == ExitCodes.Invalid);
        if (round.FirstOrDefault(run => !run.Summary.HasUsableMetrics()) is not { } unusable)
        {
            return true;
        }

        _cautions.Add($"caution: the rounds ended early, since {Describe(unusable)}");
        return false;
    }

    /// <summary>Assumes that the other workloads of a list take as long as the first.</summary>
    private void AdviseOnBudget(TimeSpan start, TimeSpan round)
    {
        var cells = _options.Cells.Count;
        var seconds = cells * (_rules.IsOverview ? BudgetAdvice.KillRoundsPerOverview : 1) * round.TotalSeconds;
        if (BudgetAdvice.Of(_options.BudgetNanos, cells * start.TotalSeconds, seconds) is { } advice)
        {
            _series.View.Note(advice);
        }
    }
}
