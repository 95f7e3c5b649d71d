using System.Text;
using System.Xml.Linq;
using Testbed.Evaluation;
using Testbed.Reports.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Cli;

/// <summary>Limits and forms of output on the command line.</summary>
public sealed class ThresholdOptionTests
{
    private const string Lines =
        "# what the café promised\r\n\r\nread.p99 < 20ms   # slow disk\r\n\"write.p99 < 50ms in degraded\"\r\n";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static TheoryData<string[], string> Refused => new()
    {
        { ["--limit", "read.p99 < 20"], "--limit \"read.p99 < 20\": '20' has no unit; write 20ms or 20s" },
        { ["--limit", "read.p99 < 1ms", "--limit", "raed.p99 < 1ms"],
            "--limit \"raed.p99 < 1ms\": there is no metric 'raed.p99'; did you mean read.p99?" },
        { ["--limit", "write.p99 < 1ms in degraded"],
            "--limit \"write.p99 < 1ms in degraded\": this run has no 'degraded' phase, only steady" },
        { ["--limit", "read.p99 < 1ms in recovery", "--kill", "1", "--no-restart"],
            "--limit \"read.p99 < 1ms in recovery\": this run has no 'recovery' phase, only steady, fault and degraded" },
        { ["--limit", "read.p99 < 1ms in degraded", "--fault", "pause:any@10s for 1s"],
            "--limit \"read.p99 < 1ms in degraded\": this run has no 'degraded' phase, only steady, fault, recovery "
                + "and recovered" },
        { ["--limit", "read.p99 < 1ms", "--workload", "e"],
            "--limit \"read.p99 < 1ms\": workloade has no read, only insert and scan" },
        { ["--limit", "writes.downtime < 1s", "--workload", "c"],
            "--limit \"writes.downtime < 1s\": workloadc has no write, only read" },
        { ["--limit", "stored_per_byte < 2", "--system", "etcd", "--dry-run"],
            "--limit \"stored_per_byte < 2\": stored_per_byte cannot be measured: etcd does not report the bytes "
                + "that it stores and sends" },
        { ["--json", "--markdown"],
            "--json and --markdown cannot be combined: both write to standard output" },
    };

    [Theory]
    [MemberData(nameof(Refused))]
    public async Task What_cannot_be_held_is_refused_in_one_line_before_anything_starts(string[] arguments, string line)
    {
        using var cli = new CliRun();
        Assert.Equal(64, await cli.Run(["run", .. arguments]));
        Assert.Equal([line], cli.ErrorLines);
        Assert.Null(cli.Captured);
    }

    [Fact]
    public async Task Limits_come_from_a_file_however_it_was_saved()
    {
        Encoding[] encodings =
        [
            new UTF8Encoding(false), new UTF8Encoding(true), Encoding.Unicode, Encoding.BigEndianUnicode,
            Encoding.Latin1,
        ];
        foreach (var encoding in encodings)
        {
            foreach (var text in new[] { Lines, Lines.ReplaceLineEndings("\n"), Lines.ReplaceLineEndings("\r") })
            {
                using var cli = new CliRun();
                var path = Path.Combine(cli.DirectoryPath, "limits.txt");
                await File.WriteAllBytesAsync(
                    path, [.. encoding.GetPreamble(), .. encoding.GetBytes(text)], Cancel);
                Assert.Equal((0, ""),
                    (await cli.Run("run", "--kill", "1", "--limits", "limits.txt", "--limit", "goodput > 5"), cli.Error));
                Assert.Equal(["goodput > 5", "read.p99 < 20ms", "write.p99 < 50ms in degraded"],
                    cli.Captured!.Thresholds.All.Select(threshold => threshold.Text));
                Assert.Equal(path, cli.Captured.Thresholds.LimitsFile);
            }
        }
    }

    [Theory]
    [InlineData("read.p99 < 20ms\nread.p99 < 20\n")]
    [InlineData("# read.p99 < 20ms\n")]
    [InlineData("// read.p99 < 20ms\n; write.p99 < 20ms\n")]
    public async Task A_file_with_a_mistake_or_without_a_limit_is_refused(string text)
    {
        using var cli = new CliRun();
        await File.WriteAllTextAsync(Path.Combine(cli.DirectoryPath, "limits.txt"), text, Cancel);
        Assert.Equal(64, await cli.Run("run", "--limits", "limits.txt"));
        Wording.Hold(cli.ErrorLines);
    }

    [Fact]
    public async Task A_file_that_cannot_be_read_is_refused_with_the_cause()
    {
        using var cli = new CliRun();
        Assert.Equal(64, await cli.Run("run", "--limits", "none.txt"));
        Wording.Hold(Assert.Single(cli.ErrorLines));
    }

    [Fact]
    public async Task The_three_options_of_old_are_short_for_limits()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("run", "--workload", "a", "--max-read-p99", "1500us", "--max-write-p99", "2s",
            "--min-goodput", "1.5k"));
        var thresholds = cli.Captured!.Thresholds;
        Assert.Equal(["reads.p99 <= 1500us", "writes.p99 <= 2s", "goodput >= 1500"],
            thresholds.All.Select(threshold => threshold.Text));
        Assert.All(thresholds.All, threshold =>
        {
            Assert.True(ThresholdText.TryParse(threshold.Text, (_, _) => "", out var read, out var why), why);
            Assert.Equal(threshold, read);
        });
        Assert.Equal(64, await cli.Run("run", "--workload", "c", "--max-write-p99", "1ms"));
    }

    [Fact]
    public async Task Finished_runs_are_held_against_limits_on_whatever_they_have()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("compare", "a", "b", "--limit", "scan.p99 < 1s in degraded"));
        Assert.Equal("scan.p99 < 1s in degraded", Assert.Single(cli.Comparison!.Run.Thresholds.All).Text);
        Assert.Equal(64, await cli.Run(
            "compare", "--strategies", "raft,ecc", "--limit", "scan.p99 < 1s"));
    }

    [Fact]
    public async Task A_stored_run_is_printed_as_JSON_or_Markdown_and_as_a_test_report()
    {
        using var cli = new CliRun();
        var run = RunDirectory.Create(cli.DirectoryPath, DateTimeOffset.UnixEpoch, "ecc", "a", "kill1");
        run.Write(Sample.Manifest(run.RunId));
        run.Write(Sample.Summary(run.RunId, complete: true) with { CheckReason = "every read is explained" });
        Assert.Equal((0, ""), (await cli.Run("report", run.FullPath, "--json"), cli.Error));
        Assert.Equal(await File.ReadAllTextAsync(run.SummaryPath, Cancel), cli.Out);

        using var other = new CliRun();
        Assert.Equal(0, await other.Run("report", run.FullPath, "--markdown", "--junit", "reports/junit.xml"));
        Assert.StartsWith("### VALID", other.Out, StringComparison.Ordinal);
        var report = XDocument.Load(Path.Combine(other.DirectoryPath, "reports", "junit.xml"));
        Assert.Equal(["history is linearizable", "read.p99 < 20ms"],
            report.Descendants("testcase").Select(item => (string?)item.Attribute("name")));
        Assert.False(Directory.Exists(run.In("report")));
        Assert.Equal(64, await other.Run("report", run.FullPath, "--junit", "reports"));
    }

    [Fact]
    public async Task The_form_of_the_summary_reaches_the_run()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("run", "--markdown", "--junit", "junit.xml"));
        Assert.Equal((SummaryForm.Markdown, Path.Combine(cli.DirectoryPath, "junit.xml")),
            (cli.Captured!.Output.Form, cli.Captured.Output.JUnitPath));
        Assert.Equal(0, await cli.Run("run"));
        Assert.Equal((SummaryForm.Text, null), (cli.Captured.Output.Form, cli.Captured.Output.JUnitPath));
    }
}
