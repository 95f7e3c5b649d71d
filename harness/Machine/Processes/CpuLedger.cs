namespace Testbed.Harness.Machine.Processes;

/// <summary>The role of a process in a run.</summary>
internal enum ProcessRole
{
    /// <summary>Nodes, their sidecars and their supervising processes.</summary>
    Store,

    /// <summary>Any other process that the harness starts, such as client programs and generators.</summary>
    Generator,

    LinkProxy,
}

/// <summary>
/// Accumulates the CPU time of a run's processes by role, including processes that have exited. Performs no I/O.
/// </summary>
/// <param name="harness">The harness's pid. Its own CPU time is excluded, because it is measured more precisely
/// elsewhere.</param>
/// <param name="roleOf">Returns a process's role, or null to inherit its parent's role, if any.</param>
internal sealed class CpuLedger(int harness, Func<ProcessStat, ProcessRole?> roleOf)
{
    private readonly Dictionary<ProcessRole, long> _ticks = [];
    private readonly Dictionary<int, ProcessStat> _strangers = [];
    private Dictionary<int, Member> _members = [];

    /// <summary>Returns a role's total CPU ticks, or null if no process with that role was seen.</summary>
    public long? Ticks(ProcessRole role) => _ticks.TryGetValue(role, out var ticks) ? ticks : null;

    /// <summary>Returns the processes that had this role at the last scan, excluding the harness.</summary>
    public IReadOnlyList<int> Pids(ProcessRole role) =>
        [.. _members.Keys.Where(pid => pid != harness && _members[pid].Role == role)];

    /// <summary>Whether the nodes were found among the machine's processes.</summary>
    public bool SawStore { get; private set; }

    /// <param name="pids">The ids of all processes on the machine.</param>
    /// <param name="read">Reads a process's statistics. The result is cached for processes that are not part of the
    /// run.</param>
    public void Look(IEnumerable<int> pids, Func<int, ProcessStat?> read)
    {
        var all = pids.Select(pid => _strangers.GetValueOrDefault(pid) ?? read(pid)).OfType<ProcessStat>()
            .OrderBy(stat => (stat.Start, stat.Pid)).ToList();
        var before = _members;
        _members = [];
        _strangers.Clear();
        foreach (var stat in all)
        {
            var known = before.GetValueOrDefault(stat.Pid) is { } one && one.Stat.Start == stat.Start ? one : null;
            var role = stat.Pid == harness ? ProcessRole.Generator
                : roleOf(stat) ?? known?.Role ?? _members.GetValueOrDefault(stat.Parent)?.Role;
            if (role is null)
            {
                _strangers[stat.Pid] = stat;
                continue;
            }

            var children = stat.ChildTicks - (known?.Stat.ChildTicks ?? 0);
            var own = stat.Pid == harness ? 0 : stat.Ticks - (known?.Stat.Ticks ?? 0) - children;
            _members[stat.Pid] = new Member(stat, role.Value, own, children);
            SawStore |= role == ProcessRole.Store;
            _ = known is not null && before.Remove(stat.Pid);
        }

        var ended = before.Values.ToLookup(member => member.Stat.Parent);
        foreach (var (pid, member) in _members)
        {
            // A parent inherits the total time of a reaped child. Subtract the part that was already counted.
            var unseen = Math.Max(0, member.ChildTicks - ended[pid].Sum(child => child.Stat.Ticks));
            Add(member.Role, member.OwnTicks);
            Add(pid == harness ? ProcessRole.Store : member.Role, unseen);
        }

        // When a whole process tree is killed, no parent in the run collects its final CPU time. Estimate that time
        // from the previous sampling interval, so that it is not attributed to unrelated processes.
        Add(ProcessRole.Store, before.Values.Where(member => !_members.ContainsKey(member.Stat.Parent))
            .Sum(member => member.OwnTicks));
    }

    private void Add(ProcessRole role, long ticks) => _ticks[role] = _ticks.GetValueOrDefault(role) + ticks;

    /// <summary>A process, with the ticks that it and its reaped children have added since the previous scan.</summary>
    private sealed record Member(ProcessStat Stat, ProcessRole Role, long OwnTicks, long ChildTicks);
}
