using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Uses the sampled roles to find the kills that hit a leader, and those that led to no failover.</summary>
internal static class LeaderKills
{
    /// <summary>Nodes are sampled in turn, and all rows get the time of the last, so a role can be this old.</summary>
    private const long SampleAgeNanos = 500_000_000;

    public static IEnumerable<FaultRow> Of(RunData run) =>
        Kills(run).Where(kill => Leaders(run).LastOrDefault(row => row.TNs <= kill.AppliedNs)?.Node == kill.Node);

    /// <summary>Returns whether a kill hit the leader, or null if there was no kill or no known leader.</summary>
    public static bool? AreIn(RunData run) => Kills(run).Any() && Leaders(run).Any() ? Of(run).Any() : null;

    /// <summary>
    /// Returns the kills during which no other node was seen to lead. Kills that left too few nodes for an election are
    /// omitted.
    /// </summary>
    public static IEnumerable<FaultRow> WithoutSuccessor(RunData run) =>
        from kill in Of(run)
        let down = Kills(run).Count(each => each.AppliedNs < kill.HealRequestedNs && !(each.HealedNs < kill.AppliedNs))
        where kill.HealRequestedNs is not null && run.Manifest.MayTolerate(down)
        let until = kill.HealRequestedNs + SampleAgeNanos
        where !Leaders(run).Any(row => row.Node != kill.Node && row.TNs > kill.AppliedNs && row.TNs <= until)
        select kill;

    private static IEnumerable<FaultRow> Kills(RunData run) =>
        run.Faults.Where(row => row.Kind == FaultKinds.Kill.Name && row.AppliedNs is not null);

    private static IEnumerable<NodeRow> Leaders(RunData run) => run.Nodes.Where(row => row.Role == "leader");
}
