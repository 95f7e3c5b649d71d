using Testbed.Clients;
using Testbed.Harness.Stores.External;
using Testbed.Operations;
using Testbed.Tests.EndToEnd.Clients;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>A store that promises nothing: what goes wrong is what the run was made to find.</summary>
[Concurrent]
public sealed class RedisTests
{
    private static readonly string[] Short =
        ["--records", "50", "--rate", "100", "--warmup", "0s", "--duration", "1s", "--max-lag", "10s", "--no-report"];

    [Fact]
    public async Task Writes_that_a_primary_acknowledged_while_it_was_cut_off_are_found_lost_and_counted()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "links between nodes of others are cut on Linux");
        RealStore.Require("redis-server", "redis-server");
        using var results = new ResultsDirectory();

        // Clients still reach the primary, and stay with it until the Sentinels have chosen another. They find
        // each other after 2 s. If their votes split, they try again after 10 s, so the partition outlasts that.
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--system", "redis", "--nodes", "3", "--workload", "set", "--rate", "100",
            "--warmup", "200ms", "--duration", "20s", "--max-lag", "10s", "--no-report",
            "--fault", "partition:leader@3s for 15s", "--results", results.Root,
        ]);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.StartsWith("FOUND  ", output, StringComparison.Ordinal);
        var summary = results.Run.ReadSummary()!;
        Assert.True(summary.Check.LostWrites > 0, output);
        Assert.Matches(
            @"^lost (at least )?[\d,]+ acknowledged writes?; Redis does not promise", summary.VerdictReason);
        Assert.False(string.IsNullOrWhiteSpace(summary.Check.Counterexample), "no lost write is shown");
        Assert.Contains("held back", Assert.Single(results.Run.ReadFaults()).Evidence, StringComparison.Ordinal);
        Assert.Empty(results.Orphans());
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("secret", false)]
    public async Task A_server_is_recognized_without_its_password(string password, bool isOpen)
    {
        RealStore.Require("redis-server", "redis-server");
        var address = StartedNode.FreeAddresses(1)[0];
        using var server = new RealStore(
            "redis-server", "--bind", "127.0.0.1", "--save", "", "--port", address.Split(':')[1], "--requirepass", password);
        var redis = ExternalSystems.Find("redis")!;
        var cancel = TestContext.Current.CancellationToken;

        var described = ServerDescription.Of(new Unknown(Gap.Unreachable, "not asked"));
        using var polls = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (var poll = 0; poll < 600 && described.Silence is { Gap: Gap.Unreachable }; poll++)
        {
            await polls.WaitForNextTickAsync(cancel);
            described = await redis.DescribeServerAsync(address, Detail.Role, cancel);
        }

        Assert.Equal(isOpen, described.Role.Is(NodeRole.Primary));
        Assert.Equal(isOpen ? null : Gap.LoginRefused, described.Silence?.Gap);
    }

    [Fact]
    public async Task The_description_works_in_a_path_with_spaces_and_quotes()
    {
        RealStore.Require("redis-server", "redis-server");
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            ["run", "--system", "redis", "--nodes", "2", .. Short, "--results", Path.Combine(results.Root, "my \"own' runs")]);
        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
    }

    [Fact]
    public async Task A_server_without_sentinels_can_be_attached_and_its_password_stays_out_of_the_run()
    {
        RealStore.Require("redis-server", "redis-server");
        using var results = new ResultsDirectory();
        using var files = new ScratchDirectory();
        var (address, description) = (StartedNode.FreeAddresses(1)[0], Path.Combine(files.Path, "mine.json"));
        using var server = new RealStore("redis-server", "--bind", "127.0.0.1", "--port", address.Split(':')[1],
            "--save", "", "--requirepass", "hunter2");
        await File.WriteAllTextAsync(description, """{ "like": "redis", "client": { "settings": { "password": "hunter2" } } }""",
            TestContext.Current.CancellationToken);
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            ["run", "--system", description, "--cluster", "attach", "--nodes", address, .. Short, "--results", results.Root]);
        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.DoesNotContain(Directory.GetFiles(results.Root, "*", SearchOption.AllDirectories),
            file => File.ReadAllText(file).Contains("hunter2", StringComparison.Ordinal));
    }
}
