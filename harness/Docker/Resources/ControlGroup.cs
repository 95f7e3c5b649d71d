using System.Globalization;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Harness.Docker.Resources;

/// <summary>
/// Reads a container's cgroup (v1 or v2) and network counters from local files, because asking the engine takes almost
/// a second. A value is null if its file disappears during the read.
/// </summary>
/// <param name="pid">The container's init process. It adopts orphans, so every process in the container descends from
/// it.</param>
/// <param name="paths">The cgroup paths by controller. cgroup v2 has a single path with an empty key.</param>
internal sealed class ControlGroup(int pid, Dictionary<string, string> paths) : INodeResources
{
    private readonly ProcessTree _processes = new(pid, mark: null);

    // A shared network namespace may already have carried traffic. Subtract it so that counters start at zero.
    private readonly (long? Received, long? Sent) _before = Traffic(pid);

    public int Pid => pid;

    public string Source => "control groups";

    /// <summary>True if the processes' I/O counters are readable, which requires root or the node's user.</summary>
    public bool HasProcessCounters { get; } = ProcessStat.Text(pid, "io").Length > 0;

    private bool IsUnified => !paths.ContainsKey("memory");

    /// <summary>
    /// Opens a container's cgroup. Returns null if the files are unreadable or the pid belongs to another process,
    /// which happens if the engine runs in its own namespace or VM.
    /// </summary>
    public static ControlGroup? TryOpen(int pid, string container)
    {
        // v1: "4:memory:/docker/<id>", v2: "0::/system.slice/docker-<id>.scope".
        var paths = ProcessStat.Text(pid, "cgroup").Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split(':', 3))
            .SelectMany(parts => parts[1].Split(','), (parts, controller) => (controller, parts[2])).ToDictionary();
        var group = new ControlGroup(pid, paths);
        return paths.Values.Any(path => path.Contains(container, StringComparison.Ordinal))
            && group.Read() is { CpuSeconds: not null, WorkingSetBytes: not null } ? group : null;
    }

    /// <summary>Reads a counter from a file of "name value" lines. Returns null if it is missing.</summary>
    public static long? Counter(string file, string name) =>
        Lines(file).Find(words => words.FirstOrDefault() == name) is [_, var number] ? Parse(number) : null;

    public NodeUse Read()
    {
        var memory = PathOf("memory", "memory.stat", "memory.stat");
        var used = Number(PathOf("memory", "memory.usage_in_bytes", "memory.current"))
            - (Counter(memory, IsUnified ? "inactive_file" : "total_inactive_file") ?? 0);
        var cpu = PathOf("cpuacct", "cpuacct.usage", "cpu.stat");
        var (received, sent) = Traffic(pid);

        var own = _processes.Sample();

        // The processes' sum counts the pages of a fork twice unless their page tables are readable. The group counts
        // each page once.
        var countedTwice = own.WorkingSetBytes - Counter(memory, IsUnified ? "anon" : "total_rss");
        return new NodeUse
        {
            CpuSeconds = IsUnified ? Counter(cpu, "usage_usec") / 1e6 : Number(cpu) / 1e9,
            RssBytes = own.RssBytes - Math.Max(0, countedTwice ?? 0),
            WorkingSetBytes = used < 0 ? 0 : used,
            CacheBytes = Counter(memory, IsUnified ? "file" : "total_cache"),
            InterfaceRxBytes = received - _before.Received,
            InterfaceTxBytes = sent - _before.Sent,
            DiskReadBytes = own.DiskReadBytes ?? DiskBytes("Read", "rbytes"),
            DiskWriteBytes = own.DiskWriteBytes ?? DiskBytes("Write", "wbytes"),
        };
    }

    public long? ThrottledPeriods() => Counter(PathOf("cpu", "cpu.stat", "cpu.stat"), "nr_throttled");

    /// <summary>
    /// Sums the bytes received and sent. Each line of the file has an interface name, eight receive fields and eight
    /// transmit fields.
    /// </summary>
    private static (long? Received, long? Sent) Traffic(int pid) =>
        Lines(FormattableString.Invariant($"/proc/{pid}/net/dev")).Skip(2).Where(words => words[0] != "lo").ToList()
            is [_, ..] cards ? (cards.Sum(words => Parse(words[1])), cards.Sum(words => Parse(words[9]))) : default;

    /// <summary>
    /// Returns the disk bytes of the busiest device, because each layer of LVM or RAID repeats the same bytes. Lines
    /// look like "8:0 Read 4096" in v1 and "8:0 rbytes=4096 wbytes=0 ..." in v2.
    /// </summary>
    private long? DiskBytes(params string[] names)
    {
        string[] files = ["blkio.throttle.io_service_bytes_recursive", "blkio.throttle.io_service_bytes"];
        return files.Select(file => PathOf("blkio", file, "io.stat")).FirstOrDefault(File.Exists) is { } path
            ? Lines(path).SelectMany(words => words.Zip(words.Skip(1)))
                .Where(pair => names.Contains(pair.First)).Max(pair => Parse(pair.Second)) ?? 0
            : null;
    }

    private string PathOf(string controller, string v1, string v2) => IsUnified
        ? $"/sys/fs/cgroup{paths.GetValueOrDefault("")}/{v2}"
        : $"/sys/fs/cgroup/{controller}{paths.GetValueOrDefault(controller)}/{v1}";

    private static long? Number(string file) => Lines(file) is [[var number]] ? Parse(number) : null;

    private static long? Parse(string word) =>
        long.TryParse(word, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static List<string[]> Lines(string file)
    {
        try
        {
            return [.. File.ReadLines(file)
                .Select(line => line.Split([' ', ':', '='], StringSplitOptions.RemoveEmptyEntries))];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
