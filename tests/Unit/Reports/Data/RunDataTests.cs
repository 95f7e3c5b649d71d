using Testbed.Evaluation;
using Testbed.Reports;
using Testbed.Reports.Documents;
using Testbed.Reports.Png;
using Testbed.Reports.Runs;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class RunDataTests : IDisposable
{
    private readonly string root = Directory.CreateTempSubdirectory("testbed-reports-").FullName;

    public void Dispose() => Directory.Delete(root, recursive: true);

    [Fact]
    public void A_run_that_was_written_to_a_directory_reads_back_the_same()
    {
        RunData written = new FakeRun { Seconds = 6 }.Build();

        RunData read = RunData.Load(Save(written, withSummary: true));

        Assert.Equal(written.Windows.Count, read.Windows.Count);
        Assert.Equal(written.Windows[^1], read.Windows[^1]);
        Assert.Equal(written.Faults, read.Faults);
        Assert.Equal(written.Nodes, read.Nodes);
        Assert.Equal(SummaryForms.Render(written with { DirectoryPath = read.DirectoryPath }),
            SummaryForms.Render(read));
    }

    [Fact]
    public void The_report_is_made_from_the_directory_alone()
    {
        string directory = Save(new FakeRun { Seconds = 6, Kills = 1 }.Build(), withSummary: true);

        IReadOnlyList<string> files = RunReport.Write(directory, new PngRenderer());

        Assert.Contains(Path.Combine(directory, "report", "index.html"), files);
        Assert.All(files, f => Assert.True(File.Exists(f)));
    }

    [Fact]
    public void A_run_that_was_cut_off_still_has_a_report_that_says_so()
    {
        string directory = Save(new FakeRun { Seconds = 6, Kills = 1 }.Build(), withSummary: false);

        RunData run = RunData.Load(directory);

        Assert.False(run.Summary.Complete);
        Wording.HoldLine(SummaryForms.Render(run), "UNCHECKED");
        Wording.HoldLine(HtmlWriter.Write(RunDocument.Of(run)), "interrupted");
    }

    [Fact]
    public void A_directory_that_is_no_run_is_refused_with_its_name()
    {
        ResultsException error = Assert.Throws<ResultsException>(() => RunData.Load(root));

        Assert.Contains(root, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_stall_is_the_longer_of_the_slowest_success_and_the_longest_silence()
    {
        WindowSeries failing = Series(
            (0, "ok", 10, 2_000), (1, "failed", 5, null), (2, "failed", 5, null), (3, "ok", 10, 3_000));
        WindowSeries waiting = Series((0, "ok", 10, 2_000), (1, "ok", 5, 950_000), (3, "ok", 10, 3_000));

        Assert.Equal(200_000_000, RunUpgrade.LongestStall(failing, 0, 1));
        Assert.Equal(950_000_000, RunUpgrade.LongestStall(waiting, 0, 1));
        Assert.Equal(3_000_000, RunUpgrade.LongestStall(waiting, 0.35, 1));
        Assert.Null(RunUpgrade.LongestStall(waiting, 5, 6));
    }

    [Fact]
    public void The_deepest_downtime_is_the_longest_stretch_with_most_nodes_down()
    {
        FaultSpan[] spans =
        [
            new FaultSpan(1, "kill", "n1", 10, 20, true), new FaultSpan(2, "kill", "n3", 11, 21, true),
            new FaultSpan(3, "pause", "n1", 30, 32, true), new FaultSpan(4, "pause", "n2", 30.5, 31, true),
        ];

        Assert.Equal(new DownSpan(2, 11, 20), Downtime.Deepest(spans));
        Assert.Null(Downtime.Deepest([]));
    }

    [Theory]
    [InlineData("power-off", 1.75)]
    [InlineData("stop", 1.75)]
    [InlineData("partition", 2)]
    public void A_node_counts_as_down_once_it_is_gone_and_a_cut_from_its_beginning(string kind, double seconds)
    {
        FaultRow fault = new(
            1, kind, "n0", 10_000_000_000, 10_000_000_000, 10_250_000_000, 12_000_000_000, 12_600_000_000, "", "");
        RunData run = new FakeRun().Build() with { Faults = [fault] };
        DownSpan down = Downtime.Deepest(Downtime.Spans(run, ReportClock.Of(run.Summary)))!.Value;
        Assert.Equal(seconds, down.End - down.Start, 6);
    }

    [Fact]
    public void A_restart_takes_a_node_away_though_it_comes_back_at_once()
    {
        FaultRow fault = new(
            1, "restart", "n0", 10_000_000_000, 10_000_000_000, 10_250_000_000, 10_250_000_000, 11_000_000_000,
            "", "");
        RunData run = new FakeRun().Build() with { Faults = [fault] };
        Assert.Equal(1, Downtime.Deepest(Downtime.Spans(run, ReportClock.Of(run.Summary)))!.Value.Nodes);
    }

    [Fact]
    public void Of_nodes_that_were_cut_off_from_each_other_the_smaller_side_was_away()
    {
        FaultRow cut = new(
            1, "partition", "n0,n1|n2,n3,n4", 10_000_000_000, 10_000_000_000, 10_300_000_000, 20_000_000_000,
            20_010_000_000, "nothing passed", "bytes flow again");
        RunData run = new FakeRun().Build() with { Faults = [cut, cut with { Id = 2, Kind = "slow-link" }] };
        ReportClock clock = ReportClock.Of(run.Summary);

        Assert.Equal(2, Downtime.Deepest(Downtime.Spans(run, clock))!.Value.Nodes);
        Wording.Hold(FaultSentences.Sentence(run.Faults[0], null, clock));
        Wording.Hold(FaultSentences.Sentence(run.Faults[1], null, clock));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(30)]
    [InlineData(100)]
    public void A_steady_load_shows_no_dip_in_the_window_in_which_it_ends(int millis)
    {
        RunData nothing = FakeRun.Nothing();
        RunData run = nothing with
        {
            Summary = nothing.Summary with
            {
                Phases = [new PhaseSpan("steady", 0, (2 * WindowSeries.WindowNs) + (millis * 1_000_000L))],
            },
            Windows =
            [
                .. new[] { 200, 200, 2 * millis }.Select((count, window) => new WindowRow(
                    window * WindowSeries.WindowNs, "steady", "read", "ok", count, 1, 1, 1, null, null)),
            ],
        };
        WindowSeries series = WindowSeries.Of(run, ReportClock.Of(run.Summary), _ => true);
        Assert.All(series.DeliveredPerSecond, rate => Assert.Equal(2_000, rate, 6));
    }

    private static WindowSeries Series(params (int Window, string Outcome, long Count, double? MaxUs)[] rows)
    {
        RunData run = FakeRun.Nothing() with
        {
            Windows =
            [
                .. rows.Select(r => new WindowRow(
                    r.Window * WindowSeries.WindowNs, "steady", "update", r.Outcome, r.Count, r.MaxUs / 2,
                        r.MaxUs, r.MaxUs, null, null)),
            ],
        };
        return WindowSeries.Of(run, ReportClock.Of(run.Summary), _ => true);
    }

    private string Save(RunData run, bool withSummary)
    {
        RunDirectory directory = RunDirectory.Create(
            root, DateTimeOffset.UnixEpoch, run.Manifest.Strategy, "b", "kill2");
        directory.Write(run.Manifest);
        CsvRows.Write(directory.WindowsPath, run.Windows);
        CsvRows.Write(directory.LatencyPath, run.Latencies);
        CsvRows.Write(directory.FaultsPath, run.Faults);
        CsvRows.Write(directory.NodesPath, run.Nodes);
        if (withSummary)
        {
            directory.Write(run.Summary);
        }

        return directory.FullPath;
    }
}
