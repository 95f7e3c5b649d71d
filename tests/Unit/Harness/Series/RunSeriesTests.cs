using Testbed.Harness.Planning;
using Testbed.Harness.Series;
using Testbed.Results;
using Testbed.Tests.Unit.Runs;

namespace Testbed.Tests.Unit.Series;

/// <summary>What the runner under all series does with directories, retries, the budget and the screen.</summary>
public sealed class RunSeriesTests : IDisposable
{
    private readonly FakeRuns _runs = new();

    private TestRun Run => new() { ResultsRoot = _runs.Root };

    public void Dispose() => _runs.Dispose();

    [Theory]
    [InlineData(3, CauseKind.LoadLate)]
    [InlineData(3, CauseKind.LoadShed, CauseKind.LoadLate)]
    [InlineData(3, CauseKind.ClusterDidNotStart, CauseKind.PortTaken)]
    [InlineData(3, CauseKind.FaultHadNoEffect)]
    [InlineData(3, CauseKind.NodeKilled, CauseKind.KeysUnanswered)]
    [InlineData(3, CauseKind.LoadLate, CauseKind.PromiseNotJudged)]
    [InlineData(1, CauseKind.LoadLate, CauseKind.KeysUnanswered)]
    [InlineData(1, CauseKind.LoadLate, CauseKind.ClientFailed)]
    [InlineData(1, CauseKind.NodeKilled, CauseKind.NodeEnded)]
    [InlineData(1, CauseKind.OutOfMemory)]
    [InlineData(1, CauseKind.LoadShed)]
    [InlineData(1, CauseKind.FaultHadNoEffect, CauseKind.ClusterDidNotStart)]
    [InlineData(1, CauseKind.LoadLate, CauseKind.NodeEnded)]
    [InlineData(1, CauseKind.PortTaken, CauseKind.PromiseBroken)]
    [InlineData(1, CauseKind.LoadLate, CauseKind.Interrupted)]
    [InlineData(1, CauseKind.KeysUnanswered)]
    [InlineData(1, CauseKind.NeverSucceeded)]
    public async Task A_measurement_is_made_again_only_if_the_store_is_not_to_blame(int made, params CauseKind[] causes)
    {
        using var series = Begin(_ => causes);
        await series.MakeAsync(StepOf(series));

        Assert.Equal(made, _runs.Made.Count);
        Assert.Single(RunDirectory.List(_runs.Root));
        Assert.Equal(made - 1, RunDirectory.List(Path.Combine(series.DirectoryPath, RunSeries.VoidDirectory)).Count);
    }

    [Theory]
    [InlineData(CauseKind.ThresholdMissed, "3 4")]
    [InlineData(CauseKind.Crashed, "1 2")]
    public async Task A_round_is_made_again_as_a_whole_unless_one_of_its_runs_is_invalid(CauseKind other, string stand)
    {
        using var series = Begin(_ => [_runs.Made.Count == 1 ? CauseKind.LoadLate : other]);
        var round = await series.MakeAsync(new SeriesStep("a round", _ => series.Host.MakeInOrderAsync(Run, Run)));

        Assert.Equal(stand, string.Join(' ', round.Runs.Select(run => run.Summary.RunId)));
    }

    /// <summary>A letter for each run that is made: disturbed, sliced and disturbed, or quiet.</summary>
    [Theory]
    [InlineData("qdqq", "1 3 4")]
    [InlineData("dddddd", "2 3 4 5 6")]
    [InlineData("dqqqd", "2 3 4 5")]
    [InlineData("ddqqqqdq", "2 3 4 5 6 8")]
    [InlineData("qqqqddq", "1 2 3 4 7")]
    [InlineData("ssssddd", "1 2 3 4 6 7")]
    public async Task One_disturbed_run_is_repeated_and_four_quiet_runs_earn_another(string machine, string counted)
    {
        _runs.Change = run => machine[_runs.Made.Count - 1] switch
        {
            'd' => Disturbed(run),
            's' => Disturbed(run) with { Slices = new(40, 50_000_000, 0) },
            _ => run,
        };
        using var series = Begin(_ => []);
        List<string> kept = [];
        while (_runs.Made.Count < machine.Length)
        {
            kept.Add((await series.MakeAsync(StepOf(series))).Run.Summary.RunId);
        }

        Assert.Equal(counted, string.Join(' ', kept));
        var aside = RunDirectory.List(Path.Combine(_runs.Root, RunSeries.DisturbedDirectory));
        Assert.Equal(machine.Length - kept.Count, aside.Count);
    }

    [Theory]
    [InlineData(CauseKind.AllowedAnomaly, 0, 2)]
    [InlineData(CauseKind.AllowedAnomaly, 1, 1)]
    [InlineData(CauseKind.PromiseBroken, 0, 1)]
    public async Task No_repeat_of_a_disturbed_run_hides_a_loss_or_a_violation(CauseKind cause, int lost, int made)
    {
        _runs.Change = run => Disturbed(run) with { Check = run.Check with { LostWrites = lost } };
        using var series = Begin(_ => [cause]);

        Assert.Equal(made, (await series.MakeAsync(StepOf(series))).Attempts);
    }

    [Fact]
    public async Task Each_run_gets_one_line_and_no_attempt_begins_after_the_budget()
    {
        using var series = Begin(_ => _runs.Made.Count == 1 ? [] : [CauseKind.LoadLate]);
        series.StartBudget(25_000_000_000);
        while (!series.IsOver)
        {
            await series.MakeAsync(StepOf(series) with { EndsWithBudget = true });
        }

        string[] lines =
        [
            "0:00 of 0:25  a run: VALID",
            "0:10 of 0:25  a run: VOID: LoadLate; retrying",
            "0:20 of 0:25  a run: VOID: LoadLate",
        ];
        Assert.Equal(lines, _runs.Progress);
    }

    [Fact]
    public async Task A_verbose_series_shows_the_phases_of_its_runs()
    {
        using var series = new RunSeries("test", _runs.Root, SeriesPurpose.Measuring, _runs.Host(_ => [], true));
        await series.MakeAsync(StepOf(series));

        Assert.Equal(["phase: start", "a run: VALID"], _runs.Progress[^2..]);
    }

    [Fact]
    public async Task A_search_for_failures_leaves_only_the_runs_it_kept_and_five_void_ones()
    {
        using (var series = Begin(_ => _runs.Made.Count > 2 ? [CauseKind.LoadShed] : [], SeriesPurpose.FindingFailures))
        {
            series.Keep((await series.MakeAsync(StepOf(series))).Run);
            while (_runs.Made.Count < 10)
            {
                await series.MakeAsync(StepOf(series));
            }

            Assert.Equal(5, RunDirectory.List(Path.Combine(series.DirectoryPath, RunSeries.VoidDirectory)).Count);
        }

        Assert.Equal("1", Assert.Single(RunDirectory.List(_runs.Root)).ReadSummary()!.RunId);
    }

    [Fact]
    public void Series_that_begin_in_the_same_second_have_their_own_directories_and_leave_no_empty_one()
    {
        var all = Enumerable.Range(0, 32).Select(_ => Begin(_ => [])).ToList();

        Assert.Distinct(all.AsParallel().Select(series => series.DirectoryPath).ToList());

        all.ForEach(series => series.Dispose());
        Assert.Empty(Directory.GetFileSystemEntries(_runs.Root));
    }

    private static Summary Disturbed(Summary run) =>
        run with { Disturbance = new(2, 1.5, 0, [new(0, 1_000_000_000, 1.5, 0)]) };

    private SeriesStep StepOf(RunSeries series) => new("a run", _ => series.Host.MakeInOrderAsync(Run));

    private RunSeries Begin(Func<RunRequest, CauseKind[]> causesOf, SeriesPurpose purpose = SeriesPurpose.Measuring) =>
        new("test", _runs.Root, purpose, _runs.Host(causesOf));
}
