namespace Testbed.Harness.Machine.Processes;

/// <summary>
/// Caches the process list between samples. Listing /proc takes CPU time away from the workload, and is unnecessary
/// unless the kernel has allocated a new pid since the last listing. Not thread-safe.
/// </summary>
internal sealed class ProcessListing
{
    /// <summary>
    /// The maximum age of the cached list. Checking the last allocated pid is not enough: some sandboxes report a fake
    /// value, and a pid is allocated shortly before it appears in /proc.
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
