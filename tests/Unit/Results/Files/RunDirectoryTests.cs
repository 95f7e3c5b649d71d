using System.Text.Json.Nodes;
using Testbed.Results;

namespace Testbed.Tests.Unit.Results;

public sealed class RunDirectoryTests
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void A_run_has_a_telling_name_and_latest_points_at_it()
    {
        using var temporary = new ScratchDirectory();
        var root = temporary.In("runs");
        var first = RunDirectory.Create(root, Noon, "ecc", "workload/B", "kill 2");
        Assert.Matches("^20260102T120000Z-ecc-workload_b-kill_2-[0-9a-f]{6}$", first.RunId);
        first.Write(Sample.Manifest(first.RunId));
        Assert.Equal(first.FullPath, RunDirectory.Latest(root)!.FullPath);

        var second = RunDirectory.Create(root, Noon.AddMinutes(1), "raft", "a", "");
        second.Write(Sample.Manifest(second.RunId));
        Assert.Equal(second.FullPath, RunDirectory.Latest(root)!.FullPath);
        Assert.Equal([second.RunId, first.RunId], RunDirectory.List(root).Select(directory => directory.RunId));
    }

    [Fact]
    public void Where_links_are_not_allowed_a_text_file_names_the_latest_run()
    {
        using var temporary = new ScratchDirectory();
        var run = RunDirectory.Create(temporary.FullPath, Noon, "ecc", "b", "none");
        run.Write(Sample.Manifest(run.RunId));
        File.Delete(temporary.In("latest"));
        File.WriteAllText(temporary.In("latest"), run.RunId + "\n");
        Assert.Equal(run.FullPath, RunDirectory.Latest(temporary.FullPath)!.FullPath);
        Assert.Equal(run.FullPath, RunDirectory.Open(temporary.In("latest")).FullPath);
    }

    [Fact]
    public void A_link_to_a_removed_run_falls_back_to_the_newest_that_is_there()
    {
        using var temporary = new ScratchDirectory();
        var kept = RunDirectory.Create(temporary.FullPath, Noon, "ecc", "b", "none");
        kept.Write(Sample.Manifest(kept.RunId));
        var removed = RunDirectory.Create(temporary.FullPath, Noon.AddMinutes(1), "ecc", "b", "none");
        Directory.Delete(removed.FullPath, recursive: true);
        Assert.Equal(kept.FullPath, RunDirectory.Latest(temporary.FullPath)!.FullPath);
    }

    [Fact]
    public void When_runs_are_removed_latest_names_the_newest_that_is_left_and_goes_with_the_last()
    {
        using var temporary = new ScratchDirectory();
        var link = temporary.In("latest");
        List<RunDirectory> runs = [];
        for (var minute = 0; minute < 3; minute++)
        {
            runs.Add(RunDirectory.Create(temporary.FullPath, Noon.AddMinutes(minute), "ecc", "b", "none"));
            runs[^1].Write(Sample.Manifest(runs[^1].RunId));
        }

        RunDirectory.Remove(runs[2].FullPath);
        Assert.Equal(runs[1].FullPath, RunDirectory.Open(link).FullPath);
        RunDirectory.Remove(runs[0].FullPath);
        Assert.Equal(runs[1].FullPath, RunDirectory.Open(link).FullPath);
        RunDirectory.Remove(runs[1].FullPath);
        Assert.Empty(Directory.EnumerateFileSystemEntries(temporary.FullPath));
    }

    [Fact]
    public void Latest_stays_with_the_run_that_it_names_when_another_is_removed()
    {
        using var temporary = new ScratchDirectory();
        List<RunDirectory> runs = [];
        for (var minute = 0; minute < 3; minute++)
        {
            runs.Add(RunDirectory.Create(temporary.FullPath, Noon.AddMinutes(minute), "ecc", "b", "none"));
            runs[^1].Write(Sample.Manifest(runs[^1].RunId));
        }

        // In a list, names that people give come before those that begin with a time.
        Directory.Move(runs[0].FullPath, temporary.In("mine"));
        RunDirectory.Remove(runs[1].FullPath);
        Assert.Equal(runs[2].FullPath, RunDirectory.Open(temporary.In("latest")).FullPath);
    }

    [Fact]
    public void A_root_that_cannot_be_written_is_one_clear_line()
    {
        using var temporary = new ScratchDirectory();
        File.WriteAllText(temporary.In("file"), "");
        var e = Assert.Throws<ResultsException>(
            () => RunDirectory.Create(temporary.In("file", "runs"), Noon, "ecc", "b", "none"));
        // The reason is in the words of the operating system.
        Wording.Hold(e.Message.Replace(e.InnerException!.Message, "{reason}", StringComparison.Ordinal));
        Assert.DoesNotContain('\n', e.Message);
    }

    [Fact]
    public void What_is_no_run_is_said_to_be_none()
    {
        using var temporary = new ScratchDirectory();
        Assert.Throws<ResultsException>(() => RunDirectory.Open(temporary.In("nothing")));
        Assert.Throws<ResultsException>(() => RunDirectory.Open(temporary.FullPath));
        File.WriteAllText(temporary.In("summary.txt"), "VALID\n");
        Wording.Hold(Assert.Throws<ResultsException>(() => RunDirectory.Open(temporary.In("summary.txt"))).Message);
        Assert.Null(RunDirectory.Latest(temporary.FullPath));
        Assert.Empty(RunDirectory.List(temporary.In("nothing")));
    }

    [Fact]
    public void Manifest_summary_and_verdict_come_back_as_they_were()
    {
        using var _ = new CommaCulture();
        using var temporary = new ScratchDirectory();
        var run = RunDirectory.Create(temporary.FullPath, Noon, "ecc", "b", "kill2");
        Assert.Null(run.ReadSummary());
        run.Write(Sample.Manifest(run.RunId));
        run.Write(Sample.Summary(run.RunId, complete: true));
        run.WriteSummaryText("one\r\ntwo\n");

        Assert.Equivalent(Sample.Manifest(run.RunId), run.ReadManifest(), strict: true);
        Assert.Equivalent(Sample.Summary(run.RunId, complete: true), run.ReadSummary(), strict: true);
        Assert.True(run.ReadSummary()!.Complete);
        Assert.Equal("one\ntwo\n", File.ReadAllText(run.SummaryTextPath));
        Assert.Null(run.ReadVerdict());
        var verdict = HistoryCheck.Run([]).ToFile();
        run.Write(verdict);
        Assert.Equivalent(verdict, run.ReadVerdict(), strict: true);
        Assert.Empty(Directory.GetFiles(run.FullPath, "*.partial", SearchOption.AllDirectories));
    }

    [Fact]
    public void Summary_json_looks_like_this()
    {
        using var _ = new CommaCulture();
        using var temporary = new ScratchDirectory();
        var run = RunDirectory.Create(temporary.FullPath, Noon, "ecc", "b", "kill2");
        run.Write(Sample.Summary("r", complete: false));
        Assert.Equal(Sample.SummaryJson.ReplaceLineEndings("\n"), File.ReadAllText(run.SummaryPath));
    }

    [Theory]
    [InlineData(VerdictKind.Valid, 0)]
    [InlineData(VerdictKind.Found, 0)]
    [InlineData(VerdictKind.Invalid, 2)]
    [InlineData(VerdictKind.Invalid, 130)]
    [InlineData(VerdictKind.Unknown, 3)]
    [InlineData(VerdictKind.Void, 4)]
    [InlineData(VerdictKind.Unchecked, 130)]
    public void A_summary_of_an_earlier_release_gets_causes_that_give_its_verdict(VerdictKind verdict, int exitCode)
    {
        using var temporary = new ScratchDirectory();
        var run = RunDirectory.Create(temporary.FullPath, Noon, "ecc", "b", "kill2");
        var json = JsonNode.Parse(Sample.SummaryJson)!.AsObject();
        json.Remove("causes");
        json.Remove("judgements");
        json["verdict"] = verdict.Word();
        json["exit_code"] = exitCode;
        File.WriteAllText(run.SummaryPath, json.ToJsonString());

        var causes = run.ReadSummary()!.Causes;

        Assert.Equal((verdict, exitCode), (VerdictTable.VerdictOf(causes), VerdictTable.ExitCodeOf(causes)));
    }

    [Fact]
    public void Fault_budget_and_upgrade_stand_in_the_summary_of_runs_that_have_them()
    {
        using var temporary = new ScratchDirectory();
        var run = RunDirectory.Create(temporary.FullPath, Noon, "ecc", "b", "upgrade");
        var summary = Sample.Summary(run.RunId, complete: true) with
        {
            Budget = new BudgetMetrics(new BudgetSpan(2, -1, 30), new BudgetSpan(2, 1, 10)),
            Upgrade = new UpgradeMetrics("old", "new", 5, 4, null, 7),
        };
        run.Write(summary);

        Assert.Equivalent(summary, run.ReadSummary(), strict: true);
        var json = JsonNode.Parse(File.ReadAllText(run.SummaryPath))!;
        Assert.Equal(30, (long)json["budget"]!["until_outage"]!["below_most_ns"]!);
        Assert.Equal(4, (int)json["upgrade"]!["upgraded"]!);
    }

    [Fact]
    public void An_interrupted_run_is_a_valid_directory_that_says_so()
    {
        using var temporary = new ScratchDirectory();
        var run = RunDirectory.Create(temporary.FullPath, Noon, "ecc", "b", "kill2");
        run.Write(Sample.Manifest(run.RunId));
        using (var nodes = new CsvAppender<NodeRow>(run.NodesPath))
        {
            nodes.Append(new NodeRow(1, "n0", "up", 1.5, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, ""));
        }

        var opened = RunDirectory.Open(run.FullPath);
        Assert.False(opened.ReadSummary() is { Complete: true });
        Assert.Single(opened.ReadNodes());
        Assert.Empty(opened.ReadWindows());
        opened.Write(Sample.Summary(run.RunId, complete: false));
        Assert.False(opened.ReadSummary() is { Complete: true });
    }

    [Fact]
    public void A_file_of_another_version_is_refused_by_name()
    {
        using var temporary = new ScratchDirectory();
        var run = RunDirectory.Create(temporary.FullPath, Noon, "ecc", "b", "kill2");
        File.WriteAllText(run.SummaryPath, """{"schema":"testbed.summary/9"}""");
        var e = Assert.Throws<ResultsException>(() => run.ReadSummary());
        Assert.Contains("testbed.summary/9", e.Message, StringComparison.Ordinal);
        File.WriteAllText(run.SummaryPath, "{");
        Assert.Contains("malformed", Assert.Throws<ResultsException>(() => run.ReadSummary()).Message,
            StringComparison.Ordinal);
    }
}
