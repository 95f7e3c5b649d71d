using Testbed.Client;
using Testbed.Clients;
using Testbed.Harness.Machine.Timing;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Load;

/// <summary>
/// Writes beside the load over one connection, and keeps it until the server ends it or says that it is a replica.
/// Most drivers do so, whereas the load's client leaves a deposed primary at once.
/// </summary>
/// <param name="entrances">The options for each way to the primary. New connections try them in turn.</param>
internal sealed class KeptWriter(
    SideWrites side, IReadOnlyList<KvClientOptions> entrances, Func<KvClientOptions, IKvClient> connect, RunClock clock)
{
    /// <summary>Many drivers have no timeout. This one frees the connection for the next failover.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);

    private readonly List<SideWrite> _all = [];
    private readonly List<KeptWrite> _kept = [];
    private long _measuredFrom;
    private long _connections;

    /// <summary>Read this only after the writer has ended.</summary>
    public SideWriteMetrics Metrics => new(
        _all.Count, _all.Count(write => write.Error is null),
        _all.Where(write => write.SentNanos >= _measuredFrom).Sum(write => (long)write.Requests), _connections);

    /// <inheritdoc cref="Metrics"/>
    public KeptLog Log => new(
        _kept.FindAll(each => each.Write.SentNanos >= _measuredFrom), _all.Select(write => write.Key).ToHashSet());

    /// <summary>Writes until the load ends.</summary>
    public async Task RunAsync(Task load, long measuredFromNanos)
    {
        _measuredFrom = measuredFromNanos;
        for (var turn = 0; !load.IsCompleted; turn++)
        {
            var options = entrances[turn % entrances.Count];
            var isMeasured = clock.NowNanos >= measuredFromNanos;
            await using var client = connect(options with { IsSingleUse = true });
            var first = await side.WriteAsync(client, SideWrites.LoginTimeout(options));
            _all.Add(first);
            _connections += isMeasured ? client.Counters().GetValueOrDefault(ClientCounterNames.Connections) : 0;

            // Until a write succeeds, the connection is a new one, whose outages the load measures.
            if (first.Error is null)
            {
                _kept.Add(new KeptWrite(first, KeptFate.Acknowledged));
                await KeepAsync(client, load);
            }
            else if (client is ExternalClient external)
            {
                // A write that waits for a standby keeps its place on the server, even if we close its connection.
                await Task.WhenAny(external.SettleAsync(), load, Delay((long)s_timeout.TotalNanoseconds));
            }

            await Task.WhenAny(load, Delay(SideWrites.MeanPauseNanos));
        }
    }

    private async Task KeepAsync(IKvClient client, Task load)
    {
        var fate = KeptFate.Acknowledged;
        while (fate is KeptFate.Acknowledged or KeptFate.Refused)
        {
            await Task.WhenAny(load, Delay(SideWrites.MeanPauseNanos));
            if (load.IsCompleted)
            {
                return;
            }

            var writing = side.WriteAsync(client, s_timeout);
            await Task.WhenAny(writing, load);
            var isAbandoned = !writing.IsCompleted && await Task.WhenAny(writing, Delay(Outage.CalmNanos)) != writing;
            if (isAbandoned)
            {
                await client.DisposeAsync();
            }

            var write = await writing;
            isAbandoned |= write.TookNanos >= s_timeout.TotalNanoseconds;
            fate = isAbandoned ? KeptFate.Abandoned : await FateAsync(write, client, load);
            _all.Add(write);
            _kept.Add(new KeptWrite(write, fate));
        }
    }

    private static async Task<KeptFate> FateAsync(SideWrite write, IKvClient client, Task load)
    {
        if (write.Error is null)
        {
            return KeptFate.Acknowledged;
        }

        var asking = (client as ExternalClient)?.StaysConnectedAsync() ?? Task.FromResult(false);
        await Task.WhenAny(asking, load);
        return !asking.IsCompleted || await asking ? KeptFate.Refused : KeptFate.Released;
    }

    private Task Delay(long nanos) => clock.DelayUntilAsync(clock.NowNanos + nanos, CancellationToken.None);
}
