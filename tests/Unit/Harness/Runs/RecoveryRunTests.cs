using Testbed.Evaluation;
using Testbed.Reports.Runs;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Runs;

/// <summary>The verdict and the first line of whole runs against a queue that serves 200 requests per second.</summary>
[Slow]
public sealed class RecoveryRunTests
{
    private const long Second = 1_000_000_000;

    [Fact]
    public void A_cool_down_does_not_hide_a_backlog()
    {
        using var run = new QueueRun(Load((50, 2), (150, 2), (500, 2), (150, 16), (50, 6)), "--limit=recovery < 5s");

        Assert.Equal(VerdictTable.MissedExitCode, run.Summary.ExitCode);
        Assert.InRange(RecoveryMetrics.Worst(run.Summary.Recoveries)!.TookNs!.Value, 9 * Second, 15 * Second);
    }

    [Fact]
    public void The_start_of_a_spike_shows_that_a_cool_down_in_which_all_requests_time_out_was_bearable()
    {
        var load = Load((50, 2), (500, 3), (150, 4), (50, 10)) with { TimesOut = true };

        using var run = new QueueRun(load, "--limit=recovery < 3s");

        Assert.Equal(VerdictTable.MissedExitCode, run.Summary.ExitCode);
        Assert.Equal(run.Measured.From + (5 * Second), RecoveryMetrics.Worst(run.Summary.Recoveries)!.FromNs);
    }

    [Fact]
    public void The_first_line_gives_the_worst_of_a_spike_and_a_fault()
    {
        var load = Load((80, 2), (120, 2), (80, 14)) with { TimesOut = true, Retries = 3, Fault = (7000, 3000) };

        using var run = new QueueRun(load);

        Assert.Equal(
            [RecoveryState.Unnoticed, RecoveryState.GoodputDown], run.Summary.Recoveries!.Select(each => each.State));
        Assert.Matches("after the fault, and had not recovered .* Retries kept the load", run.Text);
    }

    [Fact]
    public void An_overload_in_the_first_stage_is_a_result()
    {
        var load = Load((500, 2), (100, 8)) with { TimesOut = true, Retries = 3 };

        using var run = new QueueRun(load, "--limit=recovery < 5s");

        Assert.Equal((VerdictKind.Valid, VerdictTable.MissedExitCode), (run.Summary.Verdict, run.Summary.ExitCode));
        Assert.Contains(run.Summary.Causes, cause => cause.Kind == CauseKind.AllowedOutage);
        Assert.Equal(RecoveryState.GoodputDown, Assert.Single(run.Summary.Recoveries!).State);
    }

    [Theory]
    [InlineData("3s", null, VerdictTable.UndecidedExitCode)]
    [InlineData("100ms", false, VerdictTable.MissedExitCode)]
    public void A_limit_is_not_failed_by_a_pause_of_the_machine(string limit, bool? isMet, int exitCode)
    {
        // Without the pause, the backlog drains in 2 s.
        var load = Load((100, 2), (300, 2), (100, 12)) with { Pause = (6000, 1500) };

        using var run = new QueueRun(load, $"--limit=recovery < {limit}");

        Assert.Equal((isMet, exitCode), (Assert.Single(run.Summary.Limits).IsMet, run.Summary.ExitCode));
        Assert.Equal(isMet is null, run.Text.Contains("was not judged", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("@0s for 400ms in warm-up", false)]
    [InlineData("@2s for 400ms", true)]
    public void A_stall_and_its_recovery_are_reported_only_if_the_fault_was_measured(string when, bool isMeasured)
    {
        using var run = new QueueRun(Load((40, 2), (50, 2)), "--fault=pause:n0" + when);

        Assert.InRange(Assert.Single(run.Summary.Faults).ReadStallNs ?? 0, Second / 4, Second / 2);
        Assert.Equal(isMeasured ? 1 : 0, run.Summary.Recoveries!.Count);
        Assert.Equal(isMeasured, run.Text.Contains("longest wait at a fault", StringComparison.Ordinal));
    }

    [Fact]
    public void The_first_line_names_the_kind_that_fell_behind()
    {
        var ramp = new QueueScenario(200, [new LoadStage(100, 600, 20 * Second)]) { Bottleneck = KindNames.Writes };

        using var run = new QueueRun(ramp);

        Assert.Matches(@"^VALID  The store kept up with \d+/s, and writes fell behind at 2\d\d/s; their goodput peaked at 10/s", run.Text);
        Assert.Contains("store (writes)", run.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_lasting_slowdown_misses_the_limit_and_is_given_in_figures()
    {
        var load = Load((100, 4), (1200, 1), (100, 8)) with { Capacity = 1000, Slowdown = (4500, KindNames.Reads) };

        using var run = new QueueRun(load, "--limit=recovery < 5s");

        Assert.False(Assert.Single(run.Summary.Limits).IsMet);
        Assert.Matches(@"latency had not recovered 8.00 s later: the typical p99 of reads stayed at (19|20)\.\d ms, against ", run.Text);
    }

    [Fact]
    public void A_rare_and_slow_kind_of_operation_does_not_look_like_a_missed_recovery()
    {
        var load = Load((100, 8), (800, 1), (100, 20)) with { Bottleneck = KindNames.Writes };

        using var run = new QueueRun(load);

        Assert.InRange(RecoveryMetrics.Worst(run.Summary.Recoveries)!.TookNs ?? 0, 3 * Second, 12 * Second);
    }

    [Fact]
    public void The_phase_recovered_waits_for_the_backlog()
    {
        using var run = new QueueRun(Load((130, 2), (140, 18)) with { Fault = (2000, 3000) });

        var start = run.Summary.Phases.Single(phase => phase.Name == PhaseNames.Recovered).StartNs;
        Assert.InRange(run.Backlog(start, start + Second).Min(each => each.WorkNanos), 0, Second / 2);
    }

    [Fact]
    public void A_harmless_spike_does_not_hide_a_later_overload()
    {
        using var run = new QueueRun(Load((60, 2), (100, 2), (60, 3), (600, 2)));

        Assert.Contains("fell behind at 600/s", run.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(50)]
    [InlineData(10)]
    public void A_ramp_before_or_after_a_spike_does_not_measure_a_capacity(int firstRate)
    {
        LoadStage[] stages =
            [new(firstRate, 50, 3 * Second), new(500, 500, Second), new(500, 50, 2 * Second), new(50, 50, 12 * Second)];

        using var run = new QueueRun(new QueueScenario(200, stages));

        var findings = new RunAnalysis(run.Data);
        Assert.Equal(RunQuestion.Recovery, findings.Question);
        Assert.Null(StageFigures.CapacityOf(findings));
        Assert.DoesNotContain("fell behind at", run.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("10s", null)]
    [InlineData("100ms", false)]
    public void A_lower_bound_of_the_recovery_can_miss_a_limit_but_not_meet_it(string limit, bool? isMet)
    {
        var load = Load((50, 2), (500, 2), (300, 3), (50, 10)) with { TimesOut = true };

        using var run = new QueueRun(load, $"--limit=recovery < {limit}");

        var findings = new RunAnalysis(run.Data);
        Assert.Equal(isMet, Assert.Single(run.Summary.Limits).IsMet);
        Assert.StartsWith("at least ", StageFigures.RecoveryOrBound(findings), StringComparison.Ordinal);
        Assert.Null(StageFigures.RecoveryMicros(findings));
        Assert.DoesNotContain("disturbed", run.Summary.VerdictReason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("5s", null, VerdictTable.UndecidedExitCode)]
    [InlineData("15s", true, VerdictTable.OkExitCode)]
    public void A_pause_of_the_load_after_timeouts_gives_only_an_upper_bound(string limit, bool? isMet, int exitCode)
    {
        var load = Load((50, 2), (500, 2), (0, 10), (50, 8)) with { TimesOut = true };

        using var run = new QueueRun(load, $"--limit=recovery < {limit}");

        Assert.Equal((isMet, exitCode), (Assert.Single(run.Summary.Limits).IsMet, run.Summary.ExitCode));
        Assert.Contains("may have recovered much sooner", run.Text, StringComparison.Ordinal);
        Assert.Null(StageFigures.RecoveryMicros(new RunAnalysis(run.Data)));
    }

    [Fact]
    public void The_failures_of_a_fault_are_news_although_the_load_has_stages()
    {
        using var run = new QueueRun(Load((40, 3), (50, 7)) with { TimesOut = true, Fault = (3000, 3000) });

        Assert.NotNull(RunHeadline.FailedShare(new RunAnalysis(run.Data)));
    }

    private static QueueScenario Load(params (int Rate, int Seconds)[] stages) =>
        new(200, [.. stages.Select(stage => new LoadStage(stage.Rate, stage.Rate, stage.Seconds * Second))]);
}
