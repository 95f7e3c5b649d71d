using Testbed.Results;
using Testbed.Tests.EndToEnd.Compose;
using Testbed.Tests.EndToEnd.Harness;

namespace Testbed.Tests.EndToEnd.Clients;

/// <summary>A store's pass means something only if the same fault fails the store with a weak setting.</summary>
[ProcessLane]
public sealed class WeakSettingTests
{
    [Theory]
    [InlineData("mongodb", "mongodb-rollback")]
    [InlineData("galera", "galera-unflushed-log")]
    [InlineData("patroni", "patroni-async-failover")]
    public async Task Only_the_weak_setting_loses_writes(string store, string finding)
    {
        StoreContractTests.Require(store);
        var directory = Repository.Of("examples", "findings", finding);

        await Task.WhenAll(
            RunAsync(directory, store, losesWrites: false),
            RunAsync(directory, Path.Combine(directory, "weak.json"), losesWrites: true));
    }

    private static async Task RunAsync(string directory, string system, bool losesWrites)
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "run", "--options", Path.Combine(directory, "run.options"), "--system", system, "--no-report",
            "--results", results.Root);

        Assert.True(exitCode == (losesWrites ? 2 : 0), $"{system}: exit {exitCode}\n{output}\n{error}");
        var summary = results.Run.ReadSummary()!;
        Assert.True(summary.Check.LostWrites > 0 == losesWrites, output);
        Assert.True(losesWrites || summary.Replicas is { State: ReplicaState.Equal, Nodes.Count: 3 }, output);
        Assert.Empty(results.Orphans());
    }
}
