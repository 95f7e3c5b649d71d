using Testbed.Harness;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Series.Comparing;
using Testbed.Harness.Series.Rounds;
using Testbed.Results;
using Testbed.Tests.Unit.Cli;
using Testbed.Tests.Unit.Reports;

namespace Testbed.Tests.Unit.Series;

/// <summary>A share of the peak in <c>--rate</c>, from the command line to the rate of the runs.</summary>
public sealed class PeakSearchTests : IDisposable
{
    private readonly FakeRuns _runs = new();
    private readonly CliRun _cli = new();
    private Func<RunRequest, CauseKind[]> _causes = _ => [];

    public void Dispose()
    {
        _runs.Dispose();
        _cli.Dispose();
    }

    [Theory]
    [InlineData("50%", 50)]
    [InlineData(" 12.5 % ", 12.5)]
    [InlineData("200%", 200)]
    public void A_share_is_written_so_that_it_reads_back(string text, double percent) =>
        Assert.Equal(new PeakShare(percent), RateText.Read(RateText.Write(RateText.Read(text))));

    [Theory]
    [InlineData("0%")]
    [InlineData("-5%")]
    [InlineData("201%")]
    [InlineData("12,5%")]
    [InlineData("%")]
    [InlineData("NaN%")]
    [InlineData("10%..90%")]
    [InlineData("50% for 5s")]
    public void Anything_but_one_share_in_range_is_refused(string text) =>
        Assert.Contains("1% to 200%", Assert.Throws<FormatException>(() => RateText.Read(text)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData(40_000, 43_000, 90_000, new[] { 256, 1_024, 256 }, 20_000)]
    [InlineData(40_000, 60_000, 50_000, new[] { 256, 1_024, 4_096, 1_024 }, 30_000)]
    [InlineData(20_000, 40_000, 80_000, new[] { 256, 1_024, 4_096, 4_096 }, 40_000)]
    public async Task The_clients_rise_until_they_gain_little_and_the_run_keeps_everything_but_its_rate(
        int few, int more, int most, int[] tried, double rate)
    {
        Peak(run => run.Load.Clients switch { 256 => few, 1_024 => more, _ => most });

        var (run, failed) = await ResolveAsync("--rate", "50%", "--kill", "2", "--limit", "read.p99 < 1s");

        Assert.Null(failed);
        Assert.Equal(tried, _runs.Made.Select(each => each.Load.Clients));
        Assert.All(_runs.Made, each =>
            Assert.True(each is { Load.Shape.IsPaced: false, Faults.Request.IsEmpty: true, Thresholds.IsEmpty: true }));
        Assert.Equal((rate, 64, 2), (run.Load.Shape.FixedRate, run.Load.Clients, run.Faults.Request.Kill));
        Assert.Contains($"--rate {rate}", run.Spec.ToString(), StringComparison.Ordinal);
        Assert.Empty(Directory.GetDirectories(_runs.Root, "peak-*"));
    }

    [Fact]
    public async Task One_fast_moment_of_the_machine_does_not_set_the_rate()
    {
        Peak(_ => _runs.Made.Count == 2 ? 80_000 : 40_000);

        var (run, _) = await ResolveAsync("--rate", "50%");

        Assert.Equal(20_000, run.Load.Shape.FixedRate);
    }

    [Fact]
    public async Task Chosen_clients_are_the_only_ones_tried()
    {
        await ResolveAsync("--rate", "50%", "--clients", "16");

        Assert.Equal([16, 16], _runs.Made.Select(run => run.Load.Clients));
    }

    [Theory]
    [InlineData(CauseKind.NodeEnded, 1_024, false)]
    [InlineData(CauseKind.NodeEnded, 256, true)]
    [InlineData(CauseKind.PromiseBroken, 1_024, true)]
    public async Task A_failure_with_more_clients_ends_the_climb_but_a_wrong_answer_is_kept_and_reported(
        CauseKind cause, int clients, bool fails)
    {
        _causes = run => run.Load.Clients == clients ? [cause] : [];

        var (_, failed) = await ResolveAsync("--rate", "50%");

        Assert.Equal(fails, failed is not null);
        Assert.True(cause != CauseKind.PromiseBroken || Directory.Exists(failed!.DirectoryPath));
    }

    [Theory]
    [InlineData("run --nodes redis://localhost:1")]
    [InlineData("find-rate --nodes redis://localhost:1 --limit read.p99<1s")]
    [InlineData("compare --side raft --side redis://localhost:1")]
    public async Task A_running_store_is_not_saturated_without_consent(string command)
    {
        Assert.Equal(ExitCodes.Usage, await _cli.Run([.. command.Split(' '), "--rate", "50%"]));

        Assert.Contains("all the load it can take for some seconds; to go ahead, add --yes", _cli.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--systems raft,ecc --rate 50% --budget 1m", 6, new[] { 20_000.0 })]
    [InlineData("--systems raft,ecc --vary rate=30%,75%,500", 6, new[] { 500.0, 12_000, 30_000 })]
    [InlineData("--systems raft --vary nodes=3,5 --rate 50%", 6, new[] { 40_000.0 })]
    public async Task Compared_runs_get_a_share_of_the_slowest_peak_and_each_setup_is_searched_once(
        string options, int searches, double[] rates)
    {
        Peak(run => run.System.Name == "ecc" ? 40_000 : run.Store.Nodes == 3 ? 120_000 : 80_000);
        Assert.Equal(0, await _cli.Run(["compare", "--results", _runs.Root, .. options.Split(' ')]));

        Assert.Equal(0, await CompareExecutor.ExecuteAsync(_cli.Comparison!, _runs.Host(_causes)));

        var isPaced = _runs.Made.ToLookup(run => run.Load.Shape.IsPaced);
        Assert.Equal(searches, isPaced[false].Count());
        Assert.Equal(rates, isPaced[true].Select(run => run.Load.Shape.FixedRate!.Value).Distinct().Order());
    }

    private void Peak(Func<RunRequest, int> goodput) => _runs.Shape = (run, number) => new FakeRun(number)
    {
        Seconds = 2, Kills = 0, Strategy = run.System.Name, Rate = run.Load.Shape.FixedRate ?? goodput(run),
    };

    private Task<(RunRequest Run, FinishedRun? Failed)> ResolveAsync(params string[] words)
    {
        var spec = RunSpec.Empty.With(Flags.Results, _runs.Root);
        spec = words.Chunk(2).Aggregate(spec, (before, option) => before.WithOption(option[0], option[1]));
        var run = RunResolver.ResolveSingle(spec, new RunContext(_cli.DirectoryPath, _runs.Root, Seed: 1));
        return PeakSearch.ResolveAsync(run, _runs.Host(_causes));
    }
}
