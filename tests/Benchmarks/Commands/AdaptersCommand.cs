using System.Diagnostics;
using Testbed.Benchmarks.Support;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Harness.Clusters.Processes;

namespace Testbed.Benchmarks.Commands;

/// <summary>
/// <c>adapters</c>: what the clients of other stores cost, against a process that answers at once.
/// </summary>
internal static class AdaptersCommand
{
    private const int Records = 10_000;
    private static readonly string[] Kinds = ["etcd", "exec", "resp"];

    /// <summary>Measures and prints a row for each kind, operation and number in flight.</summary>
    public static async Task RunAsync(
        TextWriter output, IReadOnlyList<int> inFlight, TimeSpan warmup, TimeSpan measured,
        CancellationToken cancel)
    {
        var keys = ClosedLoopKeys.Make(Records, BenchmarkData.Bytes(EchoStore.ValueBytes));
        var table = new MetricTable(2, "client", "operation", "in flight", "per second", "p50 us", "p99 us",
            "client CPU us/op", "client B/op", "failed");
        foreach (var kind in Kinds.Where(kind => kind != "resp" || RedisServer.IsInstalled))
        {
            await WithClientAsync(kind, async client =>
            {
                // Puts first: Redis keeps what gets find.
                foreach (var isPut in new[] { true, false })
                {
                    foreach (var count in inFlight)
                    {
                        var result = await ClosedLoop.RunAsync(
                            client, count, warmup, measured, isPut ? keys.PreparePut : keys.PrepareGet)
                            .WaitAsync(cancel);
                        table.Add(kind, isPut ? "put" : "get", MetricTable.Number(count),
                            MetricTable.Number(result.PerSecond), MetricTable.Number(result.P50Micros),
                            MetricTable.Number(result.P99Micros),
                            MetricTable.Number(result.CpuMicrosPerOperation, 1),
                            MetricTable.Number(result.AllocatedBytesPerOperation),
                            MetricTable.Number(result.Failed));
                    }
                }
            }, cancel);
        }

        var redis = RedisServer.IsInstalled ? "Redis" : "left out, redis-server is not installed";
        output.WriteLine("Adapters: clients of other stores against a process on this machine that answers "
            + $"at once (resp: {redis}), values of {EchoStore.ValueBytes} B, closed loop.");
        table.Print(output);
    }

    /// <summary>Has a client of a store that ends with it.</summary>
    private static async Task WithClientAsync(
        string kind, Func<IKvClient, Task> run, CancellationToken cancel)
    {
        var address = Ports.Loopback(Ports.Choose(1)[0]);
        IReadOnlyList<string> command = kind == "resp"
            ? RedisServer.Command(address)
            : [.. NodeProgram.In(AppContext.BaseDirectory, "Testbed.Benchmarks"), EchoStore.CliCommand, kind, address];

        // A client program is the echo itself.
        using var store = kind == "exec" ? null
            : Process.Start(new ProcessStartInfo(command[0], command.Skip(1))
            {
                RedirectStandardOutput = true,
            });
        try
        {
            var client =
                ClientKind.BuiltIn.Single(known => known.Name == kind).Connect(new ExternalClientOptions
            {
                Nodes = [address], Seed = 1,
                Program = command[0], Arguments = [.. command.Skip(1)],
            });
            await using var owned = client;
            await client.GetAsync(BenchmarkData.Key(0), TimeSpan.FromSeconds(20)).WaitAsync(cancel);
            await run(client);
        }
        finally
        {
            store?.Kill();
        }
    }
}
