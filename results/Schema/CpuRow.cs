using CsvHelper;

namespace Testbed.Results;

/// <summary>A row of <c>cpu.csv</c>: the machine's CPU usage, in CPUs, in the window that ends at <c>TNs</c>.</summary>
/// <param name="Cpus">The number of CPUs available to the run.</param>
/// <param name="RunCpus">Usage by the harness and every process it started. Empty if <c>OtherCpus</c> is empty.</param>
/// <param name="OtherCpus">Usage by other programs. Empty if they cannot be distinguished from the nodes.</param>
/// <param name="StolenCpus">Steal time, which the host withheld from this virtual machine.</param>
[CsvRecord]
public sealed partial record CpuRow(
    [CsvColumn("t_ns")] long TNs,
    [CsvColumn("window_ns")] long WindowNs,
    [CsvColumn("cpus")] double Cpus,
    [CsvColumn("run_cpus")] double? RunCpus,
    [CsvColumn("other_cpus")] double? OtherCpus,
    [CsvColumn("stolen_cpus")] double StolenCpus,
    [CsvColumn("idle_cpus")] double IdleCpus);
