using Testbed.Harness.Load;
using Testbed.Results;

namespace Testbed.Harness.Runs.Verdicts;

/// <summary>Finds out how many of a run's lost writes had used a new connection.</summary>
internal static class FreshLosses
{
    /// <summary>Returns null if that is unknown.</summary>
    public static long? Count(History? history, HistoryCheck check, ReadBackMetrics? readBack, DiskGuard disk)
    {
        if (check.Result.Counts.LostWrites == 0)
        {
            return readBack is { UnansweredKeys: 0 } && check.Missing is null ? 0 : null;
        }

        if (history is not { Transactions: null })
        {
            return null;
        }

        var fresh = history.Operations.Where(operation => operation.Key >= FreshWriter.FirstKey);
        return disk.Try(() => HistoryCheck.Run(fresh))?.Result.Counts.LostWrites;
    }
}
