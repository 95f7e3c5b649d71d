namespace Testbed.Harness.Clusters.Processes;

/// <summary>
/// Caches the process list for a sampler. Listing /proc takes CPU time from the workload, and finds nothing new unless
/// the kernel has allocated a pid since the last listing. Not thread-safe.
/// </summary>
internal sealed class ProcessListing
{
    /// <summary>
    /// Forces a periodic refresh, because some sandboxes report a fake last pid, and a pid is allocated shortly before
    /// it appears in /proc.
    /// </summary>
    private const long MaxAgeMillis = 2_000;

    private IReadOnlyList<int> _pids = [];
    private string _newestId = "";
    private long _listedMillis;

    /// <summary>Returns the machine's pids. The list may include processes that have exited.</summary>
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
