using System.Globalization;

namespace Testbed.Harness.Machine.Processes;

/// <summary>Cumulative seconds per CPU state, as reported by Linux, for the CPUs that this process may use.</summary>
/// <param name="Programs">User and system time. It is sampled at timer ticks, so it is imprecise over short
/// intervals.</param>
/// <param name="Interrupts">Interrupt time. It mostly comes from the run's own packets and timers, so it is not
/// attributed to other programs.</param>
/// <param name="Idle">Idle time, including I/O wait.</param>
internal sealed record MachineCpu(int Cpus, double Programs, double Interrupts, double Idle, double Stolen)
{
    /// <summary>
    /// The CPU quota of this process's cgroup and the CPU seconds that the cgroup has used. Null if there is no quota.
    /// </summary>
    public (double Cpus, double Used)? Quota { get; init; }

    /// <summary>The number of periods in which a cgroup exhausted its quota and its processes were throttled.</summary>
    public long ThrottledPeriods { get; init; }

    /// <summary>
    /// Reads the CPU affinity and quota once, and returns a sampling function. That function returns null if the OS
    /// does not report CPU times.
    /// </summary>
    /// <param name="text">Returns a file's contents, or an empty string if the file does not exist.</param>
    public static Func<MachineCpu?> Reader(Func<string, string> text)
    {
        var allowed = Lines(text("/proc/self/status")).Where(words => words is ["Cpus_allowed_list:", _])
            .SelectMany(words => words[1].Split(',')).Select(range => range.Split('-').Select(Number).ToList())
            .SelectMany(ends => Enumerable.Range((int)ends[0], (int)(ends[^1] - ends[0]) + 1))
            .Select(cpu => FormattableString.Invariant($"cpu{cpu}")).ToHashSet();
        var limited = Groups(text).Where(group => group.Cpus > 0).ToList();
        var tightest = limited.MinBy(group => group.Cpus);
        return () =>
        {
            // The columns are user, nice, system, idle, iowait, irq, softirq, steal. Some sandboxes report zeros.
            var cpus = Lines(text("/proc/stat"))
                .Where(words => words.Length > 8 && allowed.Contains(words[0])).ToList();
            return Seconds(1, 2, 3, 4) > 0
                ? new MachineCpu(cpus.Count, Seconds(1, 2, 3), Seconds(6, 7), Seconds(4, 5), Seconds(8))
                {
                    Quota = tightest?.UsedSeconds() is > 0 and var seconds ? (tightest.Cpus, seconds) : null,
                    ThrottledPeriods = (long)limited.Sum(group => Counter(text(group.StatFile), "nr_throttled")),
                }
                : null;

            double Seconds(params int[] columns) =>
                cpus.Sum(words => columns.Sum(column => Number(words[column]))) / UnixSignal.ClockTicksPerSecond;
        };
    }

    /// <summary>Returns this process's cgroup and its ancestors, for cgroup v1 or v2.</summary>
    private static IEnumerable<ControlGroup> Groups(Func<string, string> text) =>
        from parts in text("/proc/self/cgroup").Split('\n').Select(line => line.Split(':', 3))
        where parts.Length == 3 && (parts[1].Length == 0 || parts[1].Split(',').Contains("cpu"))
        let names = parts[2].Split('/')
        from depth in Enumerable.Range(1, names.Length)
        let path = string.Join('/', names[..depth])
        select parts[1].Length == 0 ? Version2(text, path) : Version1(text, path);

    private static ControlGroup Version1(Func<string, string> text, string path)
    {
        var group = "/sys/fs/cgroup/cpu" + path;
        var cpus = Number(text(group + "/cpu.cfs_quota_us")) / Number(text(group + "/cpu.cfs_period_us"));
        return new(cpus, group + "/cpu.stat", () => Number(text($"/sys/fs/cgroup/cpuacct{path}/cpuacct.usage")) / 1e9);
    }

    private static ControlGroup Version2(Func<string, string> text, string path)
    {
        var group = "/sys/fs/cgroup" + path;
        var cpus = text(group + "/cpu.max").Split(' ') is [var quota, var period] ? Number(quota) / Number(period) : 0;
        return new(cpus, group + "/cpu.stat", () => Counter(text(group + "/cpu.stat"), "usage_usec") / 1e6);
    }

    private static double Counter(string stat, string name) =>
        Lines(stat).Where(words => words.Length == 2 && words[0] == name).Sum(words => Number(words[1]));

    private static IEnumerable<string[]> Lines(string text) => text.Split('\n')
        .Where(line => !line.StartsWith("intr", StringComparison.Ordinal))
        .Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries));

    private static double Number(string word) =>
        double.TryParse(word, CultureInfo.InvariantCulture, out var number) ? number : double.NaN;

    /// <param name="Cpus">The CPU quota. Positive only if the cgroup has a quota.</param>
    private sealed record ControlGroup(double Cpus, string StatFile, Func<double> UsedSeconds);
}
