using System.Diagnostics;
using Testbed.Benchmarks.Support;
using Testbed.Client;
using Testbed.Harness.Clusters;
using Testbed.Judging;
using Testbed.Operations;

namespace Testbed.Benchmarks.Commands;

/// <summary>How a Raft node came back.</summary>
/// <param name="Bytes">Bytes of its log, or of the snapshot it was sent.</param>
/// <param name="Seconds">Until it answered from them, or had installed them.</param>
internal readonly record struct Recovery(long Bytes, double Seconds)
{
    public double MegabytesPerSecond => Bytes / Seconds / 1e6;
}

/// <summary>
/// <c>recovery</c>: how fast real Raft nodes come back, by their own log (decoded and applied, not only read)
/// and by a snapshot from the leader, and what clients feel of that.
/// </summary>
internal static class RecoveryCommand
{
    private const int ValueBytes = 1024;
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(5);

    /// <summary>Measures and prints; returns restarts by log, then snapshots.</summary>
    public static async Task<(IReadOnlyList<Recovery> Logs, IReadOnlyList<Recovery> Snapshots)> RunAsync(
        TextWriter output, int records, int rounds, TimeSpan quiet, CancellationToken cancel)
    {
        output.WriteLine(
            $"Raft, {MetricTable.Number(records)} values "
                + $"of {ValueBytes} B, {rounds} rounds; median (least to most).");
        var empty = await RestartAsync(1, rounds, cancel);
        var logs = await RestartAsync(records, rounds, cancel);
        var start = Quantiles.Median([.. empty.Select(r => r.Seconds)]);
        output.WriteLine(
            $"One node at level os, killed and started: a log "
            + $"of {MetricTable.Number(logs[0].Bytes / 1e6)} MB, first answer "
            + $"after {Spread(logs.Select(r => r.Seconds), 2)} s, with an empty "
            + $"log {MetricTable.Number(start, 2)} s.");
        output.WriteLine(
            $"  log over the whole time: {Spread(logs.Select(r => r.MegabytesPerSecond))} MB/s; over what an empty log "
            + $"does not take: {Spread(logs.Select(r => r.Bytes / Math.Max(0.001, r.Seconds - start) / 1e6))} MB/s");

        var snapshots = new List<Recovery>();
        var waits = new List<(double Before, double Meanwhile)>();
        var cluster = await BenchmarkCluster.StartAsync("raft", 3, records, BenchmarkData.Bytes(ValueBytes), cancel);
        await using (cluster)
        {
            for (var round = 0; round < rounds; round++)
            {
                var (snapshot, wait) = await RejoinAsync(cluster, records, quiet, cancel);
                snapshots.Add(snapshot);
                waits.Add(wait);
            }
        }

        output.WriteLine($"Three nodes at level memory, a follower killed and started: a snapshot of "
            + $"{MetricTable.Number(snapshots[0].Bytes / 1e6)} MB "
            + $"in {Spread(snapshots.Select(r => r.Seconds), 2)} s, "
            + $"{Spread(snapshots.Select(r => r.MegabytesPerSecond))} MB/s");
        output.WriteLine(
            $"  p99 of puts, about 1,000 a second: "
            + $"before {Spread(waits.Select(w => w.Before), 1)} ms, meanwhile "
            + $"{Spread(waits.Select(w => w.Meanwhile), 1)} ms, {Spread(waits.Select(w => w.Meanwhile / w.Before), 2)} times");
        return (logs, snapshots);
    }

    private static async Task<IReadOnlyList<Recovery>> RestartAsync(
        int records, int rounds, CancellationToken cancel)
    {
        var cluster = await BenchmarkCluster.StartAsync(
            "raft", 1, records, BenchmarkData.Bytes(ValueBytes), cancel, durability: "os");
        await using var owned = cluster;
        var recoveries = new List<Recovery>();
        for (var round = 0; round < rounds; round++)
        {
            var bytes = await MetricAsync(cluster.Nodes, 0, "log_bytes", cancel);
            await ((Cluster)cluster.Nodes).KillAsync(0, cancel);
            var begun = Stopwatch.GetTimestamp();
            await ((Cluster)cluster.Nodes).StartAsync(0, cancel);
            var last = await cluster.Client.GetAsync(BenchmarkData.Key(records - 1), CallTimeout);
            recoveries.Add(last.Outcome == Outcome.Ok
                ? new Recovery(bytes, Stopwatch.GetElapsedTime(begun).TotalSeconds)
                : throw new InvalidOperationException(
                    $"after its restart a get ended {last.Outcome}: {last.Reason}"));
        }

        return recoveries;
    }

    /// <summary>
    /// Has a follower come back without memory, under puts; their p99 in milliseconds before and meanwhile.
    /// </summary>
    private static async Task<(Recovery Snapshot, (double Before, double Meanwhile) P99)> RejoinAsync(
        BenchmarkCluster cluster, int records, TimeSpan quiet, CancellationToken cancel)
    {
        var nodes = (Cluster)cluster.Nodes;
        var leader = await cluster.LeaderAsync(cancel);
        var follower = (leader + 1) % nodes.Count;
        var sentBefore = await MetricAsync(nodes, leader, "snapshot_bytes_sent", cancel);
        var puts = new PacedPuts(cluster.Client, records, BenchmarkData.Bytes(ValueBytes));
        await Task.Delay(quiet, cancel);
        var killed = Stopwatch.GetTimestamp();
        await nodes.KillAsync(follower, cancel);
        var start = nodes.StartAsync(follower, cancel);
        var begun = await ReachedAsync(nodes, leader, "snapshot_bytes_sent", sentBefore + 1, cancel);
        var ended = await ReachedAsync(nodes, follower, "snapshots_installed", 1, cancel);
        await start;
        var latencies = await puts.StopAsync();
        var bytes = await MetricAsync(nodes, leader, "snapshot_bytes_sent", cancel)
            - sentBefore;
        await ReachedAsync(nodes, follower, "caught_up", 1, cancel);
        return (new Recovery(bytes, Stopwatch.GetElapsedTime(begun, ended).TotalSeconds),
            (P99(latencies.Where(l => l.Begun < killed)),
                P99(latencies.Where(l => l.Begun >= begun && l.Begun < ended))));
    }

    /// <summary>When a node's metric was first seen to have reached a value.</summary>
    private static async Task<long> ReachedAsync(
        ICluster nodes, int node, string name, long min, CancellationToken cancel)
    {
        while ((await nodes.StatusAsync(node, cancel))?.Number(name) is not { } value
            || value < min)
        {
            await Task.Delay(Poll, cancel);
        }

        return Stopwatch.GetTimestamp();
    }

    private static Task<long> MetricAsync(ICluster nodes, int node, string name, CancellationToken cancel) =>
        Polling.AskAsync(
        async () => (await nodes.StatusAsync(node, cancel))?.Number(name),
        $"n{node} does not tell its {name}", cancel);

    private static double P99(IEnumerable<(long Begun, double Millis)> latencies)
    {
        var sorted = latencies.Select(l => l.Millis).Order().ToArray();
        return sorted.Length == 0 ? double.NaN : sorted[(int)(0.99 * sorted.Length)];
    }

    private static string Spread(IEnumerable<double> values, int decimals = 0)
    {
        var sorted = values.Order().ToArray();
        return $"{MetricTable.Number(Quantiles.Median(sorted), decimals)} ({MetricTable.Number(sorted[0], decimals)} to "
            + $"{MetricTable.Number(sorted[^1], decimals)})";
    }

    /// <summary>Callers that put, and wait a little before the next put.</summary>
    private sealed class PacedPuts
    {
        private const int Callers = 16;
        private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(14);

        private readonly IKvClient _client;
        private readonly int _records;
        private readonly byte[] _value;
        private readonly Task<List<(long Begun, double Millis)>>[] _callers;
        private volatile bool _stopped;

        public PacedPuts(IKvClient client, int records, byte[] value)
        {
            (_client, _records, _value) = (client, records, value);
            _callers = [.. Enumerable.Range(0, Callers).Select(CallAsync)];
        }

        /// <summary>When each put began, and how long it took.</summary>
        public async Task<IReadOnlyList<(long Begun, double Millis)>> StopAsync()
        {
            _stopped = true;
            return [.. (await Task.WhenAll(_callers)).SelectMany(l => l)];
        }

        private async Task<List<(long Begun, double Millis)>> CallAsync(int caller)
        {
            var latencies = new List<(long, double)>();
            for (var i = caller; !_stopped; i += Callers)
            {
                var begun = Stopwatch.GetTimestamp();
                await _client.PutAsync(BenchmarkData.Key(i % _records), _value, CallTimeout);
                latencies.Add((begun, Stopwatch.GetElapsedTime(begun).TotalMilliseconds));
                await Task.Delay(Pause);
            }

            return latencies;
        }
    }
}
