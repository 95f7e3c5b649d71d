using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Load;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>Collects the <see cref="Footprint"/> of a run.</summary>
internal sealed class FootprintMeter(RunOptions options, ICluster cluster, NodeSampler sampler, RunClock clock)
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
        await sampler.SampleAsync(cancel).ConfigureAwait(false);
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

    /// <summary>Measures the data directories after the load ends, and periodically during a soak round.</summary>
    public async Task WatchDataAsync(Task load)
    {
        // In a sliced round, listing files would disturb the side that is still under load.
        if (Found is null || options.Kind != ClusterKind.Process || options.Slices is not null)
        {
            return;
        }

        do
        {
            var due = options.Round != RoundKind.Soak ? load
                : clock.DelayUntilAsync(clock.NowNanos + (options.DurationNanos / SoakSamples), CancellationToken.None);
            await Task.WhenAny(load, due).ConfigureAwait(false);
            if (DataBytes() is { } bytes)
            {
                Found = Found with { DataSizes = [.. Found.DataSizes, new DataSize(clock.NowNanos, bytes)] };
            }
        }
        while (!load.IsCompleted);
    }

    /// <summary>Returns the total size of the data files, or null if a directory cannot be read.</summary>
    private long? DataBytes()
    {
        try
        {
            return cluster.DataPaths.SelectMany(path => new DirectoryInfo(path).EnumerateFiles("*", s_allFiles))
                .Sum(file => file.Exists ? file.Length : 0);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
