using CsvHelper;

namespace Testbed.Results;

/// <summary>A row of <c>cpu.csv</c>: who had the machine's CPUs in the window that ends at a time, in CPUs.</summary>
/// <param name="Cpus">Those that the run may use.</param>
/// <param name="RunCpus">The harness and all that it started; empty with the next.</param>
/// <param name="OtherCpus">Other programs; empty where they cannot be told from the nodes.</param>
/// <param name="StolenCpus">Withheld by the host of a virtual machine.</param>
[CsvRecord]
public sealed partial record CpuRow(
    [CsvColumn("t_ns")] long TNs,
    [CsvColumn("window_ns")] long WindowNs,
    [CsvColumn("cpus")] double Cpus,
    [CsvColumn("run_cpus")] double? RunCpus,
    [CsvColumn("other_cpus")] double? OtherCpus,
    [CsvColumn("stolen_cpus")] double StolenCpus,
    [CsvColumn("idle_cpus")] double IdleCpus);
