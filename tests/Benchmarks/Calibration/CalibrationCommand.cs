using Testbed.Benchmarks.Support;
using static Testbed.Benchmarks.Calibration.CalibrationRuns;

namespace Testbed.Benchmarks.Calibration;

/// <summary><c>calibration</c>: checks that the measured cost of a fault belongs to the store.</summary>
internal static class CalibrationCommand
{
    private const int LeaderKills = 5;
    private const int FirstKillRuns = 10;

    /// <summary>Faults that switch on the link proxy and the seccomp filter, but are never injected.</summary>
    private static readonly string[] Instrumentation =
        ["reset:n0@57s if possible in drain", "power-off:n1@58s for 1s if possible in drain"];

    /// <summary>Each leader stays down until its store has failed over, and then has time to catch up.</summary>
    private static readonly (string Name, string System, int DownSeconds, int PeriodSeconds)[] Stores =
    [
        ("zookeeper", "zookeeper", 2, 6), ("etcd", "etcd", 3, 5), ("redis", "redis", 4, 7),
        ("nats", "nats", 10, 13), ("raft", "raft", 1, 2),
    ];

    /// <param name="part">The table to measure, or null for all.</param>
    /// <param name="only">The clusters or stores of that table, separated by commas. Null selects the default.</param>
    public static async Task RunAsync(TextWriter output, string? part, string? only, CancellationToken cancel)
    {
        foreach (var each in part is null ? ["faults", "outages", "failover", "first-kill"] : new[] { part })
        {
            await (each switch
            {
                "faults" => KnownFaults.RunAsync(output, only, cancel),
                "outages" => DroppedRequests.RunAsync(output, cancel),
                "failover" => FailoverAsync(output, only, cancel),
                "first-kill" => FirstKillAsync(output, only ?? "ecc,raft", cancel),
                _ => throw new ArgumentException($"there is no part '{part}'; use faults, outages, failover or first-kill"),
            });
            output.WriteLine();
        }
    }

    private static async Task FailoverAsync(TextWriter output, string? only, CancellationToken cancel)
    {
        var table = new MetricTable(1, "store", "plain", "range", "with proxy and filter", "range");
        var chosen = Stores.Where(store => only is null || only.Split(',').Contains(store.Name));
        foreach (var (name, system, down, period) in chosen)
        {
            var level = name == "raft" || name == "redis" ? " --durability os" : "";
            var options = $"--system {system} --nodes 3 --rate 100 --warmup 2s --duration {LeaderKills * period}s{level}";
            var kills = $"kill:leader@0s for {down}s every {period}s";
            var plain = await CalibrationRuns.RunAsync(options, [kills], cancel);
            var instrumented = await CalibrationRuns.RunAsync(options, [kills, .. Instrumentation], cancel);
            table.Add([name, .. MedianAndRange(Stalls(plain)), .. MedianAndRange(Stalls(instrumented))]);
        }

        output.WriteLine($"Write stall in milliseconds, as the median of {LeaderKills} kills of the leader:");
        table.Print(output);
    }

    private static async Task FirstKillAsync(TextWriter output, string stores, CancellationToken cancel)
    {
        var table = new MetricTable(1, "store", "first kill", "range", "later kills", "range", "ratio");
        foreach (var store in stores.Split(','))
        {
            // An external store's election takes so long that it would hide any cost of the client.
            var target = store switch { "ecc" => "any", "raft" => "leader", _ => "follower" };
            List<double> first = [];
            List<double> later = [];
            for (var i = 0; i < FirstKillRuns; i++)
            {
                var run = await CalibrationRuns.RunAsync(
                    $"--system {store} --rate 1000 --warmup 1s --duration 4s",
                    [$"kill:{target}@400ms for 300ms every 1s"], cancel);
                var stalls = Stalls(run);
                first.Add(stalls[0]);
                later.Add(Median(stalls[1..]));
            }

            var ratio = MetricTable.Number(Median(first) / Median(later), 2);
            table.Add([store, .. MedianAndRange(first), .. MedianAndRange(later), ratio]);
        }

        output.WriteLine($"Write stall in milliseconds, as the median of {FirstKillRuns} runs with four kills each:");
        table.Print(output);
    }

    private static string[] MedianAndRange(IReadOnlyList<double> millis) =>
        [MetricTable.Number(Median(millis), 1), $"{MetricTable.Number(millis.Min())} to {MetricTable.Number(millis.Max())}"];
}
