using Testbed.Evaluation;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Series.Comparing;
using Testbed.Reports;
using Testbed.Results;
using Testbed.Tests.Unit.Cli;

namespace Testbed.Tests.Unit.Series;

/// <summary>A comparison names the runs that it left out, and shows the user's names as text.</summary>
public sealed class OmissionTests : IDisposable
{
    private readonly FakeRuns _runs = new();
    private readonly CliRun _cli = new();

    private string SeriesDirectory => Directory.GetDirectories(_runs.Root, "compare-*").Single();

    public void Dispose()
    {
        _runs.Dispose();
        _cli.Dispose();
    }

    [Theory]
    [InlineData("--systems raft,ecc --repeat 2")]
    [InlineData("--systems raft,ecc --vary rate=100,200")]
    [InlineData("--systems raft --vary rate=100,200")]
    public async Task A_run_that_was_made_again_is_named_in_the_result(string typed)
    {
        Assert.Equal(0, await _cli.Run(["compare", .. typed.Split(' '), "--results", _runs.Root]));
        var count = 0;

        await CompareExecutor.ExecuteAsync(_cli.Comparison!, _runs.Host(_ => ++count == 2 ? [CauseKind.LoadLate] : []));

        var page = File.ReadAllText(Path.Combine(SeriesDirectory, "index.html"));
        Assert.All([_runs.Output, page], text => Assert.Contains("not counted: 1 run of", text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_chart_of_finished_runs_counts_those_of_special_rounds()
    {
        Assert.Equal(0, await _cli.Run("compare", "--systems=raft", "--vary=rate=100,200,300", "--results", _runs.Root));
        await CompareExecutor.ExecuteAsync(_cli.Comparison!, _runs.Host(_ => []));
        var made = Directory.GetDirectories(_runs.Root, "*Z-raft-*");
        var soak = RunDirectory.Open(made[0]);
        soak.Write(soak.ReadManifest() with { Round = "soak" });

        var result = CurveReport.Write([new RunGroup("all", made)], SeriesDirectory, summary => summary, painter: null);

        Assert.Contains("not charted: 1 run of special rounds", result.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Terminal_codes_in_names_reach_neither_the_screen_nor_a_file()
    {
        const string code = "\e[2J\u009b31m\a";
        Assert.Equal(0, await _cli.Run("compare", "--side", $"raft as=old{code}", "--side", $"ecc as=new{code}",
            "--vary", $"rate=100 as=slow{code};200", "--results", _runs.Root));
        using var screen = new StringWriter();
        await using var view = new PlainView(screen, screen);

        await CompareExecutor.ExecuteAsync(_cli.Comparison!, _runs.Host(_ => []) with { View = view });

        var files = Directory.GetFiles(SeriesDirectory, "*", SearchOption.AllDirectories)
            .Where(file => Path.GetExtension(file) != ".png").Select(File.ReadAllText);
        Assert.Contains("old [2J", screen.ToString(), StringComparison.Ordinal);
        Assert.All([screen.ToString(), .. files], text => Assert.Equal(-1, text.IndexOfAny(['\e', '\u009b', '\a'])));
    }
}
