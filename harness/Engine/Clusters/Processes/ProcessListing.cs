namespace Testbed.Harness.Clusters.Processes;

/// <summary>
/// Lists processes for a sampler. A listing takes a CPU from the load, and finds nothing new unless the
/// kernel has given out a process id since the last one. From one thread at a time.
/// </summary>
internal sealed class ProcessListing
{
    /// <summary>Some sandboxes show no true id, and a process has its id just before /proc shows it.</summary>
    private const long MaxAgeMillis = 2_000;

    private IReadOnlyList<int> _pids = [];
    private string _newestId = "";
    private long _listedMillis;

    /// <summary>The machine's processes, and perhaps some that have ended.</summary>
    public IReadOnlyList<int> Recent()
    {
        var newestId = ProcessStat.TextOf("/proc/loadavg").Split(' ')[^1].TrimEnd();
        var now = Environment.TickCount64;
        if (newestId is "" or "0" || newestId != _newestId || now - _listedMillis > MaxAgeMillis)
        {
            _newestId = newestId;
            _listedMillis = now;
            _pids = [.. ProcessTree.AllPids()];
        }

        return _pids;
    }
}
