using Docker.DotNet.Models;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Harness.Docker.Resources;

/// <summary>
/// Reads a container's resource usage from the engine's stats stream, which sends about one message per second. A
/// remote engine offers no other source.
/// </summary>
internal sealed class EngineStats : INodeResources
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private volatile ContainerStatsResponse? _last;

    /// <summary>Subscribes to the stats of a container that was just started.</summary>
    public EngineStats(Engine engine, string container, CancellationToken end) =>
        _ = ListenAsync(engine, container, end);

    public string Source => "statistics of the engine";

    public NodeUse Read() => _last is { } stats ? UseOf(stats) : default;

    public long? ThrottledPeriods() => (long?)_last?.CPUStats?.ThrottlingData?.ThrottledPeriods;

    /// <summary>
    /// Converts one stats message. Memory metrics have different names in cgroup v1 and v2; the v1 names are tried
    /// first.
    /// </summary>
    internal static NodeUse UseOf(ContainerStatsResponse stats)
    {
        var memory = stats.MemoryStats?.Stats;
        var usage = (long?)stats.MemoryStats?.Usage;
        var inactive = Metric(memory, "total_inactive_file", "inactive_file") ?? 0;
        var disk = stats.BlkioStats?.IoServiceBytesRecursive;
        return new NodeUse
        {
            CpuSeconds = stats.CPUStats?.CPUUsage?.TotalUsage / 1e9,
            RssBytes = Metric(memory, "total_rss", "anon")
                + (Metric(memory, "total_mapped_file", "file_mapped") ?? 0),
            WorkingSetBytes = usage is { } all ? Math.Max(0, all - inactive) : null,
            CacheBytes = Metric(memory, "total_cache", "file"),
            InterfaceRxBytes = stats.Networks?.Values.Sum(n => (long)n.RxBytes),
            InterfaceTxBytes = stats.Networks?.Values.Sum(n => (long)n.TxBytes),
            DiskReadBytes = DiskBytes(disk, "read"),
            DiskWriteBytes = DiskBytes(disk, "write"),
        };
    }

    private static long? Metric(IDictionary<string, ulong>? metrics, string v1, string v2) =>
        metrics is null ? null
        : metrics.TryGetValue(v1, out var first) ? (long)first
        : metrics.TryGetValue(v2, out var second) ? (long)second
        : null;

    /// <summary>Returns the bytes of the busiest device, because each layer of LVM or RAID repeats them.</summary>
    private static long? DiskBytes(IList<BlkioStatEntry>? entries, string operation) =>
        entries?.Where(e => string.Equals(e.Op, operation, StringComparison.OrdinalIgnoreCase))
            .Select(e => (long)e.Value).DefaultIfEmpty().Max();

    private async Task ListenAsync(Engine engine, string container, CancellationToken end)
    {
        // Subscribe again if the stream breaks while the container runs.
        while (!end.IsCancellationRequested)
        {
            await engine.Client.Containers.GetContainerStatsAsync(
                container, new ContainerStatsParameters { Stream = true },
                new InlineProgress<ContainerStatsResponse>(s => _last = s), end)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(RetryPause, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
