using System.Globalization;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>Seconds that the CPUs which this process may use have spent so far, as Linux tells them.</summary>
/// <param name="Programs">Sampled at the timer's ticks, so only roughly right over a short time.</param>
/// <param name="Interrupts">Mostly the run's own packets and timers, so they are no other program's.</param>
/// <param name="Idle">Waiting for a disk included.</param>
internal sealed record MachineCpu(int Cpus, double Programs, double Interrupts, double Idle, double Stolen)
{
    /// <summary>The limit of this process's control group, and the seconds that all in it used; null: none.</summary>
    public (double Cpus, double Used)? Quota { get; init; }

    /// <summary>Looks for affinity and limit once. What it returns gives null where the system does not tell.</summary>
    /// <param name="text">Of a file; empty where there is none.</param>
    public static Func<MachineCpu?> Reader(Func<string, string> text)
    {
        var allowed = Lines(text("/proc/self/status")).Where(words => words is ["Cpus_allowed_list:", _])
            .SelectMany(words => words[1].Split(',')).Select(range => range.Split('-').Select(Number).ToList())
            .SelectMany(ends => Enumerable.Range((int)ends[0], (int)(ends[^1] - ends[0]) + 1))
            .Select(cpu => FormattableString.Invariant($"cpu{cpu}")).ToHashSet();
        var (limit, used) = Limits(text).Where(group => group.Cpus > 0).OrderBy(group => group.Cpus).FirstOrDefault();
        return () =>
        {
            // user, nice, system, idle, iowait, irq, softirq, steal. Some sandboxes show zeros.
            var cpus = Lines(text("/proc/stat"))
                .Where(words => words.Length > 8 && allowed.Contains(words[0])).ToList();
            return Seconds(1, 2, 3, 4) > 0
                ? new MachineCpu(cpus.Count, Seconds(1, 2, 3), Seconds(6, 7), Seconds(4, 5), Seconds(8))
                {
                    Quota = used?.Invoke() is > 0 and var seconds ? (limit, seconds) : null,
                }
                : null;

            double Seconds(params int[] columns) =>
                cpus.Sum(words => columns.Sum(column => Number(words[column]))) / UnixSignal.ClockTicksPerSecond;
        };
    }

    /// <summary>Of its group and those above it, in either version; not above zero: there is none.</summary>
    private static IEnumerable<(double Cpus, Func<double>? Used)> Limits(Func<string, string> text) =>
        from parts in text("/proc/self/cgroup").Split('\n').Select(line => line.Split(':', 3))
        where parts.Length == 3 && (parts[1].Length == 0 || parts[1].Split(',').Contains("cpu"))
        let names = parts[2].Split('/')
        from depth in Enumerable.Range(1, names.Length)
        let path = string.Join('/', names[..depth])
        select parts[1].Length == 0 ? Unified(text, "/sys/fs/cgroup" + path) : (
            Number(text($"/sys/fs/cgroup/cpu{path}/cpu.cfs_quota_us"))
                / Number(text($"/sys/fs/cgroup/cpu{path}/cpu.cfs_period_us")),
            () => Number(text($"/sys/fs/cgroup/cpuacct{path}/cpuacct.usage")) / 1e9);

    private static (double Cpus, Func<double>? Used) Unified(Func<string, string> text, string group) => (
        text(group + "/cpu.max").Split(' ') is [var quota, var period] ? Number(quota) / Number(period) : 0,
        () => Lines(text(group + "/cpu.stat"))
            .Sum(words => words is ["usage_usec", var used] ? Number(used) : 0) / 1e6);

    private static IEnumerable<string[]> Lines(string text) => text.Split('\n')
        .Where(line => !line.StartsWith("intr", StringComparison.Ordinal))
        .Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries));

    private static double Number(string word) =>
        double.TryParse(word, CultureInfo.InvariantCulture, out var number) ? number : double.NaN;
}
