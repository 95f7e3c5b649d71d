using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Steps;
using Testbed.Judging;
using Testbed.Operations;
using Testbed.Reports.Text;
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
    private readonly OrderedDictionary<string, RoundShare> _shares =
        new(plan.Kinds.Select(kind => KeyValuePair.Create(kind.Name, plan.ShareOf(kind))));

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

    public RoundPlan Plan => _plan;

    /// <summary>Sentences that describe the method, for the report.</summary>
    public IReadOnlyList<string> Method =>
        [Counts(), _plan.WhyWhole is { } why ? WholeRuns(why) : Slices(), .. _changes];

    /// <summary>Returns the input of <see cref="SeriesJudge"/>.</summary>
    public SeriesState StateWith(ComparisonRules rules, IReadOnlyList<PairedSamples> candidates) =>
        new(rules, [.. _shares.Values], candidates, series.SecondsLeft - ReservedSeconds);

    public RoundKind KindOf(string name) => _plan.Listed.Single(kind => kind.Name == name);

    /// <summary>Asks for one more round of a kind, if the series has it.</summary>
    /// <param name="isRequired">True to run it even if the budget is spent.</param>
    public void Request(RoundKind kind, bool isRequired)
    {
        if (_shares.TryGetValue(kind.Name, out var share))
        {
            var required = isRequired ? share.Done + 1 : share.Required;
            _shares[kind.Name] = share with { Planned = share.Done + 1, Required = required };
        }
    }

    /// <summary>Stops scheduling rounds of the given kind.</summary>
    public void Drop(RoundKind kind) => _shares.Remove(kind.Name);

    /// <summary>
    /// Runs a trial round to determine whether the sides can be time-sliced, and which warm-up and rate a gate needs.
    /// It is not used as a sample, because the harness is still being JIT-compiled. If a run fails, which ends the
    /// series, returns the runs by side. Otherwise returns an empty list.
    /// </summary>
    public async Task<IReadOnlyList<FinishedRun>> MakeTrialAsync()
    {
        IReadOnlyList<FinishedRun> runs = [];

        // An unsliced comparison skips the trial: its runs warm up the harness, and its clusters may be slow to start.
        // A search has warmed it up as well, and two clusters of built-in nodes are known to be quiet when idle.
        var isKnown = _plan is { Peaks: not null, Sides: [{ System.BuiltIn: not null }, { System.BuiltIn: not null }] };
        if ((_plan.Kinds.Any(_plan.IsSliced) && !isKnown) || _plan.Trial.Calibrates)
        {
            runs = await MakeAsync("a trial round, which does not count", _plan.Trial, isRequired: true);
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

        if (_plan is { Trial.Calibrates: true, CanWarmUpLonger: true } && runs.Any(run => ColdStart.ShowsIn(run.Run)))
        {
            _plan = _plan with { WarmupNanos = RoundPlan.LongWarmupNanos };
            NoteChange("warm-up: the nodes were still warming up in the trial round, so the short rounds warm up for "
                + DurationText.Format(_plan.WarmupNanos) + ".");
        }

        if (_plan is { Trial.Calibrates: true, CanLowerRate: true })
        {
            LowerRateIfBusy(_trial[0]);
        }

        return [];
    }

    /// <summary>
    /// Discards the rounds of a sliced kind, and starts it over with whole runs. If the main rounds cannot be sliced,
    /// none can. Returns the kinds that start over.
    /// </summary>
    public IReadOnlyList<RoundKind> StopSlicing(RoundKind kind, string why)
    {
        List<RoundKind> kinds = kind.IsMain ? [.. _shares.Keys.Select(KindOf).Where(_plan.IsSliced)] : [kind];
        _plan = _plan with { WhyWhole = kind.IsMain ? why : null, Contradicted = [.. _plan.Contradicted, kind] };
        kinds.ForEach(each => _shares[each.Name] = _plan.ShareOf(each));
        _runs.RemoveAll(round => kinds.Contains(round.Kind));
        series.View.Note(WholeRuns(why));
        return kinds;
    }

    /// <summary>
    /// Executes one round and returns its runs, baseline first. Returns an empty list if a retry is needed but the time
    /// budget is spent, unless the round is required.
    /// </summary>
    public async Task<IReadOnlyList<FinishedRun>> MakeAsync(RoundKind kind, bool isRequired)
    {
        if (kind.Load.IsSoak && CountOf(kind) == 0)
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

        var share = _shares[kind.Name];
        var seconds = (series.Elapsed - begun).TotalSeconds;
        _shares[kind.Name] = share with { Done = share.Done + 1, Seconds = share.Seconds + seconds };
        _count++;
        FitLaterRounds(kind, first.Load.DurationNanos, runs);
        if (runs.All(run => run.Summary.Verdict.Counts() || run.Summary.WasOnlyOverloaded()))
        {
            var nanos = kind.Load.IsSoak ? _plan.Soak!.Nanos : first.Load.DurationNanos;
            _runs.Add((kind, nanos, [.. runs.Select(run => run.Summary)]));
            if (kind.Load.IsSoak)
            {
                SeparateSidesIfStalled(kind, runs[0].Summary);
                OfferLeakRound(kind, first.Load, runs[0].Summary);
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
    private void FitLaterRounds(RoundKind kind, long measuredNanos, IReadOnlyList<FinishedRun> runs)
    {
        var share = _shares[kind.Name];
        if (kind.MeasuresFailover && _plan.Kills is { } kills)
        {
            _plan = _plan with { WaveNanos = kills.WaveNanosAfter(share.Done - 1, runs.Select(run => run.Run)) };
        }

        if (kind.Faults is RoundFaults.Replicas or RoundFaults.Outages)
        {
            _plan = _plan with { CatchUpNanos = Math.Max(_plan.CatchUpNanos, KillWaves.LongestCatchUpNanos(runs)) };
        }

        if (kind.Faults is RoundFaults.Primary or RoundFaults.Outages)
        {
            var latest = KillWaves.LongestFailoverNanos(runs);
            _longestFailoverNanos = Math.Max(_longestFailoverNanos, latest ?? 0);

            // A comparison's schedule waits for a late successor, so one unknown failover need not lengthen it.
            var otherwise = kind.MeasuresFailover ? _plan.FailoverNanos : null;
            _plan = _plan with { FailoverNanos = latest is null ? otherwise : _longestFailoverNanos };
        }

        if (share is { IsMain: true, Done: SeriesJudge.MinGateRounds })
        {
            var secondsPerRun = share.Seconds / share.Done / runs.Count;
            var nanosPerRun = (long)(10 * secondsPerRun) * 100_000_000;
            _plan = _plan with { OverheadNanos = nanosPerRun - measuredNanos };
        }
    }

    /// <summary>Lets the judge ask for a leak round, if one can make many more writes than the soak round.</summary>
    private void OfferLeakRound(RoundKind soak, LoadSettings load, Summary summary)
    {
        var writes = summary.Operations.Any(each => OperationNames.IsWrite(each.Operation));
        if (CountOf(soak) == 1 && writes && _plan.Sides[0].Load.OperationCount is null)
        {
            _plan = _plan with { LeakNanos = _plan.Soak!.LeakNanos(load) };
            foreach (var kind in _plan.Kinds.Where(kind => kind.Load.Length == RoundLength.Leak))
            {
                _shares[kind.Name] = kind.Share;
            }
        }
    }

    private void SeparateSidesIfStalled(RoundKind kind, Summary baseline)
    {
        if (kind.RepeatsApart && IsSideBySide(kind) && SoakPlan.HasStalled(baseline))
        {
            _plan = _plan with { Soak = _plan.Soak! with { IsSideBySide = false } };
            Request(kind, isRequired: true);
            NoteChange("soak: the baseline stalled while running alongside the candidate, so later soak rounds run one side after the other.");
        }
    }

    private bool IsSideBySide(RoundKind kind) => kind.Load.IsSoak && _plan.Soak!.IsSideBySide;

    public int CountOf(RoundKind kind) => _shares.GetValueOrDefault(kind.Name)?.Done ?? 0;

    /// <summary>Prints a sentence, and adds it to the method.</summary>
    public void NoteChange(string sentence)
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
            MaxAttempts = kind.IsTrial ? 1 : MaxAttempts,
            ToleratesDisturbance = runs => !kind.Load.IsSoak ? kind.ToleratesDisturbance
                : (IsSideBySide(kind) || runs.All(_plan.Soak!.WasMostlyQuiet))
                    && !SoakPlan.HasStalled(runs[order.IndexOf(0)]),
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
        if (IsSideBySide(kind))
        {
            return SideBySideRound.MakeAsync(runs.Count, series.View,
                (i, place, view) => MakeOneAsync(runs[i].With(runs[i].Context with { SideBySide = place }), view));
        }

        if (_plan.IsSliced(kind))
        {
            return SlicedRound.MakeAsync(runs.Count, runs[0].Seed, series.Time, series.View,
                (i, clock, view) => MakeOneAsync(runs[i].With(runs[i].Context with { Slices = clock }), view));
        }

        return series.Host.MakeInOrderAsync(runs);

        Task<FinishedRun> MakeOneAsync(RunRequest run, IRunView view) => series.Host.MakeRun(run, view, series.Cancel);
    }

    private RunRequest RunOf(int side, RoundKind kind)
    {
        var run = _plan.Shape(runOf(side, _count), kind, CountOf(kind), side);
        return kind.IsTrial ? run.KeptIn(Path.Combine(series.DirectoryPath, "first")) : run;
    }

    private string Words(RoundKind kind) => kind switch
    {
        { IsMain: true } when _plan.HasKillRounds => " without faults",
        { Load.HasManyConnections: true } => Invariant($" over {_plan.Connections} connections"),
        _ => kind.Words + (IsSideBySide(kind) ? " and side by side" : ""),
    };

    private string Counts()
    {
        var counts = _runs.GroupBy(run => run.Kind).Select(same => same.Key.Faults == RoundFaults.Failovers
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
        if (_plan.IsInRealTime)
        {
            return "the rounds at a share of the peak run in real time, since a busy store would work off its backlog between slices.";
        }

        var meanNanos = _runs.Where(run => run.Kind.IsMain).Average(run => run.Sides[0].Slices?.MeanNs);
        var sentence = $"slices: the sides took turns of {Units.Nanos((long?)meanNanos)} on average.";
        var idle = _trial.Select(run => run.Slices?.IdleCpus).OfType<double>().Select(NoiseText.Cpus).ToList();
        return idle.Count < _plan.Sides.Count ? sentence
            : $"{sentence} Idle nodes use {string.Join(" and ", idle)} CPUs, which is included in their CPU time.";
    }
}
