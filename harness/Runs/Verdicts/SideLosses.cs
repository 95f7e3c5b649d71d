using Testbed.Harness.Load;
using Testbed.Results;

namespace Testbed.Harness.Runs.Verdicts;

/// <summary>Finds out how many of a run's lost writes had used a new connection, and how many the kept one.</summary>
internal static class SideLosses
{
    public static SideWriteMetrics? AddTo(SideWriteMetrics? writes, bool isKept, RunFindings found, DiskGuard disk) =>
        writes is null ? null : writes with { Lost = Count(isKept, found, disk) };

    /// <summary>Returns null if that is unknown.</summary>
    private static long? Count(bool isKept, RunFindings found, DiskGuard disk)
    {
        if (found.Check!.Result.Counts.LostWrites == 0)
        {
            return found.ReadBack is { UnansweredKeys: 0 } && found.Check.Missing is null ? 0 : null;
        }

        if (found.History is not { Transactions: null } history)
        {
            return null;
        }

        var own = history.Operations.Where(operation => operation.Key >= SideWrites.FirstKey)
            .Where(operation => (found.KeptLog?.Keys.Contains(operation.Key) ?? false) == isKept);
        return disk.Try(() => HistoryCheck.Run(own))?.Result.Counts.LostWrites;
    }
}
