using System.Globalization;
using System.Security.Cryptography;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>
/// The mark by which the processes of a node are known: its limit on file locks, which Linux has not enforced
/// since 2.4 and shows to everybody in /proc/PID/limits. Every descendant inherits it. Unlike a process
/// group, a parent or an environment variable it outlasts setsid, being orphaned and setproctitle, and unlike
/// a control group it needs no rights. The reaper and the link proxy read it, too.
/// </summary>
internal static class ProcessMark
{
    /// <summary>What the marks of a new cluster begin with: 7357 and ten random digits.</summary>
    public static string NewPrefix() => "7357" + RandomNumberGenerator.GetString("0123456789", 10);

    /// <summary>Of a node (sidecar 0) or one of its sidecars: the last two digits name the node.</summary>
    public static string Of(string prefix, int node, int sidecar) =>
        string.Create(CultureInfo.InvariantCulture, $"{prefix}{sidecar:00}{node:00}");

    public static bool IsOn(int pid, string mark) =>
        ProcessStat.Text(pid, "limits").Contains($" {mark} ", StringComparison.Ordinal);
}

/// <summary>
/// A process on Linux and all its descendants: those that carry its mark, and children of those known, whose
/// limits <c>su</c> may have reset. From any thread.
/// </summary>
internal sealed class ProcessTree
{
    // A tree that forks as fast as it is signalled must not hold the harness for ever.
    private const int MaxRounds = 100;
    private const int NoSuchProcess = 3;

    private readonly string? _mark;
    private readonly long _start;
    private readonly Lock _lock = new();

    // Parents before their children.
    private readonly OrderedDictionary<int, Member> _members = [];
    private readonly HashSet<int> _strangers = [];
    private readonly ProcessListing _listing = new();
    private readonly TreeMemory _memory = new(ProcessStat.Text, TimeProvider.System);

    // What those used that ended without a parent in the tree that took over their counters.
    private Counters _retired;
    private Counters _reported;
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

    /// <summary>Those that lived when it was last looked at, parents first.</summary>
    public IReadOnlyList<ProcessStat> Known => _living;

    /// <summary>
    /// A sample has met a process that ignores SIGCHLD. Linux drops what its children used when they end (times(2)).
    /// </summary>
    public bool MayMissChildren { get; private set; }

    /// <summary>Cheap while one of those known lives.</summary>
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

    /// <summary>The descendants of a process on a Unix without /proc, parents first.</summary>
    public static async Task<IReadOnlyList<int>> DescendantsByPsAsync(int root, CancellationToken cancel)
    {
        var listed = await ProgramRun.RunAsync(["ps", "-A", "-o", "ppid=", "-o", "pid="], null, null, cancel)
            .ConfigureAwait(false);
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

    /// <summary>Those that live now, parents first.</summary>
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

    /// <summary>Signals all; returns the error number of a refusal, or 0.</summary>
    public int Signal(int signal)
    {
        // What is forked during a kill or a pause must not escape; what helps with an orderly end may.
        var rounds = signal == UnixSignal.Kill || signal == UnixSignal.Stop ? MaxRounds : 1;
        var (done, refusal) = (new HashSet<int>(), 0);
        for (var round = 0; round < rounds; round++)
        {
            var next = Look().Select(stat => stat.Pid).Where(done.Add).ToList();
            if (next.Count == 0)
            {
                break;
            }

            // No parent runs while its children are stopped or killed: it would act on that.
            foreach (var pid in signal == UnixSignal.Continue ? Enumerable.Reverse(next) : next)
            {
                refusal = UnixSignal.TrySend(pid, signal, out var error) || error == NoSuchProcess
                    ? refusal : error;
            }
        }

        return refusal;
    }

    /// <summary>What all have used, those that ended included; empty once none lives.</summary>
    public NodeUse Sample()
    {
        lock (_lock)
        {
            var living = Look(_listing.Recent);
            MayMissChildren |= living.Any(stat => stat.IgnoresChildren);
            var (privateBytes, sharedBytes) = _memory.Measure(living);

            // A child that is waited for between two reads is missing for one sample. Counters never fall.
            _reported =
                _members.Values.Aggregate(_retired, (sum, member) => sum + member.Used).AtLeast(_reported);
            return living.Count == 0 ? default : new NodeUse
            {
                CpuSeconds = Math.Round(_reported.CpuSeconds, 6),
                RssBytes = privateBytes + sharedBytes,
                WorkingSetBytes = privateBytes,
                DiskReadBytes = _reported.Read,
                DiskWriteBytes = _reported.Written,
            };
        }
    }

    private void UpdateMembers()
    {
        // Those whose children's counters stay in the tree: alive, or taken over by such a one.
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
    /// Of a process and the children it has waited for; bytes are null where Linux does not tell.
    /// </summary>
    private readonly record struct Counters(double CpuSeconds, long? Read, long? Written)
    {
        public static Counters Of(ProcessStat stat)
        {
            var lines = ProcessStat.Text(stat.Pid, "io").Split('\n');
            var ofChildren = stat.ChildTicks / UnixSignal.ClockTicksPerSecond;
            var seconds = (ProcessCpu.Seconds(stat.Pid) + ofChildren) ?? (stat.Ticks / UnixSignal.ClockTicksPerSecond);
            return new Counters(seconds, Bytes("read_bytes: "), Bytes("write_bytes: "));

            long? Bytes(string name) =>
                Array.Find(lines, line => line.StartsWith(name, StringComparison.Ordinal)) is { } found
                    ? Number(found[name.Length..]) : null;
        }

        public static Counters operator +(Counters one, Counters other) => new(
            one.CpuSeconds + other.CpuSeconds, one.Read + other.Read ?? one.Read ?? other.Read,
            one.Written + other.Written ?? one.Written ?? other.Written);

        public Counters AtLeast(Counters before) => new(
            Math.Max(CpuSeconds, before.CpuSeconds), Read is null || Read < before.Read ? before.Read : Read,
            Written is null || Written < before.Written ? before.Written : Written);
    }
}
