using Testbed.Faults;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Runs.Verdicts;

/// <summary>Builds the part of the summary about failovers, and writes <c>failovers.csv</c>.</summary>
internal static class RunFailovers
{
    /// <summary>Returns null if no primary was killed, and no failover was asked for.</summary>
    public static FailoverMetrics? Of(
        int planned, Summary summary, RunFindings found, RunDirectory directory, DiskGuard disk)
    {
        var attempts = planned > 0 ? found.Failovers : OfKills(found, directory, disk);
        if (attempts.Count == 0 && planned == 0)
        {
            return null;
        }

        attempts = [.. attempts.Select(attempt => FailoverAnalysis.WithOutages(attempt, summary))];
        var losses = found.Check!.Losses;
        if (planned > 0 && losses.Values.Sum() == Downtime.LostWrites(summary))
        {
            attempts = FailoverAnalysis.WithLosses(attempts, losses);
        }

        disk.Try(() => CsvRows.Write(directory.FailoversPath, attempts.Select(FailoverRow.Of)));
        return new FailoverMetrics(planned, attempts);
    }

    private static IReadOnlyList<Failover> OfKills(RunFindings found, RunDirectory directory, DiskGuard disk)
    {
        var ids = found.Faults.Where(record => record is
        {
            TookEffect: true, Fault: { Phase: FaultPhase.Measured, Kind: { EndsNode: true, EndsAtOnce: false } },
        }).Select(record => record.Fault.Id).ToHashSet();
        var kills = (found.FaultRows ?? []).Where(row => ids.Contains(row.Id));
        return ids.Count == 0 ? [] : FailoverAnalysis.OfKills(kills, disk.Try(directory.ReadNodes) ?? []);
    }
}
