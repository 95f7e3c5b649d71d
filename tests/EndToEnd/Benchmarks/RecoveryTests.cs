using Testbed.Benchmarks.Commands;

namespace Testbed.Tests.EndToEnd.Benchmarks;

/// <summary>
/// The benchmark of recoveries works with real nodes; what it says about speed is nothing to assert.
/// </summary>
public sealed class RecoveryTests
{
    [Fact]
    public async Task Nodes_come_back_by_their_log_and_by_a_snapshot()
    {
        using var output = new StringWriter { NewLine = "\n" };
        var (logs, snapshots) = await RecoveryCommand.RunAsync(
            output, records: 500, rounds: 1, TimeSpan.FromMilliseconds(300),
            TestContext.Current.CancellationToken);

        Assert.All([Assert.Single(logs), Assert.Single(snapshots)], recovery =>
        {
            // All values went the way they should, whatever else did.
            Assert.InRange(recovery.Bytes, 500 * 1024, 3 * 500 * 1024);
            Assert.True(recovery.Seconds > 0, $"{recovery}");
        });
    }
}
