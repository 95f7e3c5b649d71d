using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Runs.Planning;

/// <summary>
/// What a run of some length takes of the harness's machine. The figures are at the low end of what was measured, so
/// that only a run that must fail is refused.
/// </summary>
/// <param name="Records">The keys that are written, each of which is read in the end.</param>
/// <param name="Operations">All operations, with those that load and read back the records.</param>
internal sealed record RunSize(RunOptions Options, WorkloadSpec Workload, double Records, double Operations)
{
    private const int HistoryBytesPerOperation = 30;
    private const int ScratchBytesPerOperation = 15;
    private const int MemoryBytesPerTransaction = 200;
    private const int FailFastBytesPerKey = 120;

    /// <summary>The scratch file in which a long history is checked.</summary>
    public double ScratchBytes => Workload.HasTransactions || Operations <= HistoryLimits.Default.OperationsInMemory
        ? 0 : Operations * ScratchBytesPerOperation;

    public double DiskBytes => (Operations * HistoryBytesPerOperation) + ScratchBytes;

    /// <summary>The memory of the two checks that grow with a run: of transactions, and <c>--fail-fast</c>.</summary>
    public double MemoryBytes
    {
        get
        {
            if (Workload.HasTransactions)
            {
                return Operations * MemoryBytesPerTransaction;
            }

            return Options.FailFast ? Records * FailFastBytesPerKey : 0;
        }
    }

    /// <summary>At <c>--rate max</c> the length is not known, and only the records count.</summary>
    public static RunSize Planned(RunOptions options, WorkloadSpec workload)
    {
        var offered = (options.RatePerSecond ?? 0) * (options.WarmupNanos + options.DurationNanos) / 1e9;
        offered += options.Precondition;
        var insertShare = workload.Weights[(int)OperationType.Insert] / workload.Weights.Sum();
        var loaded = workload.HasTransactions ? 0 : workload.InsertCount;
        var records = loaded + Math.Floor(offered * insertShare);
        return new RunSize(options, workload, records, loaded + offered + records);
    }
}
