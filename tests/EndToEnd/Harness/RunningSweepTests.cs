using System.Net;
using System.Net.Sockets;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Clients;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Harness;

[Concurrent]
public sealed class RunningSweepTests
{
    [Fact]
    public async Task A_sweep_loads_a_running_store_once_charts_it_and_keeps_no_password()
    {
        RealStore.Require("redis-server", "redis-server");
        using var results = new ResultsDirectory();
        var address = StartedNode.FreeAddresses(1)[0];
        using var server = new RealStore("redis-server", "--bind", "127.0.0.1", "--port", address.Split(':')[1],
            "--save", "", "--requirepass", "hunter2");

        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "compare", "--nodes", "redis://:hunter2@" + address, "--vary", "clients=1,4", "--rate", "max",
            "--records", "200", "-p", "operationcount=500", "--warmup", "0s", "--timeout", "10s", "--no-report",
            "--clean-up", "false", "--results", results.Root);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        var files = Directory.GetFiles(results.Root, "*", SearchOption.AllDirectories);
        var points = CsvRows.Read<LoadPointRow>(files.Single(file => Path.GetFileName(file) == "latency-goodput.csv"));
        Assert.Equal([1, 4], points.Where(point => point.Operation == "read").Select(point => point.Clients ?? 0));
        Assert.DoesNotContain("hunter2", output + error + string.Concat(files.Select(File.ReadAllText)), StringComparison.Ordinal);

        // The store has the records and their data set's description.
        var cancel = TestContext.Current.CancellationToken;
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPEndPoint.Parse(address), cancel);
        await connection.GetStream().WriteAsync("auth hunter2\r\ndbsize\r\nquit\r\n"u8.ToArray(), cancel);
        using var answer = new StreamReader(connection.GetStream());
        Assert.Contains(":201\r", await answer.ReadToEndAsync(cancel), StringComparison.Ordinal);
    }
}
