using Testbed.Faults;

namespace Testbed.Reports;

/// <summary>Describes the faults of several runs, whom their kills hit, and other load on the machine.</summary>
internal static class SweepIncidents
{
    private const int MaxNamedCells = 2;

    public static IEnumerable<string> Of(IEnumerable<Findings> runs) =>
        Of([.. runs.Select(run => new Entry(run.Run.Manifest.SystemFacts.Title, "", run))]);

    public static IEnumerable<string> Of(SweepPlan plan, IEnumerable<SweepRun> runs) => Of(
    [
        .. from run in runs
           where run.IsMain
           let side = plan.Sides.Count > 1 ? plan.Sides[run.Side] : run.Run.Manifest.SystemFacts.Title
           let cell = string.Join(" and ", plan.Axes.Select((axis, i) => $"{axis.Option} {plan.ValueOf(run.Cell, i)}"))
           select new Entry(side, cell, run.Findings),
    ]);

    private static IEnumerable<string> Of(Entry[] runs)
    {
        string[] losses =
            [.. runs.Where(run => run.Kills > 0).GroupBy(run => run.Side, (side, own) => $"{side} lost {Victims([.. own])}")];
        if (losses.Length > 0)
        {
            yield return "kills: " + string.Join(", ", losses);
        }

        string[] others = [.. runs.SelectMany(run => run.Kinds).Distinct().Where(kind => kind != FaultKinds.Kill.Name)];
        if (others.Length > 0)
        {
            yield return (losses.Length > 0 ? "other faults: " : "faults: ") + string.Join(", ", others);
        }

        if (runs.Count(run => run.Run.Run.Summary.IsDisturbed) is > 0 and int disturbed)
        {
            yield return $"machine disturbed in {Units.Count(disturbed)} of {Units.Count(runs.Length, "run")}";
        }
    }

    /// <param name="runs">The runs of one side that had kills.</param>
    private static string Victims(Entry[] runs)
    {
        int most = runs.Max(run => run.Kills);
        string bound = runs.All(run => run.Kills == most) ? "" : "up to ";
        Entry[] failovers = Array.FindAll(runs, run => run.Primaries > 0);
        bool areRolesKnown = runs.All(run => LeaderKills.AreIn(run.Run.Run) is not null);
        if (failovers.Length == 0)
        {
            return bound + Units.Count(most, areRolesKnown ? "replica" : "node");
        }

        if (runs.All(run => run.Primaries == 1 && run.Kills == most))
        {
            return most == 1 ? "its primary" : $"its primary and {Units.Count(most - 1, "replica")}";
        }

        string[] cells = [.. failovers.Select(run => run.Cell).Distinct()];
        bool isByCell = cells.Length <= MaxNamedCells && runs.Any(run => !cells.Contains(run.Cell));
        return $"{bound}{Units.Count(most, "node")} (a primary in {Units.Count(failovers.Length)} of "
            + $"{Units.Count(runs.Length, "run")}{(isByCell ? ", with " + string.Join(" or ", cells) : "")})";
    }

    private sealed record Entry(string Side, string Cell, Findings Run)
    {
        public IEnumerable<string> Kinds =>
            Run.Run.Faults.Where(row => row.AppliedNs is not null).Select(row => row.Kind);

        public int Kills => Kinds.Count(kind => kind == FaultKinds.Kill.Name);

        public int Primaries { get; } = LeaderKills.Of(Run.Run).Count();
    }
}
