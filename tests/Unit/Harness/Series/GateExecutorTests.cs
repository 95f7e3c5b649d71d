using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;
using Testbed.Harness.Series.Gate;
using Testbed.Results;
using Testbed.Tests.Unit.Cli;

namespace Testbed.Tests.Unit.Series;

/// <summary>Gates with fake runs. Their node programs are scripts that only answer <c>--costs</c>.</summary>
[Slow]
public sealed partial class GateExecutorTests : IDisposable
{
    private const string WithoutCounters = """echo '{"schema":"testbed.costs/1","source":"","costs":[]}'""";

    private readonly FakeRuns _runs = new();
    private readonly CliRun _cli = new();

    public void Dispose()
    {
        _runs.Dispose();
        _cli.Dispose();
    }

    [Theory]
    [InlineData("--seed=1", new long[] { 25, 50, 100 })]
    [InlineData("--max-lag=25ms", new long[] { 25 })]
    [InlineData("--max-lag=10ms", new long[] { 10 })]
    public async Task The_lag_limit_rises_after_late_runs_unless_it_was_given(string option, long[] millis)
    {
        Assert.Equal(ExitCodes.Void, await GateAsync(WithoutCounters, _ => [CauseKind.LoadLate], option));

        Assert.Equal(millis, _runs.Made.Select(run => run.Load.MaxLagNanos / 1_000_000).Distinct());
    }

    [Theory]
    [InlineData("kill -KILL $$")]
    [InlineData("echo 'unknown option in a stack trace' >&2; exit 1")]
    [InlineData("echo '{'")]
    public async Task A_candidate_that_fails_to_count_its_costs_does_not_pass(string script)
    {
        Assert.Equal(ExitCodes.Void, await GateAsync(script, _ => []));

        Assert.Empty(_runs.Made);
        Assert.Contains("--costs", _runs.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(CauseKind.NodeEnded, ExitCodes.Void)]
    [InlineData(CauseKind.KeysUnanswered, ExitCodes.Undecided)]
    [InlineData(CauseKind.PromiseBroken, ExitCodes.Invalid)]
    public async Task A_store_that_fails_in_a_single_run_does_not_pass(CauseKind cause, int exitCode)
    {
        Assert.Equal(exitCode, await GateAsync(WithoutCounters, _ => _runs.Made.Count == 3 ? [cause] : []));

        Assert.InRange(_runs.Made.Count, 3, 4);
    }

    [Fact]
    public async Task A_gate_at_a_share_of_the_peak_runs_in_real_time_and_says_its_rate()
    {
        _ = await GateAsync(WithoutCounters, _ => [], "--kill=0", "--soak=0s", "--rate=50%");

        var rounds = _runs.Made.FindAll(run => run.Context.Round.IsMain);
        Assert.NotEmpty(rounds);
        Assert.All(rounds, run => Assert.True(run is { Context.Slices: null, Load.MaxLagNanos: 200_000_000 }));
        Assert.Matches(@"[\d,]+/s\s+\(50\s+%\s+of\s+the\s+baseline's\s+peak\)", _runs.Output);
    }

    [Fact]
    public async Task No_gate_passes_on_incomplete_resources()
    {
        Summary? first = null;
        _runs.Change = summary => first ??= summary with { IncompleteResources = "children are not measured" };

        Assert.Equal(ExitCodes.Undecided, await GateAsync(WithoutCounters, _ => [], "--kill=0"));
        Assert.Contains("children are not measured", _runs.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "--seed=1", ExitCodes.Ok, 1)]
    [InlineData(1, "--seed=1", ExitCodes.Ok, 3)]
    [InlineData(9, "--seed=1", ExitCodes.Missed, 3)]
    [InlineData(9, "--budget=150s", ExitCodes.Undecided, 1)]
    [InlineData(9, "--allow=memory=300%", ExitCodes.Ok, 3)]
    [InlineData(9, "--allow=memory=900%", ExitCodes.Ok, 1)]
    [InlineData(9, "--allow=memory=off", ExitCodes.Ok, 1)]
    [InlineData(9, "--soak=0s", ExitCodes.Ok, 0)]
    public async Task What_a_soak_round_shows_is_repeated_before_it_counts(
        int badSoaks, string option, int exitCode, int soaks)
    {
        Assert.Equal(exitCode, await GateOfMemoryAsync(badSoaks, option));

        Assert.Equal(soaks, _runs.Made.Count(IsSoakOfCandidate));
        Assert.All(_runs.Made.Where(IsSoakOfCandidate), run =>
            Assert.True(run is { Context.Slices: null, Load.DurationNanos: >= 30_000_000_000,
                Load.Precondition: > 0 }));
    }

    [Theory]
    [InlineData(1, "--seed=1", ExitCodes.Ok, 2)]
    [InlineData(9, "--seed=1", ExitCodes.Ok, 3)]
    [InlineData(9, "--budget=150s", ExitCodes.Undecided, 1)]
    public async Task A_soak_round_that_is_over_halfway_to_a_limit_is_repeated_before_a_pass(
        int badSoaks, string option, int exitCode, int soaks)
    {
        Assert.Equal(exitCode, await GateOfMemoryAsync(badSoaks, option, badBytes: 115_000_000));

        Assert.Equal(soaks, _runs.Made.Count(IsSoakOfCandidate));
    }

    /// <summary>The nodes hold 100 MB after loading. A fake run answers about 2,000 operations a second.</summary>
    [Theory]
    [InlineData(105, "--rate=100", 0, 1)]
    [InlineData(300, "--rate=100", 1, 1)]
    [InlineData(300, "--rate=20000", 0, 3)]
    public async Task A_growing_heap_gets_one_leak_round_if_the_store_is_fast_enough_for_it(
        long lateMegabytes, string rate, int leakRounds, int soaks)
    {
        Summary? first = null;
        _runs.Change = summary =>
        {
            first ??= summary with { Footprint = new Footprint(1) { LoadedRssBytes = 100_000_000 } };
            var writes = _runs.Made[^1].Context.Round.Name == "leak" ? 5_000_000 : 50_000;
            return first with { Check = first.Check with { AcknowledgedWrites = writes } };
        };
        _runs.Samples = run => [.. run.Nodes.Select(row => row with { RssBytes = lateMegabytes * 1_000_000 / 5 })];

        Assert.Equal(ExitCodes.Ok, await GateAsync(WithoutCounters, _ => [], "--kill=0", "--budget=20m", rate));

        var made = _runs.Made.FindAll(run => run.Context.Round.Name == "leak");
        Assert.Equal((2 * leakRounds, soaks), (made.Count, _runs.Made.Count(IsSoakOfCandidate)));
        Assert.All(made, run => Assert.True(run is { Context.Slices: null, Load.Shape.IsPaced: false }));
    }

    [Theory]
    [InlineData(1.7, "--seed=1", 2_000)]
    [InlineData(1.1, "--seed=1", 300)]
    [InlineData(1.7, "--warmup=500ms", 500)]
    public async Task A_store_that_is_still_warming_up_in_the_trial_round_gets_a_longer_warm_up_in_every_short_round(
        double warmupCpus, string option, long warmupMillis)
    {
        _runs.Samples = run =>
        {
            var warmup = run.Summary.Phases.Single(phase => phase.Name == PhaseNames.WarmUp);
            var steady = run.Summary.Phases.Single(phase => phase.Name == PhaseNames.Steady);
            var warmupSeconds = warmupCpus * (warmup.EndNs - warmup.StartNs) / 1e9;
            var steadySeconds = (steady.EndNs - steady.StartNs) / 1e9;
            return
            [
                run.Nodes[0] with { TNs = warmup.StartNs, CpuSeconds = 0 },
                run.Nodes[0] with { TNs = steady.StartNs, CpuSeconds = warmupSeconds },
                run.Nodes[0] with { TNs = steady.EndNs, CpuSeconds = warmupSeconds + steadySeconds },
            ];
        };

        await GateAsync(WithoutCounters, _ => [], "--kill=0", "--budget=3m", option);

        var counted = _runs.Made.Where(run => run.Context.Round.Name is "main" or "saturation");
        Assert.Equal([warmupMillis], counted.Select(run => run.Load.WarmupNanos / 1_000_000).Distinct());
    }

    [Theory]
    [InlineData(false, 1, 5, 1)]
    [InlineData(false, 9, 5, 2)]
    [InlineData(false, 1, 90, 2)]
    [InlineData(true, 0, 5, 1)]
    [InlineData(true, 0, 90, 2)]
    public async Task A_soak_round_is_repeated_where_the_machine_or_the_candidate_may_have_slowed_the_baseline(
        bool isSideBySide, long disturbedSeconds, double tailMillis, int soaks)
    {
        Summary? first = null;
        _runs.Change = summary =>
        {
            first ??= summary;
            if (_runs.Made[^1].Context.Round.Name != "soak")
            {
                return isSideBySide ? first with { Slices = new(40, 50_000_000, 0) } : first;
            }

            return _runs.Made.Count(run => run.Context.Round.Name == "soak") > 1 ? first : first with
            {
                Disturbance = isSideBySide ? null : new(2, 1, 0, [new(0, disturbedSeconds * 1_000_000_000, 1, 0)]),
                Operations = [.. first.Operations.Select(each => each with { LatencyP999Us = tailMillis * 1000 })],
            };
        };

        await GateAsync(WithoutCounters, _ => [], "--kill=0", "--rate=1");

        var made = _runs.Made.FindAll(IsSoakOfCandidate);
        Assert.Equal(soaks, made.Count);
        Assert.Equal(isSideBySide ? 1 : 0, made.Count(run => run.Context.SideBySide is not null));
    }

    [Fact]
    public async Task A_pass_names_what_was_not_measured_and_JUnit_skips_it()
    {
        await GateOfMemoryAsync(badSoaks: 0, "--allow=stall=off");

        Assert.Matches(@"not measured:(\n  - .*)+disk use.*(\n  - .*)+longest stall \(switched off\)(\n  - .*)+own client", Read("gate.md"));
        Assert.DoesNotMatch("ruled out:.*(\n  - .*)*speed in real time", Read("gate.md"));
        Assert.Matches("name=\"disk-kept\".*\n *<skipped", Read("junit.xml"));
    }

    [Theory]
    [InlineData(new[] { 300, 310 }, new[] { 1800, 1790 }, ExitCodes.Missed, "REGRESSION: time to start")]
    [InlineData(new[] { 300, 4300 }, new[] { 4300, 300 }, ExitCodes.Ok, "start (too noisy)")]
    public async Task A_slower_start_is_a_regression_and_a_pass_names_starts_that_vary_too_much(
        int[] baselineMillis, int[] candidateMillis, int exitCode, string words)
    {
        Summary? first = null;
        _runs.Change = summary =>
        {
            first ??= summary;
            var millis = Path.GetFileName(_runs.Made[^1].Place.NodeProgram) == "new" ? candidateMillis : baselineMillis;
            var round = (_runs.Made.Count - 1) / 2;
            return first with { Footprint = new Footprint(millis[(round + 1) % 2] * 1_000_000L) };
        };

        Assert.Equal(exitCode, await GateAsync(WithoutCounters, _ => [], "--kill=0"));
        Assert.Contains(words, Read("gate.json"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_regression_gets_a_chart_and_a_command()
    {
        await GateOfMemoryAsync(badSoaks: 9, "--seed=1");

        Assert.Contains("Memory after loading: pair by pair", Read("index.html"), StringComparison.Ordinal);
        Assert.Contains("harness run ", _runs.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "--seed=1", ExitCodes.Missed)]
    [InlineData(false, "--allow=wrong-answers=off", ExitCodes.Ok)]
    [InlineData(true, "--seed=1", ExitCodes.Ok)]
    public async Task Wrong_answers_fail_the_gate_if_only_the_candidate_gives_them(bool both, string option, int code)
    {
        MakeRunsAlike();

        Assert.Equal(code, await GateAsync(
            WithoutCounters, run => both || IsCandidate(run) ? [CauseKind.AllowedAnomaly] : [], "--kill=0", option));
        Assert.True(code == ExitCodes.Ok || _runs.Made.Count(IsCandidate) <= 8, "only one kind of round is repeated");
    }

    [Theory]
    [InlineData(true, ExitCodes.Undecided)]
    [InlineData(false, ExitCodes.Ok)]
    public async Task A_candidate_whose_bad_launches_are_discarded_does_not_pass(bool isCandidateLate, int exitCode)
    {
        MakeRunsAlike();

        Assert.Equal(exitCode, await GateAsync(WithoutCounters, Causes, "--kill=0", "--budget=20m"));

        CauseKind[] Causes(RunRequest run)
        {
            var attempt = (_runs.Made.Count(each => each.Context.Round.Name == "main") - 1) / 2;
            var isLate = run.Context.Round.Name == "main" && IsCandidate(run) == isCandidateLate && attempt % 2 == 0;
            return isLate ? [CauseKind.LoadLate] : [];
        }
    }

    [Theory]
    [InlineData(true, ExitCodes.Ok)]
    [InlineData(false, ExitCodes.Void)]
    public async Task The_kill_of_the_leader_is_left_out_only_if_the_baseline_fails_it_too(bool both, int exitCode)
    {
        MakeRunsAlike();

        Assert.Equal(exitCode, await GateAsync(
            WithoutCounters,
            run => run.Context.Round.Name == "leader_kill" && (both || IsCandidate(run)) ? [CauseKind.LoadShed] : [],
            "--strategy=raft"));
        Assert.Equal(both, Read("gate.md").Contains("the primary's kill", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_kind_of_round_that_the_baseline_has_completed_once_is_never_left_out()
    {
        MakeRunsAlike();

        Assert.Equal(ExitCodes.Void, await GateAsync(WithoutCounters, Causes, "--kill=0"));

        CauseKind[] Causes(RunRequest run)
        {
            var isRepeat = _runs.Made.Count(each => each.Context.Round.Name == run.Context.Round.Name) > 2;
            return run.Context.Round.Name == "connections" && isRepeat ? [CauseKind.LoadShed] : [];
        }
    }

    [Fact]
    public async Task A_short_budget_goes_to_the_main_rounds_and_the_long_rounds_overrun_it()
    {
        MakeRunsAlike();

        Assert.Equal(ExitCodes.Ok, await GateAsync(WithoutCounters, _ => [], "--strategy=raft", "--budget=161s"));
        Assert.Equal(
            ["leader_kill", "soak"], _runs.Made[^4..].Select(run => run.Context.Round.Name).Distinct());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Replicas_are_not_read_again_if_the_followers_of_both_sides_refuse_reads(bool both)
    {
        var silent = ReplicaComparison.NotCompared("") with
        {
            Gaps = [.. Enumerable.Repeat(new ReplicaGap("n", ReplicaGapKind.Silent), 4)],
        };
        _runs.Change = summary => summary with { Replicas = both || IsCandidate(_runs.Made[^1]) ? silent : null };

        await GateAsync(WithoutCounters, _ => [], "--budget=1s");

        Assert.Equal([false, false, both, both], _runs.Made.Select(run => run.Context.HasSilentReplicas));
    }

    [Fact]
    public async Task Rounds_without_a_kill_do_not_dilute_the_misses_of_a_threshold()
    {
        await GateAsync(WithoutCounters, _ => [], "--limit=downtime<1s", "--budget=70s");

        Assert.Contains(_runs.Made, run => !run.Thresholds.IsEmpty);
        Assert.All(_runs.Made, run => Assert.Equal(run.Faults.Request.IsEmpty, run.Thresholds.IsEmpty));
    }

    [Fact]
    public async Task Rounds_whose_metrics_are_switched_off_do_not_run()
    {
        await GateAsync(WithoutCounters, _ => [], "--strategy=raft", "--allow=leader-stall=off", "--allow=connections=off");

        Assert.DoesNotContain(_runs.Made, run => run.Context.Round.Name is "leader_kill" or "connections");
    }

    [Theory]
    [InlineData("--seed=1", ExitCodes.Missed)]
    [InlineData("--allow=node_cpu_us_per_op=50%", ExitCodes.Ok)]
    public async Task A_metric_gets_its_own_margin_under_any_of_its_names(string option, int exitCode)
    {
        Summary? first = null;
        _runs.Change = summary => (first ??= summary) with
        {
            Bytes = summary.Bytes with { CpuMicrosPerOperation = IsCandidate(_runs.Made[^1]) ? 130 : 100 },
        };

        Assert.Equal(exitCode, await GateAsync(WithoutCounters, _ => [], "--kill=0", option));
    }

    [Theory]
    [InlineData(50, 1_500)]
    [InlineData(2_000, 3_300)]
    [InlineData(60_000, 1_500)]
    public async Task The_load_of_a_kill_round_outlasts_the_catch_up_of_either_side(long catchUpMillis, long loadMillis)
    {
        Summary? first = null;
        _runs.Faults = [new(1, "kill", "n1", 0, 0, 0, HealRequestedNs: 0, 0, "", "")];
        _runs.Change = summary =>
        {
            var nanos = IsCandidate(_runs.Made[^1]) ? catchUpMillis * 1_000_000 : 1;
            FaultMetrics kill = new(1, "kill", "n1", 0, 0, null, null, null, null, null, CaughtUpNs: nanos, 0);
            return (first ??= summary) with { Faults = [kill] };
        };

        await GateAsync(WithoutCounters, _ => [], "--soak=0s", "--allow=recovery=off", "--allow=connections=off");

        var last = _runs.Made.Last(run => run.Context.Round.Name == "kill");
        Assert.Equal(loadMillis * 1_000_000, last.Load.DurationNanos - last.CompileFaults().Faults[0].HealAtNanos);
    }

    private void MakeRunsAlike()
    {
        Summary? first = null;
        _runs.Change = summary => summary with { Operations = (first ??= summary).Operations, Bytes = first.Bytes };
    }

    private static bool IsCandidate(RunRequest run) => Path.GetFileName(run.Place.NodeProgram) == "new";

    private static bool IsSoakOfCandidate(RunRequest run) => run.Context.Round.Name == "soak" && IsCandidate(run);

    private string Read(string name) =>
        File.ReadAllText(Directory.GetFiles(_runs.Root, name, SearchOption.AllDirectories).Single());

    /// <summary>All runs are alike, but the candidate's first soaks take more memory than the usual 100 MB.</summary>
    private Task<int> GateOfMemoryAsync(int badSoaks, string option, long badBytes = 300_000_000)
    {
        Summary? first = null;
        _runs.Change = summary =>
        {
            first ??= summary;
            var isBad = IsSoakOfCandidate(_runs.Made[^1]) && _runs.Made.Count(IsSoakOfCandidate) <= badSoaks;
            return first with { Footprint = new Footprint(1) { LoadedRssBytes = isBad ? badBytes : 100_000_000 } };
        };
        return GateAsync(WithoutCounters, _ => [], "--kill=0", option);
    }

    private async Task<int> GateAsync(string candidate, Func<RunRequest, CauseKind[]> causesOf, params string[] more)
    {
        string[] sides = ["--baseline", Script("old", WithoutCounters), "--candidate", Script("new", candidate)];
        Assert.Equal(0, await _cli.Run(["gate", .. sides, "--results", _runs.Root, .. more]));
        return await GateExecutor.ExecuteAsync(_cli.Gate! with { SummaryFile = null }, _runs.Host(causesOf));
    }

    private string Script(string name, string text)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "the node programs are shell scripts");
        var path = Path.Combine(_cli.DirectoryPath, name);
        File.WriteAllText(path, $"#!/bin/sh\n{text}\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        return path;
    }
}
