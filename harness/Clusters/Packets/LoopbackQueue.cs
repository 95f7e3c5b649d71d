using System.Collections.Concurrent;
using System.Globalization;
using Testbed.Injectors;
using static Testbed.Harness.Clusters.Packets.TrafficControl;

namespace Testbed.Harness.Clusters.Packets;

/// <summary>
/// Applies netem to local processes that share the loopback interface of a private network namespace. A node's packets
/// are identified by its listening ports.
/// </summary>
internal sealed class LoopbackQueue(Func<int, IEnumerable<int>> portsOf) : IPacketQueue
{
    // The prio qdisc has 16 bands. The first three carry unclassified traffic.
    private const int FirstBand = 4;
    private const int LastBand = 16;

    private readonly SemaphoreSlim _turn = new(1);
    private readonly ConcurrentDictionary<int, int> _bands = new();

    public Task BeginAsync(int node, string netem, CancellationToken cancel) => InTurnAsync(
        async () =>
        {
            var band = Enumerable.Range(FirstBand, LastBand - FirstBand + 1).Except(_bands.Values)
                .FirstOrDefault();
            if (band == 0)
            {
                throw new NodeControlException("too many nodes have a packet fault at the same time");
            }

            if (_bands.IsEmpty)
            {
                await RunAsync($"qdisc replace dev lo root handle 1: prio bands {LastBand}");
            }

            _bands[node] = band;
            await RunAsync($"qdisc replace dev lo parent {Class(band)} handle {Handle(band)} netem {netem}");
            foreach (var port in portsOf(node))
            {
                foreach (var end in (string[])["dport", "sport"])
                {
                    await RunAsync(
                        $"filter add dev lo parent 1: protocol ip prio {band} u32 match ip {end} {port} 0xffff "
                        + $"flowid {Class(band)}");
                }
            }
        },
        cancel);

    public async Task<PacketCounts> CountAsync(int node, CancellationToken cancel) => PacketCounts.Of(
        await RunAsync("-s qdisc show dev lo"), Handle(_bands.GetValueOrDefault(node)));

    public Task EndAsync(int node, CancellationToken cancel) => InTurnAsync(
        async () =>
        {
            if (!_bands.TryRemove(node, out var band))
            {
                return;
            }

            if (_bands.IsEmpty)
            {
                await RunAsync("qdisc del dev lo root");
                return;
            }

            await RunAsync($"filter del dev lo parent 1: protocol ip prio {band}");
            await RunAsync($"qdisc del dev lo parent {Class(band)}");
        },
        cancel);

    // tc class ids and handles are hexadecimal.
    private static string Class(int band) => string.Create(CultureInfo.InvariantCulture, $"1:{band:x}");

    private static string Handle(int band) => string.Create(CultureInfo.InvariantCulture, $"{band:x}0:");

    private async Task InTurnAsync(Func<Task> act, CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel);
        try
        {
            await act();
        }
        finally
        {
            _turn.Release();
        }
    }
}
