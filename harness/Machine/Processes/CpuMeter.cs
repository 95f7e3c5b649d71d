namespace Testbed.Harness.Machine.Processes;

/// <summary>Cumulative CPU seconds. Only differences between readings are meaningful.</summary>
/// <param name="Generator">The CPU time of the harness and its child processes, excluding the cluster.</param>
/// <param name="Proxy">The CPU time of the link proxy, or null if no proxy process was found.</param>
/// <param name="Run">The total CPU time of the run, including the store, or null if the store's processes were not
/// found.</param>
/// <param name="Machine">The machine-wide CPU times, or null if the OS does not report them.</param>
internal sealed record CpuReading(double Generator, double? Proxy, double? Run, MachineCpu? Machine)
{
    /// <summary>The pids of processes that the harness started outside the cluster.</summary>
    public IReadOnlyList<int> OtherProcesses { get; init; } = [];
}

/// <summary>Measures the CPU usage of a run and of its machine. Not thread-safe.</summary>
/// <param name="roleOf">Identifies the cluster's processes, if they run on this machine.</param>
internal sealed class CpuMeter(Func<ProcessStat, ProcessRole?>? roleOf = null)
{
    private readonly CpuLedger _ledger = new(Environment.ProcessId, roleOf ?? (_ => null));
    private readonly ProcessListing _listing = new();
    private readonly Func<MachineCpu?> _machine = MachineCpu.Reader(ProcessStat.TextOf);

    public CpuReading Read()
    {
        // Add the harness explicitly, because in a container it may be pid 1, which the process list omits.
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
