using System.Text.RegularExpressions;
using Testbed.Evaluation;
using Testbed.Reports.Charts;
using Testbed.Reports.Documents;
using Testbed.Reports.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class ScreenSummaryTests
{
    private const long Second = 1_000_000_000;

    [Fact]
    public Task A_run_that_went_well_fits_a_screen()
    {
        var text = SummaryForms.ForScreen(new FakeRun().Build(), 100);

        Assert.InRange(text.Count(c => c == '\n'), 10, ScreenSummary.MaxLines);
        return Verify(text);
    }

    /// <summary>The README kills two nodes of ECC, tests a database without faults, and kills its primary.</summary>
    public static MatrixTheoryData<int, int> ReadmeRuns => new([2, 0, 1], [80, 100]);

    [Theory]
    [MemberData(nameof(ReadmeRuns))]
    public void The_commands_of_the_readme_need_at_most_30_lines(int kills, int width)
    {
        var run = new FakeRun { Kills = kills, Gap = kills == 1 }.Build();
        var summary = run.Summary with
        {
            Load = new LoadMetrics(1_000, Second / 2), RoundTripNs = kills == 2 ? null : 204_000,
            Notes =
            [
                "the nodes are JIT-compiled, which is slower at first; the installation guide says how to get faster ones",
                "--clean-up deleted the run's 1,000 keys with the prefix 'c8e6dbbf64:'",
            ],
        };
        using var directory = new ScratchDirectory();
        Document.WriteFile(Directory.CreateDirectory(directory.In("report")).FullName, "index.html", "");
        run = run with
        {
            Summary = kills == 1 ? WithLossyFailover(summary) : summary, DirectoryPath = directory.FullPath,
        };

        var text = SummaryForms.ForScreen(run, width);

        Assert.True(text.Count(c => c == '\n') <= 30, text);
        Assert.Contains("index.html", text, StringComparison.Ordinal);
        Assert.Contains("--clean-up deleted", text, StringComparison.Ordinal);
        Assert.Equal(kills > 0, Regex.IsMatch(text, @" before +during, at worst +after\ngoodput "));
    }

    [Fact]
    public void The_time_that_a_node_was_down_says_where_it_ends() => Assert.Contains(
        "while 1 node was down (the 10.0 s until a restart began)",
        SummaryForms.Render(new FakeRun { Kills = 1 }.Build()), StringComparison.Ordinal);

    public static MatrixTheoryData<VerdictKind, int> Verdicts => new(Enum.GetValues<VerdictKind>(), [80, 120]);

    [Theory]
    [MemberData(nameof(Verdicts))]
    public void Every_verdict_fits_35_lines_with_its_reason_its_warnings_and_its_evidence(VerdictKind verdict, int width)
    {
        var run = new FakeRun { Verdict = verdict, Gap = true }.Build();
        run = RunUpgrade.Of(run with
        {
            Summary = run.Summary with
            {
                Complete = false, VerdictReason = "its_reason", CheckReason = null, Causes = [],
                Notes = [.. Enumerable.Repeat("a note", 20)],
            },
        });

        var text = SummaryForms.ForScreen(run, width);

        // A blank line and the run's path follow.
        Assert.True(text.Count(c => c == '\n') + 2 <= 35, text);
        Assert.All(["its_reason", "did not finish"], words => Assert.Contains(words, text, StringComparison.Ordinal));
        Assert.Equal(!verdict.Counts(), text.Contains("read of w0", StringComparison.Ordinal));
        Assert.Equal(20, Regex.Count(SummaryForms.Render(run), "a note"));
    }

    [Fact]
    public void A_pause_of_the_harness_is_drawn_as_high_as_it_was_long()
    {
        var findings = new RunAnalysis(new FakeRun().Build() with { Pauses = [new(9_000_000_000, 42_000_000, 80)] });

        var panel = Assert.Single(PausePanel.Of(findings, new TimeFrame(findings)));

        Assert.Contains(panel.Marks, mark => mark is BoxMark { X1: 2, Y2: 42 });
    }

    private static Summary WithLossyFailover(Summary summary) => summary with
    {
        Verdict = VerdictKind.Found,
        VerdictReason = "lost at least 12 acknowledged writes; PostgreSQL does not promise linearizability; "
            + "800 of 3,000 updates failed or are unknown (27 %)",
        Check = summary.Check with { LostWrites = 12, SuspectWrites = 3 },
        Outages =
        [
            new Outage(17 * Second, 25 * Second, 7 * Second, 8 * Second)
            {
                HasEnded = true, Failed = 800, FaultIds = [1], Nodes = ["n1"], LostWrites = 12,
            },
        ],
        OutsideOutages =
            [new(CalmLatency.Before, "read", 9_000, 400, 1_100), new(CalmLatency.After, "read", 9_000, 400, 1_200)],
        Notes = [.. summary.Notes.Skip(1), "790 errors: connection refused", "10 errors: no answer before the deadline"],
    };
}
