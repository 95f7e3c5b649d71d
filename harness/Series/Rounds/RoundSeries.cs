using Testbed.Faults;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Steps;
using Testbed.Judging;
using Testbed.Operations;
using Testbed.Reports;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Series.Rounds;

/// <summary>
/// Runs the rounds of a comparison or gate. A round runs every side once, on a fresh cluster and with the same seed,
/// and yields one sample. <see cref="SeriesJudge"/> chooses the rounds.
/// </summary>
/// <param name="runOf">Returns the user's run options for a configuration index and a zero-based round number.</param>
internal sealed class RoundSeries(RoundPlan plan, Func<int, int, RunRequest> runOf, RunSeries series)
{
    private readonly OrderedDictionary<RoundKind, RoundShare> _shares =
        new(plan.Shares.Select(share => KeyValuePair.Create(share.Kind, share)));

    private readonly List<(RoundKind Kind, long DurationNanos, IReadOnlyList<Summary> Sides)> _runs = [];
    private readonly List<string> _changes = [];
    private RoundPlan _plan = plan;
    private IReadOnlyList<Summary> _trial = [];
    private long _longestFailoverNanos;
    private int _count;

    public int MaxAttempts { get; init; } = SeriesStep.DefaultAttempts;

    /// <summary>Called with the runs of each discarded attempt, baseline first.</summary>
    public Action<IReadOnlyList<FinishedRun>>? BeforeRetry { get; init; }

    /// <summary>The beginning of each round's progress line.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>The part of the budget that is kept for later series.</summary>
    public double ReservedSeconds { get; init; }

    public bool IsSliced => _plan.WhyWhole is null;

    public int Soaks => CountOf(RoundKind.Soak);

    /// <summary>Sentences that describe the method, for the report.</summary>
    public IReadOnlyList<string> Method =>
        [Counts(), _plan.WhyWhole is { } why ? WholeRuns(why) : Slices(), .. _changes];

    public Decision Decide(ComparisonRules rules, IReadOnlyList<PairedSamples> candidates) =>
        SeriesJudge.Decide(new(rules, [.. _shares.Values], candidates, series.SecondsLeft - ReservedSeconds));

    /// <summary>Asks for one more soak round, if they are enabled.</summary>
    /// <param name="isRequired">True to run it even if the budget is spent.</param>
    public void RequestSoak(bool isRequired)
    {
        if (_shares.TryGetValue(RoundKind.Soak, out var soak))
        {
            _shares[RoundKind.Soak] = soak with { Planned = soak.Done + 1, Required = isRequired ? soak.Done + 1 : 0 };
        }
    }

    /// <summary>Stops scheduling rounds of the given kind.</summary>
    public void Drop(RoundKind kind) => _shares.Remove(kind);

    /// <summary>
    /// Runs a trial round to determine whether the sides can be time-sliced, and which warm-up and rate a gate needs.
    /// It is not used as a sample, because the harness is still being JIT-compiled. If a run fails, which ends the
    /// series, returns the runs by side. Otherwise returns an empty list.
    /// </summary>
    public async Task<IReadOnlyList<FinishedRun>> MakeTrialAsync()
    {
        IReadOnlyList<FinishedRun> runs = [];

        // An unsliced comparison skips the trial: its runs warm up the harness, and its clusters may be slow to start.
        if (_plan.WhyWhole is null || _plan.IsGate)
        {
            runs = await MakeAsync("a trial round, which does not count", RoundKind.Trial, isRequired: true);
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

        if (runs.Count > 0 && _trial.All(ReplicaCheck.FoundOnlySilentFollowers))
        {
            _plan = _plan with { HasSilentReplicas = true };
            NoteChange("replicas: only one node answered reads in the trial round, so later rounds do not compare them.");
        }

        if (_plan is { IsGate: true, CanWarmUpLonger: true } && runs.Any(run => ColdStart.ShowsIn(run.Run)))
        {
            _plan = _plan with { WarmupNanos = RoundPlan.LongWarmupNanos };
            NoteChange("warm-up: the nodes were still warming up in the trial round, so the short rounds warm up for "
                + DurationText.Format(_plan.WarmupNanos) + ".");
        }

        if (_plan.CanLowerRate)
        {
            LowerRateIfBusy(_trial[0]);
        }

        return [];
    }

    /// <summary>
    /// Discards the sliced rounds and starts over with unsliced runs of the same length as a soak round.
    /// </summary>
    public void StopSlicing(string why)
    {
        _plan = _plan with { WhyWhole = why, WholeRunNanos = _plan.Soak!.Nanos };
        foreach (var share in _plan.Shares.Where(share => !IsInRealTime(share.Kind)))
        {
            _shares[share.Kind] = share;
        }

        _runs.RemoveAll(round => !IsInRealTime(round.Kind));
        series.View.Note(WholeRuns(why));
    }

    /// <summary>
    /// Executes one round and returns its runs, baseline first. Returns an empty list if a retry is needed but the time
    /// budget is spent, unless the round is required.
    /// </summary>
    public async Task<IReadOnlyList<FinishedRun>> MakeAsync(RoundKind kind, bool isRequired)
    {
        if (kind == RoundKind.Soak && Soaks == 0)
        {
            var loads = _plan.Sides.Select(side => side.Load.Shape).ToList();
            var usesFsync = _plan.Sides.Any(side => side.Store.Level == Durability.Fsync);
            var rounds = _runs.ConvertAll(each => each.Sides);
            var soak = _plan.Soak!.After(rounds, loads, usesFsync, Environment.ProcessorCount);
            _plan = _plan with { Soak = soak };
        }

        var begun = series.Elapsed;
        var first = RunOf(0, kind);
        var label = Invariant($"round {_count + 1}{Words(kind)}, seed {first.Seed}");
        var runs = await MakeAsync(label, kind, isRequired);
        if (runs.Count == 0)
        {
            return runs;
        }

        var share = _shares[kind];
        var seconds = (series.Elapsed - begun).TotalSeconds;
        _shares[kind] = share with { Done = share.Done + 1, Seconds = share.Seconds + seconds };
        _count++;
        FitLaterRounds(_shares[kind], first.Load.DurationNanos, runs);
        if (runs.All(run => run.Summary.Verdict.Counts()))
        {
            var nanos = kind == RoundKind.Soak ? _plan.Soak!.Nanos : first.Load.DurationNanos;
            _runs.Add((kind, nanos, [.. runs.Select(run => run.Summary)]));
            if (kind == RoundKind.Soak && _plan.IsGate)
            {
                SeparateSidesIfStalled(runs[0].Summary);
                OfferLeakRound(first.Load, runs[0].Summary);
            }
        }

        return runs;
    }

    /// <summary>Only the baseline decides, so that a wasteful candidate does not get an easier test.</summary>
    private void LowerRateIfBusy(Summary baseline)
    {
        var cpus = Environment.ProcessorCount;
        if (MachineLoad.BusyCpus(baseline) is not { } busy || busy <= MachineLoad.MaxBusyCpus(cpus))
        {
            return;
        }

        var usual = Units.Rate(_plan.Sides[0].Load.Shape.Peak);
        _plan = _plan.WithLowerRate();
        NoteChange($"rate: at {usual} the baseline and its client kept {NoiseText.Cpus(busy)} of {Units.Count(cpus, "CPU")} busy, which "
            + $"makes latencies noisy, so the rounds use {Units.Rate(_plan.LoweredRate)}; --rate overrides that.");
    }

    /// <summary>Fits the lengths of later rounds to the times that a finished round has shown.</summary>
    private void FitLaterRounds(RoundShare share, long measuredNanos, IReadOnlyList<FinishedRun> runs)
    {
        if (share.Kind == RoundKind.Kill && _plan.Kills is { } kills)
        {
            _plan = _plan with { WaveNanos = kills.WaveNanosAfter(share.Done - 1, runs.Select(run => run.Run)) };
        }

        if (share.Kind == RoundKind.Kill && _plan.IsGate)
        {
            _plan = _plan with { CatchUpNanos = Math.Max(_plan.CatchUpNanos, KillWaves.LongestCatchUpNanos(runs)) };
        }

        if (share.Kind == RoundKind.LeaderKill)
        {
            var latest = KillWaves.LongestFailoverNanos(runs);
            _longestFailoverNanos = Math.Max(_longestFailoverNanos, latest ?? 0);
            _plan = _plan with { FailoverNanos = latest is null ? null : _longestFailoverNanos };
        }

        if (share is { Kind: RoundKind.Main, Done: SeriesJudge.MinGateRounds } && _plan.IsGate)
        {
            var secondsPerRun = share.Seconds / share.Done / runs.Count;
            var nanosPerRun = (long)(10 * secondsPerRun) * 100_000_000;
            _plan = _plan with { OverheadNanos = nanosPerRun - measuredNanos };
        }
    }

    /// <summary>Lets the judge ask for a leak round, if one can make many more writes than the soak round.</summary>
    private void OfferLeakRound(LoadSettings soak, Summary summary)
    {
        var writes = summary.Operations.Any(each => OperationNames.IsWrite(each.Operation));
        if (Soaks == 1 && writes && _plan.Sides[0].Load.OperationCount is null
            && _plan.Soak!.LeakNanos(soak) is { } nanos)
        {
            _plan = _plan with { LeakNanos = nanos };
            _shares[RoundKind.Leak] = new RoundShare(RoundKind.Leak, Weight: 1);
        }
    }

    private void SeparateSidesIfStalled(Summary soak)
    {
        if (_plan.Soak!.IsSideBySide && SoakPlan.HasStalled(soak))
        {
            _plan = _plan with { Soak = _plan.Soak with { IsSideBySide = false } };
            RequestSoak(isRequired: true);
            NoteChange("soak: the baseline stalled while running alongside the candidate, so later soak rounds run one side after the other.");
        }
    }

    /// <summary>Returns true for the kinds of rounds that are never time-sliced.</summary>
    public bool IsInRealTime(RoundKind kind) =>
        kind is RoundKind.Soak or RoundKind.Leak || (kind == RoundKind.Kill && !_plan.IsGate);

    public int CountOf(RoundKind kind) => _shares.GetValueOrDefault(kind)?.Done ?? 0;

    private void NoteChange(string sentence)
    {
        _changes.Add(sentence);
        series.View.Note(sentence);
    }

    private async Task<IReadOnlyList<FinishedRun>> MakeAsync(string label, RoundKind kind, bool isRequired)
    {
        var sides = _plan.Sides.Count;
        var order = Enumerable.Range(CountOf(kind) * sides, sides)
            .Select(run => Turns.SideOf(run, sides)).ToList();
        var step = new SeriesStep(Prefix + label, _ => MakeRunsAsync(kind, order.ConvertAll(i => RunOf(i, kind))))
        {
            MaxAttempts = kind == RoundKind.Trial ? 1 : MaxAttempts,
            ToleratesDisturbance = runs => kind switch
            {
                RoundKind.Soak => (_plan.Soak!.IsSideBySide || runs.All(_plan.Soak.WasMostlyQuiet))
                    && !SoakPlan.HasStalled(runs[order.IndexOf(0)]),

                // Only its memory is judged, which other programs do not change.
                RoundKind.Leak => true,

                // A further pair says more about a failover than a repeated one, and the report names the disturbance.
                _ => kind == RoundKind.Kill && !_plan.IsGate,
            },
            IsOptional = !isRequired,
            BeforeRetry = runs => BeforeRetry?.Invoke(BySide(runs)),
        };
        var made = await series.MakeAsync(step);
        return made.Runs.Count == 0 ? [] : BySide(made.Runs);

        FinishedRun[] BySide(IReadOnlyList<FinishedRun> runs) =>
            [.. Enumerable.Range(0, sides).Select(side => runs[order.IndexOf(side)])];
    }

    private Task<IReadOnlyList<FinishedRun>> MakeRunsAsync(RoundKind kind, List<RunRequest> runs)
    {
        if (kind == RoundKind.Soak && _plan.Soak!.IsSideBySide)
        {
            return SideBySideRound.MakeAsync(runs.Count, series.View,
                (i, place, view) => MakeOneAsync(runs[i].With(runs[i].Context with { SideBySide = place }), view));
        }

        if (IsSliced && !IsInRealTime(kind))
        {
            return SlicedRound.MakeAsync(runs.Count, runs[0].Seed, series.Time, series.View,
                (i, clock, view) => MakeOneAsync(runs[i].With(runs[i].Context with { Slices = clock }), view));
        }

        return series.Host.MakeInOrderAsync(runs);

        Task<FinishedRun> MakeOneAsync(RunRequest run, IRunView view) => series.Host.MakeRun(run, view, series.Cancel);
    }

    private RunRequest RunOf(int side, RoundKind kind)
    {
        var run = _plan.Shape(runOf(side, _count), kind, CountOf(kind));
        return kind == RoundKind.Trial ? run.KeptIn(Path.Combine(series.DirectoryPath, "first")) : run;
    }

    private string Words(RoundKind kind) => kind switch
    {
        RoundKind.Kill => " with kills",
        RoundKind.LeaderKill => " with the primary killed",
        RoundKind.Connections => Invariant($" over {_plan.Connections} connections"),
        RoundKind.Saturation => " at saturation",
        RoundKind.Leak => " at full speed in search of a leak",
        RoundKind.Soak => _plan.Soak!.IsSideBySide ? " in real time (soak, side by side)" : " in real time (soak)",
        _ => _plan.HasKillRounds ? " without faults" : "",
    };

    private string Counts()
    {
        var counts = _runs.GroupBy(run => run.Kind).Select(same => same.Key == RoundKind.Kill && !_plan.IsGate
            ? Invariant($"{same.Count()} with kills in real time, in which each kill waits for recovery from the last")
            : Invariant($"{same.Count()}{Words(same.Key)} of {Lengths(same.Select(run => run.DurationNanos))} per side"));
        var stores = _plan.Sides.Any(side => side.Place.Kind == ClusterKind.Attach) ? "running stores" : "fresh clusters";
        return $"rounds: {string.Join(", ", counts)}. Each is one pair of runs on {stores}."
            + (_plan.HasKillRounds ? " Rows that mention no kill or state come from the rounds without faults." : "");
    }

    private static string Lengths(IEnumerable<long> nanos) =>
        string.Join(" to ", new[] { nanos.Min(), nanos.Max() }.Select(each => Units.Seconds(each / 1e9)).Distinct());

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
