namespace Testbed.Tests.EndToEnd.Harness;

[ProcessLane]
public sealed class HuntTests
{
    [Fact]
    public async Task A_planted_bug_is_found_and_shows_again_from_the_directory_of_the_finding_alone()
    {
        Installed.Program("python3");
        using var results = new ResultsDirectory();
        var (stores, mine) = (Path.Combine(AppContext.BaseDirectory, "Harness", "Stores"), Path.Combine(results.Root, "mine"));
        Directory.CreateDirectory(mine);
        File.Copy(Path.Combine(stores, "replicated_store.py"), Path.Combine(mine, "replicated_store.py"));
        File.WriteAllText(Path.Combine(mine, "mine.json"), File.ReadAllText(Path.Combine(stores, "replicated_store.json"))
            .Replace("\"correct\"]", "\"racing-cas\"]", StringComparison.Ordinal));

        var hunt = await HarnessProcess.RunInAsync(
            mine, "hunt", "--system", "mine.json", "--tries", "1", "--seed", "1", "--budget", "1m", "--results", "out", "--quiet");

        Assert.True(hunt.ExitCode == 2, hunt.Out + hunt.Error);
        var moved = Path.Combine(results.Root, "elsewhere");
        Directory.Move(hunt.Out.TrimEnd().Split('\n')[^1], moved);
        Directory.Delete(mine, recursive: true);
        Assert.All(Directory.GetFiles(moved, "*", SearchOption.AllDirectories), file =>
            Assert.DoesNotContain(Path.GetFileName(results.Root), File.ReadAllText(file), StringComparison.Ordinal));
        var command = File.ReadLines(Path.Combine(moved, "README.md"))
            .Single(line => line.StartsWith("harness ", StringComparison.Ordinal));

        var again = await HarnessProcess.RunInAsync(moved, command.Split(' ')[1..]);

        Assert.True(again.ExitCode == 2, again.Out + again.Error);
        Assert.Empty(results.Orphans());
    }
}
