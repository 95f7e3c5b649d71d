using Microsoft.Extensions.Time.Testing;
using Testbed.Checker;
using Testbed.Faults;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;
using Testbed.Harness.Series;
using Testbed.Harness.Series.Shrinking;
using Testbed.Results;
using Testbed.Tests.Unit.Clusters;
using Testbed.Tests.Unit.Runs;

namespace Testbed.Tests.Unit.Series;

/// <summary>Shrinks a run with a pause and a kill that returned corrupt values, with fake runs.</summary>
public sealed class ShrinkExecutorTests : IDisposable
{
    private const long Second = 1_000_000_000;

    private readonly FakeRuns _runs = new();

    private string Shrunk => Assert.Single(Directory.GetDirectories(_runs.Root));

    public void Dispose() => _runs.Dispose();

    [Theory]
    [InlineData(CauseKind.AllowedAnomaly)]
    [InlineData(CauseKind.PromiseBroken)]
    [InlineData(CauseKind.Crashed)]
    public async Task The_symptom_is_never_exchanged_for_another_cause(CauseKind other)
    {
        Assert.Equal(ExitCodes.Ok, await ShrinkAsync(run => HasPause(run) ? [CauseKind.CorruptRead] : [other]));

        Assert.Contains("seen with 1 of 2 faults, in 3 of 3 runs\n  pause", _runs.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("may not be minimal", _runs.Output, StringComparison.Ordinal);
        Assert.DoesNotContain(_runs.Made, run => run.Load.FailFast);
        var kept = Assert.Single(RunDirectory.List(Shrunk));
        Assert.Equal(kept.RunId, RunDirectory.Open(Path.Combine(Shrunk, RunDirectory.LatestName)).RunId);
    }

    [Fact]
    public async Task Void_runs_do_not_say_that_the_symptom_is_gone_and_are_kept()
    {
        Assert.Equal(ExitCodes.Void, await ShrinkAsync(_ => [CauseKind.LoadLate]));

        Assert.Equal(3, RunDirectory.List(Path.Combine(Shrunk, RunSeries.VoidDirectory)).Count);
    }

    [Fact]
    public async Task Void_runs_do_not_prove_that_a_fault_is_needed()
    {
        await ShrinkAsync(run => HasPause(run) ? [CauseKind.CorruptRead] : [CauseKind.LoadLate]);

        Assert.Contains("may not be minimal", _runs.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_symptom_that_clean_runs_do_not_show_is_undecided_and_leaves_no_files()
    {
        Assert.Equal(ExitCodes.Undecided, await ShrinkAsync(_ => []));

        Assert.Empty(Directory.GetFileSystemEntries(_runs.Root));
    }

    [Theory]
    [InlineData(Promise.Linearizable, 5, "pause:n0@2s for 3s")]
    [InlineData(Promise.NoLostWrites, 9, "pause:n0@2s for 5s, kill:n1@6s for 1s")]
    [InlineData(Promise.MonotonicReads, 12, "pause:n0@2s for 5s, kill:n1@6s for 1s")]
    public async Task A_repeat_ends_soon_after_the_first_wrong_answer_or_loss_that_breaks_the_promise(
        Promise broken, int seconds, string expected)
    {
        using var series = NewSeries();
        var repeater = await RepeaterAsync(series, ["pause:n0@2s for 5s", "kill:n1@6s for 1s", "kill:n2@9s for 1s"], broken, _ => true);

        await repeater.TryAsync([]);
        await repeater.TryAsync(repeater.Prefix!.Faults);

        // No other plan is cut before the cut is known to keep the symptom.
        Assert.Equal(20 * Second, _runs.Made[^2].Load.DurationNanos);
        Assert.Equal(seconds * Second, _runs.Made[^1].Load.DurationNanos);
        Assert.Equal(expected, string.Join(", ", _runs.Made[^1].CompileFaults().Faults.Select(FaultText.Of)));
    }

    [Theory]
    [InlineData(5, "5, 5")]
    [InlineData(20, "5, 20, 20")]
    public async Task A_plan_whose_faults_all_precede_the_wrong_answer_is_cut_unless_that_hides_it(
        int neededSeconds, string expected)
    {
        using var series = NewSeries();
        var repeater = await RepeaterAsync(
            series, ["pause:n0@2s for 15s"], Promise.Linearizable, _ => _runs.Made[^1].Load.DurationNanos >= neededSeconds * Second);

        Assert.Equal(TryOutcome.Shown, await repeater.TryAsync(repeater.Whole));
        Assert.Equal(TryOutcome.Shown, await repeater.TryAsync(repeater.Whole));

        Assert.Equal(expected, string.Join(", ", _runs.Made.Skip(1).Select(run => run.Load.DurationNanos / Second)));
    }

    [Theory]
    [InlineData(true, 3)]
    [InlineData(false, 1)]
    public async Task An_outage_is_not_split_if_the_survivors_would_wait_for_an_operator(bool bootstraps, int expected)
    {
        var time = new FakeTimeProvider();
        await using var store = new MemoryStore(new FakeHost(time), time) { Bootstraps = bootstraps };
        var faults = new FaultRequest { Faults = ["kill:all@2s for 1s"] };
        RunRequest run = new TestRun
        {
            Described = store, Nodes = 3, Faults = faults, AllowOutage = true, ResultsRoot = _runs.Root,
        };
        using var series = NewSeries();
        var repeater = new Repeater(
            series, run, new Cause(CauseKind.KeysUnanswered, ""), _ => _runs.Made[^1].CompileFaults().Faults.Count > 0);

        var smallest = await new PlanShrinker(1, repeater.TryAsync).ShrinkAsync(repeater.Whole);

        Assert.Equal(expected, smallest.Faults.Count);
    }

    private RunSeries NewSeries() => new("shrink", _runs.Root, SeriesPurpose.FindingFailures, _runs.Host(_ => []));

    /// <summary>Makes a first run of 20 s that loses a write after 1 s and gives a wrong answer after 3 s.</summary>
    private async Task<Repeater> RepeaterAsync(
        RunSeries series, string[] plan, Promise broken, Func<Summary, bool> shows)
    {
        var faults = new FaultRequest { Faults = plan };
        RunRequest run = new TestRun { Faults = faults, DurationNanos = 20 * Second, ResultsRoot = _runs.Root };
        _runs.Change = summary => summary with
        {
            Phases = [new PhaseSpan(PhaseNames.Steady, 10 * Second, 30 * Second)],
            Faults = [AppliedAt(1, 12), AppliedAt(2, 16)],
        };
        var first = (await series.MakeAsync(new SeriesStep("first", _ => series.Host.MakeInOrderAsync(run)))).Run;
        RunDirectory.Open(first.DirectoryPath)
            .Write(HistoryCheck.Run([]).ToFile() with { Violations = [WrongAt(18), WrongAt(13)] });
        first = first with { Run = first.Run with { Anomalies = [new AnomalyRow(11 * Second, "n0", 0, 0, 1)] } };
        return new Repeater(series, run, new Cause(CauseKind.PromiseBroken, "") { Promise = broken }, shows, first);

        static FaultMetrics AppliedAt(int id, int at) =>
            new(id, "kill", "n0", at * Second, 17 * Second, null, null, null, null, null, null, 0);

        static ViolationEntry WrongAt(int at) =>
            new(0, "stale read", null, null, "", [new OperationEntry(0, "read", 0, null, 0, at * Second, "ok")]);
    }

    private static bool HasPause(RunRequest run) =>
        run.CompileFaults().Faults.Any(each => each.Kind == FaultKinds.Pause);

    private Task<int> ShrinkAsync(Func<RunRequest, CauseKind[]> causesOf)
    {
        var faults = new FaultRequest { Faults = ["pause:n0@2s for 1s", "kill:n1@6s for 1s"] };
        var options = new ShrinkOptions
        {
            RunId = "first",
            Run = new TestRun { Faults = faults, ResultsRoot = _runs.Root, Report = false },
            Symptom = new Symptom(new Cause(CauseKind.CorruptRead, ""), "corrupt values"),
        };
        return ShrinkExecutor.ExecuteAsync(options, _runs.Host(causesOf));
    }
}
