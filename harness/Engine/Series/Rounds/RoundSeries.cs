using Testbed.Faults;
using Testbed.Harness.Runs;
using Testbed.Reports;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Series.Rounds;

/// <summary>
/// Makes the rounds of a comparison or gate. A round is one run of every side on a fresh cluster, under one seed, and
/// is one sample. The command decides when it has enough.
/// </summary>
/// <param name="runOf">The run of a side in the round with a number from 0, as the user described it.</param>
internal sealed class RoundSeries(RoundPlan plan, Func<int, int, RunOptions> runOf, RunSeries series)
{
    private readonly RoundSchedule _schedule = new([.. plan.Shares]);
    private readonly List<(RoundKind Kind, long DurationNanos, IReadOnlyList<Summary> Sides)> _runs = [];
    private readonly List<string> _changes = [];
    private RoundPlan _plan = plan;
    private IReadOnlyList<Summary> _trial = [];

    public int MaxAttempts { get; init; } = SeriesStep.DefaultAttempts;

    public Action<IReadOnlyList<FinishedRun>>? BeforeRetry { get; init; }

    /// <summary>The kind of the next round; null: the budget has no room for one.</summary>
    public RoundKind? Next => NextExcept([]);

    public bool HasNeededRounds => _schedule.HasNeededRounds;

    public bool IsSliced => _plan.WhyWhole is null;

    /// <summary>The plan has soak rounds, and a main round has shown how to make them.</summary>
    public bool CanSoak => _plan.Soak is not null && _schedule.CountOf(RoundKind.Main) > 0;

    public int Soaks => _schedule.CountOf(RoundKind.Soak);

    /// <summary>No gate passes with fewer soak rounds.</summary>
    public int MinSoaks { get; private set; } = 1;

    /// <summary>How the rounds were made, in sentences for the report.</summary>
    public IReadOnlyList<string> Method =>
        [Counts(), _plan.WhyWhole is { } why ? WholeRuns(why) : Slices(), .. _changes];

    public RoundKind? NextExcept(IEnumerable<RoundKind> kinds) =>
        series.Cancel.IsCancellationRequested ? null : _schedule.Next(series.HasTimeFor, kinds);

    /// <summary>
    /// Finds out whether the sides can take turns in slices, and how long a gate must warm them up. The trial round is
    /// no sample, since the harness is still compiling itself. Returns its runs by side if one has failed, which ends
    /// the series; otherwise none.
    /// </summary>
    public async Task<IReadOnlyList<FinishedRun>> MakeTrialAsync()
    {
        IReadOnlyList<FinishedRun> runs = [];

        // Whole runs of a comparison warm the harness up by themselves, and their clusters may be slow to start.
        if (_plan.WhyWhole is null || _plan.IsGate)
        {
            runs = await MakeAsync("a trial round, which does not count", RoundKind.Trial).ConfigureAwait(false);
            _trial = [.. runs.Select(run => run.Summary)];
        }

        if (_trial.Any(SliceRules.HasFailed))
        {
            return runs;
        }

        if ((_plan.WhyWhole ?? SliceRules.WhyNot(_trial, _plan.Names, Environment.ProcessorCount)) is { } why)
        {
            _plan = _plan with { WhyWhole = why };
            series.View.Note(WholeRuns(why));
        }

        if (_plan is { IsGate: true, CanWarmUpLonger: true } && runs.Any(run => ColdStart.ShowsIn(run.Run)))
        {
            _plan = _plan with { WarmupNanos = RoundPlan.LongWarmupNanos };
            NoteChange("warm-up: the nodes were still warming up in the trial round, so the short rounds warm up for "
                + DurationText.Format(_plan.WarmupNanos) + ".");
        }

        return [];
    }

    /// <summary>Begins anew with whole runs as long as a soak round. The sliced rounds no longer count.</summary>
    public void StopSlicing(string why)
    {
        _plan = _plan with { WhyWhole = why, WholeRunNanos = _plan.Soak!.Nanos };
        _schedule.Restart();
        _runs.RemoveAll(round => round.Kind != RoundKind.Soak);
        series.View.Note(WholeRuns(why));
    }

    /// <summary>Returns the runs by side; none if they did not count and the budget is spent.</summary>
    public async Task<IReadOnlyList<FinishedRun>> MakeAsync(RoundKind kind)
    {
        if (kind == RoundKind.Soak && Soaks == 0)
        {
            var soak = _plan.Soak!.After(_runs.ConvertAll(each => each.Sides), _plan.Sides, Environment.ProcessorCount);
            _plan = _plan with { Soak = soak };
        }

        var begun = series.Elapsed;
        var first = RunOf(0, kind);
        var label = Invariant($"round {_schedule.Count + 1}{Words(kind)}, seed {first.Seed}");
        var runs = await MakeAsync(label, kind).ConfigureAwait(false);
        if (runs.Count == 0)
        {
            return runs;
        }

        _schedule.Add(kind, series.Elapsed - begun);
        if (kind == RoundKind.Kill)
        {
            _plan = _plan with { RecoveryNanos = KillWaves.RecoveryNanos(runs) };
        }

        if (runs.All(run => run.Summary.Verdict.Counts()))
        {
            var nanos = kind == RoundKind.Soak ? _plan.Soak!.Nanos : first.DurationNanos;
            _runs.Add((kind, nanos, [.. runs.Select(run => run.Summary)]));
            if (kind == RoundKind.Soak && _plan.IsGate)
            {
                SeparateSidesIfStalled(runs[0].Summary);
            }
        }

        return runs;
    }

    private void SeparateSidesIfStalled(Summary soak)
    {
        if (_plan.Soak!.IsSideBySide && SoakPlan.HasStalled(soak))
        {
            _plan = _plan with { Soak = _plan.Soak with { IsSideBySide = false } };
            MinSoaks = Soaks + 1;
            NoteChange("soak: the baseline stalled while running alongside the candidate, so later soak rounds run one side after the other.");
        }
    }

    private void NoteChange(string sentence)
    {
        _changes.Add(sentence);
        series.View.Note(sentence);
    }

    private async Task<IReadOnlyList<FinishedRun>> MakeAsync(string label, RoundKind kind)
    {
        var sides = _plan.Sides.Count;
        var order = Enumerable.Range(_schedule.CountOf(kind) * sides, sides)
            .Select(run => Turns.SideOf(run, sides)).ToList();
        var step = new SeriesStep(label, _ => order.ConvertAll(side => RunOf(side, kind)))
        {
            MakeRuns = kind switch
            {
                RoundKind.Soak when _plan.Soak!.IsSideBySide => SideBySideRound.MakeAsync,
                not RoundKind.Soak when IsSliced => SlicedRound.MakeAsync,
                _ => null,
            },
            MaxAttempts = kind == RoundKind.Trial ? 1 : MaxAttempts,
            ToleratesDisturbance = runs => kind == RoundKind.Soak
                && runs.All(_plan.Soak!.WasMostlyQuiet) && !SoakPlan.HasStalled(runs[order.IndexOf(0)]),
            IsOptional = _schedule.CountOf(kind) > 0,
            BeforeRetry = BeforeRetry,
        };
        var made = await series.MakeAsync(step).ConfigureAwait(false);
        if (made.Runs.Count == 0)
        {
            return [];
        }

        return [.. Enumerable.Range(0, sides).Select(side => made.Runs[order.IndexOf(side)])];
    }

    private RunOptions RunOf(int side, RoundKind kind)
    {
        var run = _plan.Shape(runOf(side, _schedule.Count), kind, _schedule.CountOf(kind));
        return kind == RoundKind.Trial ? run.KeptIn(Path.Combine(series.DirectoryPath, "first")) : run;
    }

    private string Words(RoundKind kind) => kind switch
    {
        RoundKind.Kill => " with kills",
        RoundKind.Saturation => " at saturation",
        RoundKind.Soak => _plan.Soak!.IsSideBySide ? " in real time (soak, side by side)" : " in real time (soak)",
        _ => _plan.HasKillRounds ? " without faults" : "",
    };

    private string Counts()
    {
        var counts = _runs.GroupBy(run => run.Kind).Select(same =>
            Invariant($"{same.Count()}{Words(same.Key)} of {Lengths(same.Select(run => run.DurationNanos))} per side"));
        return $"rounds: {string.Join(", ", counts)}. Each is one pair of runs on fresh clusters."
            + (_plan.HasKillRounds ? " Rows that mention no kill or state come from the rounds without faults." : "");
    }

    private static string Lengths(IEnumerable<long> nanos) =>
        string.Join(" to ", new[] { nanos.Min(), nanos.Max() }.Distinct().Select(DurationText.Format));

    private static string WholeRuns(string why) => $"whole runs, not slices, because {why}.";

    private string Slices()
    {
        var meanNanos = _runs.Where(run => run.Kind == RoundKind.Main).Average(run => run.Sides[0].Slices?.MeanNs);
        var sentence = $"slices: the sides took turns of {Units.Nanos((long?)meanNanos)} on average.";
        var idle = _trial.Select(run => run.Slices?.IdleCpus).OfType<double>().Select(NoiseText.Cpus).ToList();
        return idle.Count < _trial.Count ? sentence
            : $"{sentence} Idle nodes use {string.Join(" and ", idle)} CPUs, which is included in their CPU time.";
    }
}
