using System.Globalization;

namespace Testbed.Harness.Machine.Processes;

/// <summary>
/// Measures the resident memory of a process tree. /proc/PID/statm is cheap, but counts the copy-on-write pages of a
/// fork in both parent and child. smaps_rollup identifies those pages, but walks the page tables under a lock. So it
/// is read only for forked children, and its result is cached. Not thread-safe.
/// </summary>
/// <param name="readProcFile">Returns a file of /proc/PID, or an empty string if it cannot be read.</param>
internal sealed class TreeMemory(Func<int, string, string> readProcFile, TimeProvider time)
{
    /// <summary>
    /// Results are cached for this multiple of the time taken to read them, which limits repeated page table walks to
    /// 1% of the elapsed time.
    /// </summary>
    private const int CacheTimePerWalkTime = 100;
    private const int MaxCachedChildren = 10_000;

    private readonly Dictionary<(int Pid, long Start), long> _inheritedBytes = [];
    private long _cacheExpiry;

    /// <summary>Returns the sum of the processes' private memory and the maximum of their shared memory.</summary>
    public (long PrivateBytes, long SharedBytes) Measure(IReadOnlyList<ProcessStat> processes)
    {
        var now = time.GetTimestamp();
        if (now >= _cacheExpiry || _inheritedBytes.Count > MaxCachedChildren)
        {
            _inheritedBytes.Clear();
            _cacheExpiry = now;
        }

        var pids = processes.Select(process => process.Pid).ToHashSet();
        var privateBytes = 0L;
        var sharedBytes = 0L;
        foreach (var process in processes)
        {
            // Read smaps_rollup before statm. If the child exits between the two reads, it then counts as zero instead
            // of having its inherited pages counted twice.
            var inherited = process.IsFork && pids.Contains(process.Parent) ? InheritedBytes(process) : 0;
            if (readProcFile(process.Pid, "statm").Split(' ') is [_, var residentPages, var sharedPages, ..])
            {
                var resident = Number(residentPages) * Environment.SystemPageSize;
                var shared = Number(sharedPages) * Environment.SystemPageSize;
                privateBytes += Math.Max(0, resident - shared - inherited);

                // Take the maximum instead of the sum, because the processes mostly map the same code and shared memory
                // pages.
                sharedBytes = Math.Max(sharedBytes, shared);
            }
        }

        return (privateBytes, sharedBytes);
    }

    private long InheritedBytes(ProcessStat child)
    {
        var key = (child.Pid, child.Start);
        if (!_inheritedBytes.TryGetValue(key, out var bytes))
        {
            var start = time.GetTimestamp();
            var rollup = readProcFile(child.Pid, "smaps_rollup");
            _cacheExpiry += (time.GetTimestamp() - start) * CacheTimePerWalkTime;
            bytes = CopyOnWriteBytes(rollup.Split('\n'));
            _inheritedBytes[key] = bytes;
        }

        return bytes;
    }

    private static long CopyOnWriteBytes(string[] rollup)
    {
        var anonymous = Bytes("Anonymous:") ?? 0;

        // Both are upper bounds of the anonymous memory that only this process maps. Older kernels lack Pss_Anon.
        var exclusive = Math.Min(Bytes("Private_Dirty:") ?? anonymous, Bytes("Pss_Anon:") ?? anonymous);
        return anonymous - exclusive;

        long? Bytes(string field)
        {
            var line = Array.Find(rollup, each => each.StartsWith(field, StringComparison.Ordinal));
            return line is null ? null : Number(line[field.Length..^" kB".Length]) * 1024;
        }
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
