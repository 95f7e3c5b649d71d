using System.Collections.Concurrent;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Harness.Machine.Timing;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>
/// Writes beside the load as an application does that connects for each request. A proxy may send new connections to a
/// second primary, which the load's connections never reach.
/// </summary>
/// <param name="options">The options of the load's client, with only the addresses to write to.</param>
/// <param name="maxConnections">While this many are in use, no write begins.</param>
internal sealed class FreshWriter(
    SideWrites side, KvClientOptions options, int maxConnections, Func<KvClientOptions, IKvClient> connect,
    RunClock clock)
{
    private readonly ConcurrentQueue<SideWrite> _measured = new();
    private int _attempted;
    private long _acknowledged;
    private long _connections;

    /// <summary>Read this only after the writer has ended.</summary>
    public SideWriteMetrics Metrics =>
        new(_attempted, _acknowledged, _measured.Sum(write => (long)write.Requests), _connections);

    /// <inheritdoc cref="Metrics"/>
    public FreshLog Log => new([.. _measured.OrderBy(write => write.SentNanos)], options.Nodes.Count);

    /// <summary>Writes until the load ends, and then waits for the writes in flight.</summary>
    public async Task RunAsync(Task load, long measuredFromNanos)
    {
        var random = new SeededRandom(options.Seed);
        List<Task> writes = [];
        while (!load.IsCompleted)
        {
            writes.RemoveAll(write => write.IsCompletedSuccessfully);
            if (writes.Count < maxConnections)
            {
                writes.Add(WriteAsync(_attempted++, isMeasured: clock.NowNanos >= measuredFromNanos, load));
            }

            // At fixed intervals, we could take turns with another client at a round-robin balancer.
            var pause = (SideWrites.MeanPauseNanos / 2) + random.Below(SideWrites.MeanPauseNanos);
            await Task.WhenAny(load, clock.DelayUntilAsync(clock.NowNanos + pause, CancellationToken.None));
        }

        await Task.WhenAll(writes);
    }

    private async Task WriteAsync(int number, bool isMeasured, Task load)
    {
        var address = options.Nodes[number % options.Nodes.Count];
        await using var client = connect(options with { Nodes = [address], IsSingleUse = true });
        var write = await side.WriteAsync(client, SideWrites.LoginTimeout(options));
        Interlocked.Add(ref _acknowledged, write.Error is null ? 1 : 0);
        if (isMeasured)
        {
            _measured.Enqueue(write);
            Interlocked.Add(ref _connections, client.Counters().GetValueOrDefault(ClientCounterNames.Connections));
        }

        // A write that waits for a standby keeps its place on the server, even if we close its connection.
        if (client is ExternalClient external)
        {
            await Task.WhenAny(external.SettleAsync(), load);
        }
    }
}
