using Testbed.Evaluation;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;
using Testbed.Harness.Series.Comparing;
using Testbed.Harness.Series.Rounds;
using Testbed.Results;
using Testbed.Tests.Unit.Cli;
using Testbed.Tests.Unit.Runs;

namespace Testbed.Tests.Unit.Series;

/// <summary>Which rounds a comparison makes, and when it stops. A fake round takes 20 s.</summary>
[Slow]
public sealed class RoundTests : IDisposable
{
    private readonly FakeRuns _runs = new();
    private readonly CliRun _cli = new();
    private Func<RunRequest, CauseKind[]> _causes = _ => [];
    private Func<RunRequest, double> _cpu = _ => 100;
    private Func<RunRequest, bool> _hasBacklog = _ => false;
    private string _systems = "raft,ecc";
    private double _idleCpus;
    private bool _isVerbose = true;

    private List<RunRequest> Main => _runs.Made.FindAll(run => run.Context.Round.Name == "main");

    public void Dispose()
    {
        _runs.Dispose();
        _cli.Dispose();
    }

    [Fact]
    public async Task A_small_difference_is_decided_in_six_rounds_however_much_the_machine_drifts()
    {
        _cpu = run => (100 + (run.Seed % 3 * 60)) * (run.System.Name == "ecc" ? 1.08 : 1) + (_runs.Made.Count % 3 * 0.1);

        Assert.Equal(0, await CompareAsync("--budget", "1h"));

        Assert.Equal("reererrereer", string.Concat(Main.Select(run => run.System.Name[0])));
        Assert.Equal(6, Main.DistinctBy(run => run.Seed).Count());
        Assert.All(Main, run => Assert.NotNull(run.Context.Slices));
        Assert.Matches(@"node CPU per operation .* 1\.08x .* worse", _runs.Output);
    }

    [Fact]
    public async Task Noisy_rounds_end_with_the_budget_and_the_table_says_what_is_lacking()
    {
        _cpu = run => 100 + (_runs.Made.Count % 5 * 30);

        Assert.Equal(0, await CompareAsync("--budget", "190s"));

        Assert.Equal(2 * 7, Main.Count);
        Assert.Matches(@"node CPU per operation .* [\d,]+00  inconclusive", _runs.Output);
    }

    [Fact]
    public async Task A_late_round_is_not_made_again_once_the_budget_is_spent()
    {
        _cpu = run => 100 + (_runs.Made.Count % 5 * 30);
        _causes = _ => Main.Count > 2 * 6 ? [CauseKind.LoadLate] : [];

        Assert.Equal(0, await CompareAsync("--budget", "190s"));

        Assert.Equal(2 * 8, Main.Count);
        Assert.Contains("6 pairs", _runs.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Kills_get_rounds_of_their_own_and_most_hit_the_leader()
    {
        Assert.Equal(0, await CompareAsync("--kill", "2", "--budget", "1h"));

        var victims = _runs.Made.Where(run => run is { Context.Round.Name: "kill", System.Name: "raft" })
            .Select(run => string.Join(' ', run.CompileFaults().Faults.Take(2).Select(fault => fault.Target)));
        Assert.Equal([new("follower leader", 8), new("follower follower", 3)], victims.CountBy(text => text));
        Assert.All(Main, run => Assert.True(run.Faults.Request.IsEmpty));
    }

    [Theory]
    [InlineData(100, 8)]
    [InlineData(2000, 4)]
    [InlineData(60_000, 2)]
    public void The_leader_is_killed_as_often_as_the_cluster_can_recover_in_a_round(long waveMillis, int waves)
    {
        RunRequest run = new TestRun { Strategy = "raft", Faults = new() { Kill = 2 } };
        var plan = new RoundPlan([run, run], ["a", "b"], RoundKinds.OfComparison) { WaveNanos = waveMillis * 1_000_000 };

        var shaped = plan.Shape(run, plan.Kills!.Kind, index: 1);

        var kills = shaped.CompileFaults().Faults.Chunk(2);
        Assert.Equal(Enumerable.Repeat("leader", waves), kills.Select(wave => wave[1].Target.ToString()));
        Assert.True(shaped.Faults.FailoverWaitNanos > 0);
    }

    [Theory]
    [InlineData("leader")]
    [InlineData("follower")]
    public async Task A_short_budget_is_spent_on_kills_of_the_given_role_in_real_time(string role)
    {
        _systems = "raft,raft";

        await CompareAsync("--kill", "1", "--kill-role", role, "--budget", "121s", "--soak", "0s");

        var kills = _runs.Made.FindAll(run => run is { Context.Round.Name: "kill", Context.Slices: null });
        Assert.Equal((2 * 1, 2 * 4), (Main.Count, kills.Count));
        Assert.Equal([role], kills.SelectMany(run => run.CompileFaults().Faults).Select(f => $"{f.Target}").Distinct());
    }

    [Theory]
    [InlineData("--kill=1", "10s", 0)]
    [InlineData("--duration=60s", "3m", 0)]
    [InlineData("--kill=1", "90s", 3)]
    [InlineData("--kill=1", "3m", -1)]
    public async Task A_budget_that_cannot_give_a_verdict_is_named_as_soon_as_that_is_known(
        string option, string budget, int line)
    {
        await CompareAsync(option, "--budget", budget);

        Assert.Equal(line, Array.FindIndex(_runs.Progress, each => each.Contains("too short", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task The_answer_fits_a_screen_and_names_what_is_undecided_in_one_line()
    {
        _isVerbose = false;
        _cpu = run => 100 + (_runs.Made.Count % 5 * 60);

        await CompareAsync("--budget", "190s");

        Assert.InRange(_runs.Output.Count(c => c == '\n'), 12, 24);
        Assert.Matches("(?m)^undecided: .*node CPU per operation", _runs.Output);
        Assert.Matches("(?m)^memory of all nodes ", _runs.Output);
        Assert.Matches("reads p50 .*\nreads p90 .*\nreads p99 ", _runs.Output);
    }

    [Fact]
    public async Task Kills_are_made_even_when_the_budget_is_spent()
    {
        await CompareAsync("--kill", "1", "--budget", "1s");

        Assert.Equal(
            ["trial", "main", "kill"], _runs.Made.Select(run => run.Context.Round.Name).Distinct());
    }

    [Theory]
    [InlineData("--kill-at=12s")]
    [InlineData("--duration=30s")]
    [InlineData("--limit=read.p99 < 1s in degraded")]
    [InlineData("--fail-on=read-p99>+20%")]
    public async Task A_run_whose_faults_are_timed_or_judged_is_made_as_it_was_described(string option)
    {
        await CompareAsync("--kill", "1", "--budget", "1s", option);

        Assert.Equal(
            [(1, 30_000_000_000)], Main.Select(run => (run.Faults.Request.Kill, run.Load.DurationNanos)).Distinct());
    }

    [Fact]
    public async Task Repeat_makes_that_many_whole_runs()
    {
        await CompareAsync("--repeat", "2");

        Assert.Equal(4, _runs.Made.Count);
        Assert.All(_runs.Made, run => Assert.True(run is { Context.Slices: null, Load.DurationNanos: 30_000_000_000 }));
    }

    [Theory]
    [InlineData("--generators=2", 0, null)]
    [InlineData("--base-port=20000", 0, null)]
    [InlineData("--pause=1", 0, null)]
    [InlineData("--seed=1", 1000, null)]
    [InlineData("--seed=1", 0, CauseKind.ClusterDidNotStart)]
    public async Task Sides_that_cannot_share_the_machine_get_whole_runs_and_the_report_says_so(
        string option, double idleCpus, CauseKind? ofTrial)
    {
        _idleCpus = idleCpus;
        _causes = run => run.Context.Round.Name == "trial" && ofTrial is { } cause ? [cause] : [];

        Assert.Equal(0, await CompareAsync("--budget", "1s", option));

        Assert.Equal([null, null], Main.Select(run => run.Context.Slices));
        Assert.Contains("whole runs, not slices, because", _runs.Output, StringComparison.Ordinal);
    }

    [Fact]
    public void Clusters_that_do_not_fit_into_memory_together_are_not_sliced()
    {
        var run = new TestRun { Records = 1_000_000 }.Resolve();
        var side = (run.Data.Workload, run.Store.Nodes);

        Assert.NotNull(SliceRules.WhyNot([side, side], memoryBytes: 16L << 30));
        Assert.Null(SliceRules.WhyNot([side, side], memoryBytes: 64L << 30));
    }

    [Theory]
    [InlineData(1, CauseKind.PromiseBroken, ExitCodes.Invalid)]
    [InlineData(2, CauseKind.NodeEnded, ExitCodes.Void)]
    [InlineData(5, CauseKind.PromiseBroken, ExitCodes.Invalid)]
    [InlineData(6, CauseKind.NodeEnded, ExitCodes.Void)]
    public async Task A_store_that_fails_in_any_round_ends_the_comparison(int run, CauseKind cause, int exitCode)
    {
        _causes = _ => _runs.Made.Count == run ? [cause] : [];

        Assert.Equal(exitCode, await CompareAsync());
        Assert.InRange(_runs.Made.Count, run, run + 1);
    }

    [Fact]
    public async Task Where_slices_hide_a_backlog_real_time_decides()
    {
        _hasBacklog = run => run is { System.Name: "ecc", Context.Slices: null };

        Assert.Equal(ExitCodes.Missed, await CompareAsync("--budget", "1h", "--fail-on", "write-p50>+200%"));

        Assert.Equal(2 * 2, _runs.Made.Count(run => run.Context.Round.Name == "soak"));
        Assert.Contains("caution: ECC has a p50 of 600 ms in real time", _runs.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backlog_that_does_not_come_again_leaves_the_slices_in_force()
    {
        _hasBacklog = run => run.Context.Round.Name == "soak" && _runs.Made.Count <= 6;

        Assert.Equal(0, await CompareAsync("--budget", "1h"));

        Assert.Equal(2 * 2, _runs.Made.Count(run => run.Context.Round.Name == "soak"));
        Assert.All(Main, run => Assert.NotNull(run.Context.Slices));
    }

    [Theory]
    [InlineData("failed>+10%", ExitCodes.Ok)]
    [InlineData("soak-goodput<-10%", ExitCodes.Undecided)]
    public async Task A_rule_on_a_check_holds_only_if_that_was_measured(string rule, int exitCode) =>
        Assert.Equal(exitCode, await CompareAsync("--budget", "1h", "--fail-on", rule));

    [Theory]
    [InlineData("hit-ratio>10%", ExitCodes.Usage)]
    [InlineData("goodput>5%", ExitCodes.Usage)]
    [InlineData("goodput>+5%", ExitCodes.Ok)]
    [InlineData("read-p99>5%", ExitCodes.Ok)]
    public async Task A_rule_without_a_sign_is_refused_if_only_an_improvement_breaks_it(string rule, int exitCode) =>
        Assert.Equal(exitCode, await _cli.Run("compare", "--strategies", "raft,ecc", "--fail-on", rule));

    [Theory]
    [InlineData("node_cpu_us_per_op>+10%", ExitCodes.Missed)]
    [InlineData("writes.p99>+10%", ExitCodes.Ok)]
    public async Task A_rule_takes_the_names_of_thresholds(string rule, int exitCode)
    {
        _cpu = run => run.System.Name == "ecc" ? 200 : 100;

        Assert.Equal(exitCode, await CompareAsync("--budget", "1h", "--fail-on", rule));
    }

    private async Task<int> CompareAsync(params string[] more)
    {
        IReadOnlyList<OperationSummary>? sameLatencies = null;
        _runs.Change = summary => summary with
        {
            Operations = [.. (sameLatencies ??= summary.Operations).Select(each =>
                _hasBacklog(_runs.Made[^1]) ? each with { LatencyP50Us = 600_000, OfferedP50Us = 600_000 } : each)],
            Bytes = summary.Bytes with { CpuMicrosPerOperation = _cpu(_runs.Made[^1]) },
            Slices = _runs.Made[^1].Context.Slices is null ? null : new SliceMetrics(40, 50_000_000, _idleCpus),
        };
        more = _isVerbose ? [.. more, "--verbose"] : more;
        Assert.Equal(0, await _cli.Run(["compare", "--strategies", _systems, "--results", _runs.Root, .. more]));
        return await CompareExecutor.ExecuteAsync(_cli.Comparison!, _runs.Host(_causes));
    }
}
