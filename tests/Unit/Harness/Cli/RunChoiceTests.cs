using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Cli;

/// <summary>How runs are listed and found again.</summary>
public sealed class RunChoiceTests
{
    [Fact]
    public async Task A_run_is_found_by_latest_by_its_name_and_by_its_label()
    {
        using var cli = new CliRun();
        var first = Write(cli, "20260101T000000Z", "night");
        var second = Write(cli, "20260102T000000Z", "night");
        var third = Write(cli, "20260103T000000Z", null);
        foreach (var (word, run) in new[] { ("latest", third), (first.RunId, first), ("night", second) })
        {
            Assert.Equal(0, await cli.Run("compare", word, $"{word},{third.FullPath}"));
            Assert.Equal(run.FullPath, Assert.Single(cli.Comparison!.Baseline));
            Assert.Equal([run.FullPath, third.FullPath], cli.Comparison.Candidate);
        }

        Wording.HoldLine(cli.Error.Replace(second.RunId, "{second}", StringComparison.Ordinal), "newest");
        Assert.Equal(64, await cli.Run("report", "day"));
    }

    [Fact]
    public async Task A_file_or_directory_wins_over_a_label()
    {
        using var cli = new CliRun();
        Write(cli, "20260101T000000Z", "mine");
        Directory.CreateDirectory(Path.Combine(cli.DirectoryPath, "mine"));
        Assert.Equal(0, await cli.Run("compare", "mine", "mine"));
        Assert.Equal(["mine"], cli.Comparison!.Baseline);
    }

    [Fact]
    public async Task The_list_shows_labels_as_text_in_one_line()
    {
        using var cli = new CliRun();
        Write(cli, "20260101T000000Z", "a\u001b[31m|<b>\r\nc");
        Assert.Equal(0, await cli.Run("list"));
        var lines = cli.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(2, lines.Length);
        Assert.EndsWith("label", lines[0], StringComparison.Ordinal);
        Assert.EndsWith("a [31m|<b>  c", lines[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_list_shows_the_writes_of_a_workload_of_read_modify_writes()
    {
        using var cli = new CliRun();
        var run = Write(cli, "20260101T000000Z", null);
        var summary = Sample.Summary(run.RunId, complete: true);
        run.Write(summary with
        {
            Operations = [summary.Operations[0] with
                { Phase = "measured", Operation = "read-modify-write", Ok = 5, OfferedP99Us = 4321 }],
        });
        Assert.Equal(0, await cli.Run("list"));
        Assert.Contains("write p99 ms", cli.Out, StringComparison.Ordinal);
        Assert.Contains("4.32", cli.Out, StringComparison.Ordinal);
    }

    private static RunDirectory Write(CliRun cli, string time, string? label)
    {
        var directory = RunDirectory.Create(
            Path.Combine(cli.DirectoryPath, "results", "runs"),
            DateTimeOffset.ParseExact(time, "yyyyMMdd'T'HHmmss'Z'", null), "raft", "a", "healthy");
        directory.Write(Sample.Manifest(directory.RunId) with
        {
            Options = new Dictionary<string, string> { ["label"] = label ?? "" },
        });
        return directory;
    }
}
