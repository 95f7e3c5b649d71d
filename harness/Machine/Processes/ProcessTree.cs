using System.Globalization;
using System.Security.Cryptography;

namespace Testbed.Harness.Machine.Processes;

/// <summary>
/// Tags a node's processes with a unique value for the file lock limit. Linux has not enforced this limit since 2.4,
/// and exposes it to all users in /proc/PID/limits. Every descendant inherits it. Unlike a process group, parent pid or
/// environment variable, it survives setsid, reparenting and setproctitle. Unlike a cgroup, it needs no privileges. The
/// reaper and the link proxy also read it.
/// </summary>
internal static class ProcessMark
{
    /// <summary>Returns a mark prefix for a new cluster: 7357 followed by ten random digits.</summary>
    public static string NewPrefix() => "7357" + RandomNumberGenerator.GetString("0123456789", 10);

    /// <summary>
    /// Returns the tag value for a node or one of its sidecars. Sidecar index 0 means the node itself. The last two
    /// digits are the node index.
    /// </summary>
    public static string Of(string prefix, int node, int sidecar) =>
        string.Create(CultureInfo.InvariantCulture, $"{prefix}{sidecar:00}{node:00}");

    public static bool IsOn(int pid, string mark) =>
        ProcessStat.Text(pid, "limits").Contains($" {mark} ", StringComparison.Ordinal);
}

/// <summary>
/// Tracks a Linux process and all its descendants. A process belongs to the tree if it has the tree's
/// <c>ProcessMark</c> or if its parent belongs to the tree. The second rule is needed because <c>su</c> may reset the
/// mark. Thread-safe.
/// </summary>
internal sealed class ProcessTree
{
    // Prevents an endless loop if the tree forks as fast as it is signalled.
    private const int MaxRounds = 100;
    private const int NoSuchProcess = 3;

    private readonly string? _mark;
    private readonly long _start;
    private readonly Lock _lock = new();

    // Ordered so that parents precede their children.
    private readonly OrderedDictionary<int, Member> _members = [];
    private readonly HashSet<int> _strangers = [];
    private readonly ProcessListing _listing = new();
    private readonly TreeMemory _memory = new(ProcessStat.Text, TimeProvider.System);

    // The usage of exited processes whose counters were not inherited by a parent in the tree.
    private Counters _retired;
    private Counters _reported;
    private long? _diskWriteBytes;
    private volatile IReadOnlyList<ProcessStat> _living = [];

    public ProcessTree(int root, string? mark)
    {
        _mark = mark;
        if (ProcessStat.Read(root) is { } stat)
        {
            (_start, _living) = (stat.Start, [stat]);
            _members[root] = new Member(stat, default);
        }
    }

    /// <summary>The processes that were alive at the last scan, parents first.</summary>
    public IReadOnlyList<ProcessStat> Known => _living;

    /// <summary>
    /// True if a sampled process ignored SIGCHLD. Linux discards the usage of such a process's children when they exit;
    /// see times(2).
    /// </summary>
    public bool MayMissChildren { get; private set; }

    /// <summary>True if any process in the tree is alive. Rescans only if all known processes have exited.</summary>
    public bool IsAlive =>
        _living.Any(known => ProcessIdentity.IsAlive(known.Pid, known.StartToken)) || Look().Count > 0;

    public static IEnumerable<int> AllPids() => !OperatingSystem.IsLinux() ? []
        : Directory.EnumerateDirectories("/proc")
            .Select(path => int.TryParse(Path.GetFileName(path), CultureInfo.InvariantCulture, out var pid) ? pid : 0)
            .Where(pid => pid > 1);

    /// <summary>Kills the processes that were started with an environment variable, given as NAME=value.</summary>
    public static void KillWithVariable(string variable)
    {
        foreach (var pid in AllPids().Where(pid => ProcessStat.Text(pid, "environ").Split('\0').Contains(variable)))
        {
            _ = UnixSignal.TrySend(pid, UnixSignal.Kill, out _);
        }
    }

    /// <summary>Lists a process's descendants, parents first, using <c>ps</c> on systems without /proc.</summary>
    public static async Task<IReadOnlyList<int>> DescendantsByPsAsync(int root, CancellationToken cancel)
    {
        var listed = await ProgramRun.RunAsync(["ps", "-A", "-o", "ppid=", "-o", "pid="], null, null, cancel);
        var children = listed.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .ToLookup(words => (int)Number(words[0]), words => (int)Number(words[1]));
        List<int> descendants = [.. children[root]];
        for (var next = 0; next < descendants.Count; next++)
        {
            descendants.AddRange(children[descendants[next]]);
        }

        return descendants;
    }

    /// <summary>Rescans the tree and returns its live processes, parents first.</summary>
    public IReadOnlyList<ProcessStat> Look() => Look(() => [.. AllPids()]);

    private IReadOnlyList<ProcessStat> Look(Func<IReadOnlyList<int>> list)
    {
        lock (_lock)
        {
            UpdateMembers();
            FindNewMembers(list());
            return _living = [.. _members.Values.Select(member => member.Stat).Where(stat => stat.IsAlive)];
        }
    }

    /// <summary>Sends a signal to every process. Returns the errno of the last failure, or 0 on success.</summary>
    public int Signal(int signal)
    {
        // Repeat SIGKILL and SIGSTOP to catch newly forked processes. Helpers forked during a graceful shutdown are
        // left alone.
        var rounds = signal == UnixSignal.Kill || signal == UnixSignal.Stop ? MaxRounds : 1;
        var (done, refusal) = (new HashSet<int>(), 0);
        for (var round = 0; round < rounds; round++)
        {
            var next = Look().Select(stat => stat.Pid).Where(done.Add).ToList();
            if (next.Count == 0)
            {
                break;
            }

            // Stop or kill parents first and resume them last, so that they cannot react to their children's state.
            foreach (var pid in signal == UnixSignal.Continue ? Enumerable.Reverse(next) : next)
            {
                refusal = UnixSignal.TrySend(pid, signal, out var error) || error == NoSuchProcess
                    ? refusal : error;
            }
        }

        return refusal;
    }

    /// <summary>
    /// Returns the tree's total resource usage, including exited processes. Returns an empty result once all processes
    /// have exited.
    /// </summary>
    public NodeUse Sample()
    {
        lock (_lock)
        {
            var living = Look(_listing.Recent);
            MayMissChildren |= living.Any(stat => stat.IgnoresChildren);
            var (privateBytes, sharedBytes) = _memory.Measure(living);

            // Keep the counters monotonic: a child that is reaped between two reads is missing from one sample.
            _reported =
                _members.Values.Aggregate(_retired, (sum, member) => sum + member.Used).AtLeast(_reported);

            // Linux counts a page as written when it becomes dirty, and as cancelled if it is deleted before writeback.
            // The difference is taken for the whole tree, because one process may delete another's files.
            if (_reported.Written is { } written)
            {
                _diskWriteBytes = Math.Max(_diskWriteBytes ?? 0, written - _reported.Cancelled);
            }

            return living.Count == 0 ? default : new NodeUse
            {
                CpuSeconds = Math.Round(_reported.CpuSeconds, 6),
                RssBytes = privateBytes + sharedBytes,
                WorkingSetBytes = privateBytes,
                DiskReadBytes = _reported.Read,
                DiskWriteBytes = _diskWriteBytes,
            };
        }
    }

    private void UpdateMembers()
    {
        // Linux adds a reaped child's resource usage to its parent. This set holds the parents through which that usage
        // is still counted: those that are alive, or were themselves reaped by a process in the set.
        var heirs = new HashSet<int>();
        foreach (var (pid, member) in _members.ToList())
        {
            var isInherited = true;
            if (ProcessStat.Read(pid) is { } now && now.Start == member.Stat.Start)
            {
                _members[pid] = new Member(now, Counters.Of(now).AtLeast(member.Used));
            }
            else
            {
                _members.Remove(pid);
                isInherited = heirs.Contains(member.Stat.Parent);
                _retired += isInherited ? default : member.Used;
            }

            if (isInherited && !member.Stat.IgnoresChildren)
            {
                heirs.Add(pid);
            }
        }
    }

    private void FindNewMembers(IReadOnlyList<int> all)
    {
        _strangers.IntersectWith(all);
        var unknown = all.Where(pid => !_strangers.Contains(pid) && !_members.ContainsKey(pid))
            .Select(ProcessStat.Read).OfType<ProcessStat>().OrderBy(stat => stat.Start).ToList();
        foreach (var stat in unknown)
        {
            if (stat.Start >= _start
                && (_members.ContainsKey(stat.Parent)
                    || (_mark is not null && ProcessMark.IsOn(stat.Pid, _mark))))
            {
                _members[stat.Pid] = new Member(stat, Counters.Of(stat));
            }
            else
            {
                _strangers.Add(stat.Pid);
            }
        }
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private sealed record Member(ProcessStat Stat, Counters Used);

    /// <summary>
    /// The usage of a process and its reaped children. Byte counts are null if Linux does not report them.
    /// </summary>
    private readonly record struct Counters(double CpuSeconds, long? Read, long? Written, long Cancelled)
    {
        public static Counters Of(ProcessStat stat)
        {
            var lines = ProcessStat.Text(stat.Pid, "io").Split('\n');
            var ofChildren = stat.ChildTicks / UnixSignal.ClockTicksPerSecond;
            var seconds = (ProcessCpu.Seconds(stat.Pid) + ofChildren) ?? (stat.Ticks / UnixSignal.ClockTicksPerSecond);
            return new Counters(
                seconds, Bytes("read_bytes: "), Bytes("write_bytes: "), Bytes("cancelled_write_bytes: ") ?? 0);

            long? Bytes(string name) =>
                Array.Find(lines, line => line.StartsWith(name, StringComparison.Ordinal)) is { } found
                    ? Number(found[name.Length..]) : null;
        }

        public static Counters operator +(Counters one, Counters other) => new(
            one.CpuSeconds + other.CpuSeconds, one.Read + other.Read ?? one.Read ?? other.Read,
            one.Written + other.Written ?? one.Written ?? other.Written, one.Cancelled + other.Cancelled);

        public Counters AtLeast(Counters before) => new(
            Math.Max(CpuSeconds, before.CpuSeconds), Read is null || Read < before.Read ? before.Read : Read,
            Written is null || Written < before.Written ? before.Written : Written,
            Math.Max(Cancelled, before.Cancelled));
    }
}
