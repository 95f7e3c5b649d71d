using Testbed.Faults;
using Testbed.Harness.Clusters.Packets;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Options.Parts;
using Testbed.Results;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>Samples how CPU time is split between the run, other programs and the hypervisor. Thread-safe.</summary>
internal sealed class CpuWatch(Func<CpuReading> read, RunClock clock)
{
    /// <summary>CPU counters have a resolution of 10 ms, so a shorter window would show rounding errors.</summary>
    private const long MinWindowNanos = 200_000_000;

    private const double SaturatedShare = 0.9;

    /// <summary>A harness that uses fewer CPUs than this cannot relieve the machine.</summary>
    private const double MinOwnCpus = 0.05;

    private readonly Lock _lock = new();
    private readonly List<CpuRow> _rows = [];
    private Timed? _last;
    private Timed? _begin;
    private Timed? _end;

    /// <summary>Marks the start of the measurement.</summary>
    public void Begin() => _begin = ReadOwnShare();

    public void End() => _end = ReadOwnShare();

    public void Sample() => Read();

    /// <summary>Awaits some work. Returns true if the CPUs were saturated meanwhile, in part by the harness.</summary>
    public async Task<bool> IsSaturatedDuringAsync(Task work)
    {
        var before = Read();
        await work;
        var after = Read();

        // The CPU time of a running store is unknown, so the harness stands for the run.
        var row = Between(
            before.Cpu with { Run = before.Cpu.Generator }, after.Cpu with { Run = after.Cpu.Generator }, after.Nanos,
            after.WallNanos - before.WallNanos);
        return row?.RunCpus >= MinOwnCpus && row.RunCpus + row.OtherCpus + row.StolenCpus >= SaturatedShare * row.Cpus;
    }

    /// <summary>Returns the ids of the harness's current child processes that are not part of the cluster.</summary>
    public IReadOnlyList<int> OtherProcesses() => Read().Cpu.OtherProcesses;

    /// <summary>
    /// Adds the CPU usage to the findings, which must already contain the usage of nodes and generators.
    /// </summary>
    public RunFindings AddTo(RunFindings found, ClusterKind kind, LoadSettings load, bool waitsForFailovers)
    {
        // Activity on this machine is irrelevant if both generators and nodes run elsewhere.
        var isHere = kind != ClusterKind.Kubernetes || load.Generators == 0;
        found = found with { CpuRows = isHere ? [.. _rows] : [] };
        if (_begin is not { } begin || _end is not { } end || end.Nanos <= begin.Nanos)
        {
            return found;
        }

        var seconds = (end.Nanos - begin.Nanos) / 1e9;
        var from = found.MeasuredFromNanos ?? begin.Nanos;
        var unseen = isHere && OperatingSystem.IsLinux() ? 0 : found.GeneratorCpuSeconds;
        var nodes = found.Usage.Select(usage => usage.Known(NodeMetric.Cpu) / seconds).ToList();
        var until = waitsForFailovers ? end.Nanos : Math.Min(end.Nanos, from + load.DurationNanos);
        var disturbance = DisturbanceRule.Of(found.CpuRows, from, until);
        var throttled = end.Cpu.Machine?.ThrottledPeriods - begin.Cpu.Machine?.ThrottledPeriods;
        if (disturbance is not null && throttled > 0)
        {
            disturbance = disturbance with { ThrottledPeriods = throttled };
        }

        // .NET rounds a quota up to whole CPUs.
        var cpus = Math.Min(Environment.ProcessorCount, end.Cpu.Machine?.Quota?.Cpus ?? double.PositiveInfinity);
        return found with
        {
            Cpus = new CpuUsage(
                cpus, nodes.Count == 0 || nodes.Contains(null) ? null : nodes.Sum(),
                (end.Cpu.Generator - begin.Cpu.Generator + unseen) / seconds)
            {
                Seconds = seconds,
                BusiestNode = nodes.Max() ?? 0,
                Proxy = (end.Cpu.Proxy - begin.Cpu.Proxy) / seconds,
                AreNodesHere = kind == ClusterKind.Process
                    || (kind == ClusterKind.Docker && !PacketRights.IsEngineElsewhere),
                Disturbance = disturbance,
            },
        };
    }

    /// <summary>
    /// Computes the CPU usage between two readings. Returns null if machine-wide counters are unavailable.
    /// </summary>
    internal static CpuRow? Between(CpuReading before, CpuReading now, long nanos, long windowNanos)
    {
        if (before.Machine is not { } from || now.Machine is not { } to || from.Cpus != to.Cpus)
        {
            return null;
        }

        var seconds = windowNanos / 1e9;
        var (cpus, run) = ((double)to.Cpus, (now.Run - before.Run) / seconds);
        var (idle, stolen) = ((to.Idle - from.Idle) / seconds, (to.Stolen - from.Stolen) / seconds);

        // Estimate the CPU usage of all processes in two ways and take the lower value. The kernel's process time is
        // sampled and noisy. The value derived from idle time is precise, but includes interrupts that woke a CPU.
        var programs = Math.Min(
            (to.Programs - from.Programs) / seconds,
            cpus - idle - stolen - ((to.Interrupts - from.Interrupts) / seconds));
        if (to.Quota is var (limit, total) && (total - from.Quota?.Used) / seconds is { } used && limit - used < idle)
        {
            // The cgroup quota is the tighter limit, and only processes in the cgroup count against it.
            (cpus, programs, idle, stolen) = (limit, used, limit - used, stolen * limit / cpus);
        }

        return new CpuRow(
            nanos, windowNanos, cpus, run is null ? null : Rounded(Math.Min(run.Value, cpus)),
            run is null ? null : Rounded(programs - run.Value), Rounded(stolen), Rounded(idle));

        static double Rounded(double value) => Math.Round(Math.Max(0, value), 3);
    }

    /// <summary>
    /// Reads the CPU counters. Time-sliced runs share the harness process, so each run is charged only for the CPU time
    /// used during its own time slices.
    /// </summary>
    private Timed ReadOwnShare()
    {
        var now = Read();
        return clock is SliceClock slices
            ? now with { Cpu = now.Cpu with { Generator = slices.Turns.ClientCpuSeconds(slices) } }
            : now;
    }

    private Timed Read()
    {
        lock (_lock)
        {
            var now = new Timed(read(), clock.NowNanos, clock.WallNanos);
            var window = now.Nanos - (_last ??= now).Nanos;
            if (window >= MinWindowNanos)
            {
                if (Between(_last.Cpu, now.Cpu, now.Nanos, now.WallNanos - _last.WallNanos) is { } row)
                {
                    _rows.Add(row with { WindowNs = window });
                }

                _last = now;
            }

            return now;
        }
    }

    private sealed record Timed(CpuReading Cpu, long Nanos, long WallNanos);
}
