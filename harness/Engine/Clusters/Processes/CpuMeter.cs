namespace Testbed.Harness.Clusters.Processes;

/// <summary>CPU seconds so far; only differences mean something.</summary>
/// <param name="Generator">The harness, and what it started besides the cluster.</param>
/// <param name="Proxy">Null: no link proxy is seen.</param>
/// <param name="Run">These and the store; null where its processes are not seen.</param>
/// <param name="Machine">Null where the system does not tell.</param>
internal sealed record CpuReading(double Generator, double? Proxy, double? Run, MachineCpu? Machine)
{
    /// <summary>What the harness has started besides the cluster.</summary>
    public IReadOnlyList<int> OtherProcesses { get; init; } = [];
}

/// <summary>Reads what a run and its machine have used. From one thread at a time.</summary>
/// <param name="roleOf">Names the cluster's processes, where they are this machine's.</param>
internal sealed class CpuMeter(Func<ProcessStat, ProcessRole?>? roleOf = null)
{
    private readonly CpuLedger _ledger = new(Environment.ProcessId, roleOf ?? (_ => null));
    private readonly ProcessListing _listing = new();
    private readonly Func<MachineCpu?> _machine = MachineCpu.Reader(ProcessStat.TextOf);

    public CpuReading Read()
    {
        // In a container the harness may be the first process, which no tree looks at.
        _ledger.Look(_listing.Recent().Union([Environment.ProcessId]), ProcessStat.Read);
        var generator = Environment.CpuUsage.TotalTime.TotalSeconds + (Seconds(ProcessRole.Generator) ?? 0);
        var proxy = Seconds(ProcessRole.LinkProxy);
        return new CpuReading(
            generator, proxy, _ledger.SawStore ? generator + (proxy ?? 0) + Seconds(ProcessRole.Store) : null,
            _machine())
        {
            OtherProcesses = _ledger.Pids(ProcessRole.Generator),
        };
    }

    private double? Seconds(ProcessRole role) => _ledger.Ticks(role) / UnixSignal.ClockTicksPerSecond;
}
