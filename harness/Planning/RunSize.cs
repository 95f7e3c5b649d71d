using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Options.Parts;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Planning;

/// <summary>
/// Estimates the memory and disk space that a run needs on the harness's machine. The constants are at the low end of
/// measured values, so that a run is rejected only if it is certain to fail.
/// </summary>
/// <param name="Records">The number of keys written. Each is read back at the end.</param>
/// <param name="Operations">The total number of operations, including the initial load and the final read.</param>
internal sealed record RunSize(LoadSettings Load, WorkloadSpec Workload, double Records, double Operations)
{
    private const int HistoryBytesPerOperation = 30;
    private const int ScratchBytesPerOperation = 15;
    private const int HistoryBytesPerScannedRecord = 4;
    private const int ScratchBytesPerScannedRecord = 25;
    private const int MemoryBytesPerTransaction = 200;
    private const int FailFastBytesPerKey = 120;

    /// <summary>The size of the scratch file needed to check a long history.</summary>
    public double ScratchBytes =>
        Workload.HasTransactions || Operations + ScannedRecords <= HistoryLimits.Default.OperationsInMemory
            ? 0 : (Operations * ScratchBytesPerOperation) + (ScannedRecords * ScratchBytesPerScannedRecord);

    public WritePlan Writes => new(Workload, (long)Records)
    {
        Shape = Load.Shape, Nanos = Load.ExpectedNanos, Retries = Load.Retries,
        FastClients = !Load.Shape.IsPaced || Load.Precondition > 0 ? Load.Clients : 0,
    };

    public double DiskBytes =>
        (Operations * HistoryBytesPerOperation) + (ScannedRecords * HistoryBytesPerScannedRecord) + ScratchBytes;

    /// <summary>
    /// The memory needed by the transaction checker or by <c>--fail-fast</c>. Both grow with the run.
    /// </summary>
    public double MemoryBytes
    {
        get
        {
            if (Workload.HasTransactions)
            {
                return Operations * MemoryBytesPerTransaction;
            }

            return Load.FailFast ? Records * FailFastBytesPerKey : 0;
        }
    }

    private double ScannedRecords
    {
        get
        {
            var scans = Math.Max(0, Operations - (2 * Records)) * Workload.ScanProportion / Workload.Weights.Sum();
            var length = Workload.ScanLength;
            var usual = length.Distribution == LengthDistribution.Uniform ? (length.Min + length.Max) / 2 : length.Min;
            return scans * Math.Min(usual, Workload.RecordCount / 2);
        }
    }

    /// <summary>
    /// Estimates the size of a run. At <c>--rate max</c> the operation count is unknown, so only the records are
    /// counted.
    /// </summary>
    public static RunSize Planned(LoadSettings load, WorkloadSpec workload, bool sharesRecords)
    {
        var offered = load.Shape.OperationsIn(load.ExpectedNanos);
        offered += load.Precondition;
        var insertShare = workload.Weights[(int)OperationType.Insert] / workload.Weights.Sum();
        var loadsNothing = workload.HasTransactions || sharesRecords;
        var loaded = loadsNothing ? 0 : workload.InsertCount;
        var records = loaded + Math.Floor(offered * insertShare);
        return new RunSize(load, workload, records, loaded + offered + records);
    }
}
