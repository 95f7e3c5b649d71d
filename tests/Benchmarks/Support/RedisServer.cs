using System.Diagnostics;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine;
using Testbed.Harness.Stores.External;

namespace Testbed.Benchmarks.Support;

/// <summary>A Redis on this machine that is not replicated and saves nothing.</summary>
internal static class RedisServer
{
    private const string Server = "redis-server";
    private const string Benchmark = "redis-benchmark";

    /// <summary>Whether its programs are there.</summary>
    public static bool IsInstalled =>
        Array.TrueForAll([Server, Benchmark], program => ProgramSearch.Find(program, ".") is not null);

    /// <summary>What starts one at an address of this machine.</summary>
    public static IReadOnlyList<string> Command(string address) =>
        [Server, "--port", PortOf(address), "--bind", "127.0.0.1", "--save", ""];

    /// <summary>Has a server, which holds the records of its own benchmark, for as long as it is used.</summary>
    public static async Task<T> WithRecordsAsync<T>(
        int records, int valueBytes, Func<string, Task<T>> use, CancellationToken cancel)
    {
        var address = Ports.Loopback(Ports.Choose(1)[0]);
        var command = Command(address);
        using var server = Process.Start(
            new ProcessStartInfo(command[0], command.Skip(1)) { RedirectStandardOutput = true })!;
        try
        {
            // Our client waits until it listens.
            var client = ClientKind.Resp.Connect(
                new ExternalClientOptions { Nodes = [address], Seed = 1 });
            await using var owned = client;
            await client.GetAsync(BenchmarkData.Key(0), TimeSpan.FromSeconds(20)).WaitAsync(cancel);

            // Keys are drawn at random: after twenty times as many puts hardly one is missing. Of puts that take
            // less than a millisecond together, the benchmark gives no rate.
            var puts = Math.Max(20 * records, 10_000);
            await BenchmarkAsync(address, $"-t set -n {puts} -r {records} -d {valueBytes} -P 64", cancel);
            return await use(address);
        }
        finally
        {
            server.Kill();
        }
    }

    /// <summary>Runs Redis's own benchmark on one connection.</summary>
    private static async Task BenchmarkAsync(string address, string load, CancellationToken cancel)
    {
        var result = await ProgramRun.RunAsync(
            [Benchmark, "-p", PortOf(address), "--csv", "-c", "1", .. load.Split(' ')], ".",
            new Dictionary<string, string>(), cancel);
        if (result.ExitCode != 0)
        {
            throw new InvalidOperationException($"{Benchmark}: {result.LastLine}");
        }
    }

    private static string PortOf(string address) => address.Split(':')[1];
}
