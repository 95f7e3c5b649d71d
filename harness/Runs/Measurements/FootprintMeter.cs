using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Load;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Timing;
using Testbed.Results;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>Collects the <see cref="Footprint"/> of a run.</summary>
internal sealed class FootprintMeter(ICluster cluster, ClusterKind kind, NodeSampler sampler, RunClock clock)
{
    /// <summary>Compaction makes file sizes fluctuate, so a soak needs several samples.</summary>
    private const int SoakSamples = 15;

    private static readonly EnumerationOptions s_allFiles = new()
    {
        RecurseSubdirectories = true, IgnoreInaccessible = false, AttributesToSkip = FileAttributes.ReparsePoint,
    };

    /// <summary>The footprint measured so far, or null if the run started no nodes.</summary>
    public Footprint? Found { get; private set; } =
        cluster is { Count: > 0, StartTime: { } start } ? new Footprint((long)start.TotalNanoseconds) : null;

    public async Task AddLoadedAsync(CancellationToken cancel)
    {
        await sampler.SampleAsync(cancel);
        var rows = sampler.Last;
        if (Found is not null && rows.All(row => row.RssBytes > 0))
        {
            Found = Found with { LoadedRssBytes = rows.Sum(row => row.RssBytes) };
        }
    }

    public void AddPrecondition(LoadReport report)
    {
        var seconds = (report.EndNanos - report.StartNanos) / 1e9;
        if (Found is not null && seconds > 0)
        {
            Found = Found with { PreconditionPerSecond = (report.Ok + report.NotFound) / seconds };
        }
    }

    /// <summary>
    /// Measures the size of the data directories after the load. In a soak round, also samples their size and the file
    /// descriptor and thread counts during the load.
    /// </summary>
    public async Task WatchDataAsync(Task load, bool isSoak, long durationNanos)
    {
        // In a time-sliced round, listing files would disturb the other cluster, which is still under load.
        if (Found is null || kind != ClusterKind.Process || clock is SliceClock)
        {
            return;
        }

        do
        {
            var due = !isSoak ? load
                : clock.DelayUntilAsync(
                    clock.NowNanos + (durationNanos / SoakSamples), CancellationToken.None);
            await Task.WhenAny(load, due);
            if (DataBytes(cluster.DataPaths) is { } bytes)
            {
                Found = Found with { DataSizes = [.. Found.DataSizes, new DataSize(clock.NowNanos, bytes)] };
            }

            if (isSoak)
            {
                AddHandles();
            }
        }
        while (!load.IsCompleted);
    }

    /// <summary>Adds a sample of the nodes' file descriptor and thread counts, if their processes are known.</summary>
    public void AddHandles()
    {
        if (Found is not null && kind == ClusterKind.Process && CountHandles() is { } handles)
        {
            Found = Found with { Handles = [.. Found.Handles ?? [], handles] };
        }
    }

    /// <summary>
    /// Returns the total size of the files, or null if a directory cannot be read. On Linux, a file with several hard
    /// links counts once.
    /// </summary>
    internal static long? DataBytes(IEnumerable<string> directories) => Readable(() =>
    {
        var files = directories.SelectMany(path => new DirectoryInfo(path).EnumerateFiles("*", s_allFiles));
        if (!OperatingSystem.IsLinux())
        {
            return files.Sum(file => file.Exists ? file.Length : 0);
        }

        return files.Select(file => Linux.Stat(file.FullName)).OfType<FileStat>()
            .DistinctBy(stat => (stat.Device, stat.Inode)).Sum(stat => stat.Length);
    });

    private static long? Readable(Func<long> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Counts the nodes' descriptors and threads. Returns null if a node's processes are unknown.</summary>
    private HandleSample? CountHandles()
    {
        var nodes = Enumerable.Range(0, cluster.Count).Select(cluster.ProcessesOf).ToList();
        if (nodes.Exists(node => node.Count == 0))
        {
            return null;
        }

        var processes = nodes.SelectMany(node => node).ToList();
        var directories = processes.Select(process => FormattableString.Invariant($"/proc/{process.Pid}/fd"));
        var descriptors = Readable(() =>
            directories.Where(Directory.Exists).Sum(path => Directory.EnumerateFileSystemEntries(path).LongCount()));
        return new HandleSample(clock.NowNanos, descriptors, processes.Sum(process => process.Threads));
    }
}
