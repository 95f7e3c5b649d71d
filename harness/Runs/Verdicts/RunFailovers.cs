using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Harness.Runs.Verdicts;

/// <summary>Builds the part of the summary about failovers, and writes <c>failovers.csv</c>.</summary>
internal static class RunFailovers
{
    /// <summary>Returns null if no primary was killed, and no failover was asked for.</summary>
    public static FailoverMetrics? Of(
        int planned, RoleRules rules, Summary summary, RunFindings found, RunDirectory directory, DiskGuard disk)
    {
        var attempts = planned > 0 ? found.Failovers : OfKills(rules, found);
        if (attempts.Count == 0 && planned == 0)
        {
            return null;
        }

        var faults = found.FaultRows ?? [];
        attempts = [.. attempts.Select(attempt => FailoverAnalysis.WithLateSuccessor(attempt, found.Roles, faults))];
        attempts = [.. attempts.Select(attempt => FailoverAnalysis.WithOutages(attempt, summary))];
        if (planned == 0)
        {
            attempts = [.. attempts.Where(attempt => !WasBridged(attempt, summary, faults))];
        }

        var losses = found.Check!.Losses;
        if (planned > 0 && losses.Values.Sum() == Downtime.LostWrites(summary))
        {
            attempts = FailoverAnalysis.WithLosses(attempts, losses);
        }

        var rows = attempts.Select(attempt => FailoverRow.Of(attempt, found.App?.RecoveryFrom(attempt.FaultId)));
        disk.Try(() => CsvRows.Write(directory.FailoversPath, rows));
        return attempts.Count == 0 && planned == 0 ? null : new FailoverMetrics(planned, attempts);
    }

    /// <summary>Writes <c>roles.csv</c>, and returns the split brains, or null if there were none.</summary>
    public static IReadOnlyList<SplitBrain>? SplitBrainsOf(
        RoleRules rules, RunFindings found, RunDirectory directory, DiskGuard disk)
    {
        disk.Try(() => CsvRows.Write(directory.RolesPath, found.Roles.Spans.Select(RoleRow.Of)));

        // A cache may evict any key, and other runs may overwrite those of a data set.
        var history = found.History is { AllowsMisses: false, DataSet: null } own ? own.Parts : [];
        if (disk.Try(() => SplitBrains.Find(found.Roles, rules, history)) is not [_, ..] splits)
        {
            return null;
        }

        var cuts = (found.FaultRows ?? []).Where(row => row.Kind == FaultKinds.Partition.Name);
        var anomalies = found.Check!.Anomalies;
        return [.. splits.Select(split => SplitBrains.WithHarm(split, found.Roles, rules, cuts, anomalies))];
    }

    /// <summary>
    /// Returns true if writes resumed before the restart although no role changed, as when a proxy switches to a
    /// writable replica. It would then be wrong to say that nobody took over.
    /// </summary>
    private static bool WasBridged(Failover attempt, Summary summary, IEnumerable<FaultRow> faults)
    {
        var restart = faults.FirstOrDefault(row => row.Id == attempt.FaultId)?.HealRequestedNs;
        var outages = attempt.Outages.Select(index => summary.Outages![index]).ToList();
        return attempt.Outcome == FailoverOutcome.NobodyTookOver && outages.TrueForAll(each => !each.IsPartial)
            && outages.Exists(each => each.HasEnded && each.EndNs + Outage.CalmNanos < restart);
    }

    private static IReadOnlyList<Failover> OfKills(RoleRules rules, RunFindings found)
    {
        var ids = found.Faults.Where(record => record is
        {
            TookEffect: true, Fault: { Phase: FaultPhase.Measured, Kind: { EndsNode: true } kind },
        } && (!kind.EndsAtOnce || kind == FaultKinds.Delete)).Select(record => record.Fault.Id).ToHashSet();
        var kills = (found.FaultRows ?? []).Where(row => ids.Contains(row.Id)).ToDictionary(row => row.Id);
        return
        [
            .. FailoverAnalysis.OfFaults(kills.Values, found.Roles).Select(each => FailoverAnalysis.WithUnasked(
                each, found.Roles, kills[each.FaultId].HealRequestedNs ?? long.MaxValue, rules.HidesMembers)),
        ];
    }
}
