using System.Globalization;
using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>Describes the setup that several runs share, their faults, and other load on the machine.</summary>
internal static class Conditions
{
    private const int MaxNamedCells = 2;

    public static string Of(ComparisonModel model)
    {
        // In rounds, the method counts the runs of each kind.
        string count = model.OnlyPair is { } pair ? ComparisonText.PairCount(pair) + "; "
            : model.Plan.RulesOfCells.Count == 0 ? Units.Count(model.AllRuns.Count(), "run") + "; " : "";
        return count + Of(model.Plan, [.. model.AllRuns]);
    }

    public static string Of(ComparisonPlan plan, IReadOnlyList<ComparedRun> runs)
    {
        IGrouping<int, ComparedRun>[] cells = [.. runs.Where(run => run.IsMain).GroupBy(run => run.Cell)];

        // The axes name what else differs, but a workload's file may set its records and rate unseen.
        IEnumerable<string> settings =
            from cell in cells
            from part in Shared(cell.Select(run => run.Analysis))
            where cells.Length == 1 || part != RunWords.Workload(cell.First().Run.Manifest) || !plan.VariesOnlyWorkload
            group ComparisonText.CellName(plan, cell.Key) by part into names
            let isShared = names.Count() == cells.Length
            where isShared || plan.VariesOnlyWorkload
            orderby isShared descending
            select names.Key + (isShared ? "" : $" in {Units.List(names)}");
        return string.Join("; ", settings.Concat(Incidents(plan, runs)));
    }

    public static string Of(IEnumerable<RunAnalysis> runs) => string.Join("; ", Shared(runs)
        .Concat(Incidents([.. runs.Select(run => new Entry(run.Run.Manifest.SystemFacts.Title, "", run))]))
        .Concat(Disturbance(runs)));

    /// <summary>Describes only what all runs have in common.</summary>
    public static string Setup(IEnumerable<RunAnalysis> runs) => string.Join("; ", Shared(runs));

    public static IEnumerable<string> Incidents(ComparisonPlan plan, IEnumerable<ComparedRun> runs)
    {
        Entry[] main =
        [
            .. from run in runs
               where run.IsMain
               let cell = string.Join(" and ", plan.Axes.Select((axis, i) => $"{axis.Option} {plan.ValueOf(run.Cell, i)}"))
               select new Entry(plan.SideOf(run), cell, run.Analysis),
        ];
        IEnumerable<KillWave> separate =
            runs.Where(run => !run.IsMain && run.Run.Round.HasKills).SelectMany(run => KillWave.Of(run.Run));
        return Incidents(main)
            .Concat(separate.Take(1).Select(wave => $"kills of {Units.Count(wave.Kills.Count, "node")} in separate rounds"))
            .Concat(Disturbance(runs.Where(run => run.Counts).Select(run => run.Analysis)));
    }

    private static IEnumerable<string> Shared(IEnumerable<RunAnalysis> runs)
    {
        Manifest[] all = [.. runs.Select(run => run.Run.Manifest)];
        string[] codes =
            [.. all.Where(m => m.SystemFacts.Redundancy == Redundancy.ErasureCoding)
                .Select(m => RunWords.Store(m)).Distinct()];
        return all.Select(Parts).Aggregate((common, next) => common.Intersect(next))
            .Concat(codes.Length == 1 ? codes : []).Where(part => part.Length > 0);

        static IEnumerable<string> Parts(Manifest m) =>
        [
            m.Nodes == 0 ? "" : Units.Count(m.Nodes, "node"), RunWords.Workload(m),
            long.TryParse(m.WorkloadProperties.GetValueOrDefault("recordcount"), CultureInfo.InvariantCulture, out long count)
                ? Units.Count(count, "record") : "",
            BytePrediction.ValueBytes(m) is int bytes ? $"values of {Units.Size(bytes)}" : "",
            .. RunWords.Conditions(m).Split(" · "),
            m.Machine.GetValueOrDefault("cores") is { } cores ? cores + " CPUs" : "",
            m.NodeBuild.Length > 0 ? $"nodes {BuildWords.Of(m.NodeBuild)}" : "",
        ];
    }

    private static IEnumerable<string> Incidents(Entry[] runs)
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
    }

    private static IEnumerable<string> Disturbance(IEnumerable<RunAnalysis> runs) =>
        runs.Count(run => run.Run.Summary.IsDisturbed) is > 0 and int disturbed
            ? [$"machine disturbed in {Units.Count(disturbed)} of {Units.Count(runs.Count(), "run")}"] : [];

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

    private sealed record Entry(string Side, string Cell, RunAnalysis Run)
    {
        public IEnumerable<string> Kinds =>
            Run.Run.Faults.Where(row => row.AppliedNs is not null).Select(row => row.Kind);

        /// <summary>A round with kills repeats one wave, so only that counts.</summary>
        public int Kills => Run.Run.Round.HasKills ? KillWave.Of(Run.Run).FirstOrDefault()?.Kills.Count ?? 0
            : Kinds.Count(kind => kind == FaultKinds.Kill.Name);

        public int Primaries { get; } =
            LeaderKills.Of(Run.Run).Take(Run.Run.Round.HasKills ? 1 : int.MaxValue).Count();
    }
}
