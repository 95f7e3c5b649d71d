using Testbed.Harness.Stores.External;

namespace Testbed.Tests.Unit.Cli;

public sealed class SlowFailoverTests
{
    [Theory]
    [InlineData("--kill 1", 45)]
    [InlineData("--kill 1 --kill-role leader", 45)]
    [InlineData("--kill 1 --failover-wait 0s", 0)]
    [InlineData("--kill 1 --kill-role follower", 0)]
    [InlineData("--kill 1 --restart-at 15s", 0)]
    [InlineData("--kill 1 --duration 3m", 0)]
    [InlineData("--kill 3 --allow-outage", 0)]
    [InlineData("--failover-wait 9s", 0)]
    public async Task A_kill_waits_for_a_declared_failover_unless_it_was_given_a_length(string options, int seconds)
    {
        using var cli = new CliRun();
        var file = Path.Combine(cli.DirectoryPath, "slow.json");
        await File.WriteAllTextAsync(file, """{ "like": "etcd", "max_failover": 45 }""", TestContext.Current.CancellationToken);

        Assert.Equal(0, await cli.Run(["run", "--system", file, "--node-program", Environment.ProcessPath!, .. options.Split(' ')]));

        Assert.Equal(seconds * 1_000_000_000L, cli.Captured!.Faults.FailoverWaitNanos);
    }

    [Theory]
    [InlineData("""{ "like": "etcd", "title": "mine" }""", "1 s")]
    [InlineData("""{ "like": "etcd", "start": { "environment": { "ETCD_ELECTION_TIMEOUT": "5000" } } }""", null)]
    public void An_election_timeout_is_inherited_only_if_the_nodes_start_the_same_way(string text, string? timeout) =>
        Assert.Equal(timeout, SystemFile.Read("mine.json", text).ElectionTimeout);
}
