using System.Text.RegularExpressions;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Compose;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Follows docs/start/find-a-bug.md, with the commands and the fix that the page shows.</summary>
[ProcessLane]
public sealed partial class TutorialTests
{
    [Fact]
    public async Task The_hunt_of_the_tutorial_finds_the_bug_and_its_fix_makes_the_run_valid()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "power-off needs Linux");
        Installed.Program("python3");
        using var results = new ResultsDirectory();
        foreach (var file in Directory.GetFiles(Repository.Of("examples", "notebook")))
        {
            File.Copy(file, Path.Combine(results.Root, Path.GetFileName(file)));
        }

        var page = File.ReadAllLines(Repository.Of("docs", "start", "find-a-bug.md"));
        var hunt = await HarnessProcess.RunInAsync(results.Root, Command(page, "hunt"));
        Assert.True(hunt.ExitCode == 2, hunt.Out + hunt.Error);
        var before = await HarnessProcess.RunInAsync(results.Root, Command(page, "run"));
        Assert.True(before.ExitCode == 2, before.Out + before.Error);
        Assert.Contains("renamed from snapshot.tmp", before.Out, StringComparison.Ordinal);

        var added = Array.FindIndex(page, line => line.StartsWith('+'));
        var store = Path.Combine(results.Root, "notebook.py");
        var source = File.ReadAllLines(store).ToList();
        source.Insert(source.IndexOf(page[added - 1][1..]) + 1, page[added][1..]);
        File.WriteAllLines(store, source);

        var after = await HarnessProcess.RunInAsync(results.Root, Command(page, "run"));
        Assert.True(after.ExitCode == 0, after.Out + after.Error);
        Assert.Empty(RunDirectory.Open(Path.Combine(results.Root, "out", "latest")).ReadSummary()!.Causes);
    }

    private static string[] Command(string[] page, string name)
    {
        var line = page.Single(each => each.StartsWith($"    harness {name} ", StringComparison.Ordinal));
        var words = Word().Matches(line).Skip(1).Select(word => word.Value.Trim('"'));
        string[] forBusyMachines = name == "run" ? ["--max-lag", "5s"] : [];
        return [.. words, .. forBusyMachines, "--results", "out"];
    }

    [GeneratedRegex("\"[^\"]*\"|\\S+")]
    private static partial Regex Word();
}
