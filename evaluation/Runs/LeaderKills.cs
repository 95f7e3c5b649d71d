using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>Selects a run's kills by what its <see cref="RoleTimeline"/> says about them.</summary>
internal static class LeaderKills
{
    /// <summary>A successor may be seen this long after it took over, since the nodes are sampled in turn.</summary>
    private const long SampleAgeNanos = 500_000_000;

    public static IEnumerable<FaultRow> Of(RunData run) => Of(run, run.Roles());

    /// <summary>Returns whether a kill hit the leader, or null if there was no kill or no known leader.</summary>
    public static bool? AreIn(RunData run)
    {
        RoleTimeline roles = run.Roles();
        return Kills(run).Any() && roles.HasPrimary ? Of(run, roles).Any() : null;
    }

    /// <summary>
    /// Returns the kills during which no other node was seen to lead. Kills that left too few nodes for an election are
    /// omitted.
    /// </summary>
    public static IEnumerable<FaultRow> WithoutSuccessor(RunData run)
    {
        RoleTimeline roles = run.Roles();
        return
            from kill in Of(run, roles)
            let until = kill.HealRequestedNs
            let down = Kills(run).Count(each => each.AppliedNs < until && !(each.HealedNs < kill.AppliedNs))
            where until is not null && run.Manifest.MayTolerate(down)
            where roles.SuccessorOf(kill.Node, kill.AppliedNs!.Value, until!.Value + SampleAgeNanos) is null
            select kill;
    }

    private static IEnumerable<FaultRow> Of(RunData run, RoleTimeline roles) =>
        Kills(run).Where(kill => roles.WasPrimary(kill.Node, kill.AppliedNs!.Value));

    private static IEnumerable<FaultRow> Kills(RunData run) =>
        run.Faults.Where(row => row.Kind == FaultKinds.Kill.Name && row.AppliedNs is not null);
}
