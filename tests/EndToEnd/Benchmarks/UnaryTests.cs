using Testbed.Benchmarks.Commands;
using Testbed.Tests.EndToEnd.Clients;

namespace Testbed.Tests.EndToEnd.Benchmarks;

/// <summary>
/// The benchmark of unary calls works with real nodes of both; what it says about speed is nothing to assert.
/// </summary>
public sealed class UnaryTests
{
    [Fact]
    public async Task Both_clusters_answer_unary_calls_and_every_metric_is_there()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "what servers use is read from /proc");
        RealStore.Require("etcd", "etcd-server");
        using var output = new StringWriter { NewLine = "\n" };
        var options = new UnaryOptions
        {
            Nodes = [3], Clients = [2], Rounds = 1, Records = 100, Heat = TimeSpan.FromMilliseconds(100),
            Measured = TimeSpan.FromMilliseconds(500),
        };
        var cells = await UnaryCommand.RunAsync(output, options, TestContext.Current.CancellationToken);

        Assert.Equal(
            ["etcd put", "etcd get", "raft put", "raft get"],
            cells.Select(cell => $"{cell.System} {cell.Operation}"));
        Assert.All(cells, cell => Assert.True(
            cell is { PerSecond: > 0, P99Micros: > 0, NodeCpuMicros: > 0, Failed: 0 }, cell.ToString()));
        var rows = output.ToString().Split('\n')
            .Where(line => line.StartsWith("put ", StringComparison.Ordinal)
                || line.StartsWith("get ", StringComparison.Ordinal)).ToList();
        Assert.Equal(2, rows.Count);
        Assert.All(rows, row => Assert.DoesNotContain("NaN", row, StringComparison.Ordinal));
    }
}
