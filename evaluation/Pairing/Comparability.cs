using System.Globalization;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>Whether two sets of runs may be compared.</summary>
/// <param name="Refusals">Differences that would make the comparison misleading. They block it unless the user forces
/// it.</param>
/// <param name="Cautions">Differences that only produce a warning.</param>
internal sealed record Comparability(IReadOnlyList<string> Refusals, IReadOnlyList<string> Cautions)
{
    /// <summary>
    /// Checks all runs against each other. A mismatch among the baseline runs or among the candidate runs matters as
    /// much as a mismatch between the two groups.
    /// </summary>
    /// <param name="areChosen">True if the runs were made for this comparison, so that differing options are
    /// intentional.</param>
    public static Comparability Of(
        IReadOnlyList<RunData> baseline, IReadOnlyList<RunData> candidate, bool areChosen = false)
    {
        List<string> refusals = [];
        List<string> cautions = [];
        RunData[] all = [.. baseline, .. candidate];
        Differ(areChosen ? cautions : refusals, all, "durability level", r => r.Manifest.Durability);
        RunData[] own = [.. all.Where(r => !r.Manifest.SystemFacts.HidesStored)];
        Differ(refusals, own, "node build", r => BuildWords.Of(r.Manifest.NodeBuild));
        if (!HaveOneWorkload(all))
        {
            Differ(areChosen ? cautions : refusals, all, "workload", r => r.Manifest.Workload);
        }

        Differ(cautions, all, "offered rate", r => r.Manifest.Load switch
        {
            { FixedRate: { } rate } => Units.Rate(rate),
            { HasStages: true } => r.Manifest.Options.GetValueOrDefault("rate", "stages"),
            _ => "closed loop",
        });
        Differ(cautions, all, "number of nodes", r =>
            r.Manifest.Nodes.ToString(CultureInfo.InvariantCulture));
        Differ(cautions, [.. all.Where(r => r.Manifest.Attached is not { Tolerance: null })], "tolerance", r =>
            r.Manifest.Tolerance.ToString(CultureInfo.InvariantCulture));
        IEnumerable<RunData> local = all.Where(r => r.Summary.Network is not { RoundTrips.Count: > 0 });
        if (NetworkText.UndelayedClients(local.SelectMany(r => r.PlannedFaults)) is { } undelayed)
        {
            cautions.Add(undelayed);
        }

        Differ(cautions, all, "cluster", r => r.Manifest.Cluster);
        Differ(cautions, [.. all.Where(r => r.Manifest.CodecKernel is not null)], "codec kernel", r =>
            r.Manifest.CodecKernel!);
        Differ(cautions, all, "commit", r => r.Manifest.Commit + (r.Manifest.Dirty ? " (dirty)" : ""));
        Differ(cautions, own, "node source", r => r.Manifest.NodeSource);
        foreach (IGrouping<string, RunData> store in all.GroupBy(r => r.Manifest.Strategy))
        {
            Differ(cautions, [.. store], $"program of {store.First().Manifest.SystemFacts.Title}", r =>
                $"{ProgramOf(r)} "
                + $"({RunWords.Version(r.Manifest) ?? "version not known"})");
        }

        Differ(cautions, all, "machine", r =>
            string.Join(", ", r.Manifest.Machine.OrderBy(p => p.Key, StringComparer.Ordinal)
            .Where(p => p.Key is "cpu" or "cores" or "host" or "hostname" or "os").Select(p => p.Value)));
        if (!areChosen)
        {
            cautions.AddRange(OtherDifferences([.. all.Select(r => r.Manifest)]));
        }

        Seeds(cautions, baseline, candidate);
        return new Comparability(refusals, [.. cautions, .. NotGood(all)]);
    }

    public static IEnumerable<string> NotGood(IEnumerable<RunData> runs) =>
        from run in runs
        let status = RunStatus.Of(run.Summary)
        where status.Look != Look.Good
        select $"{run.Manifest.RunId} is {status.Word}: {run.Summary.VerdictReason}";

    /// <summary>Names each difference between the runs' setups that has no sentence of its own.</summary>
    private static IEnumerable<string> OtherDifferences(Manifest[] runs)
    {
        IReadOnlyList<IReadOnlyDictionary<string, string>> setups = RunSetup.Of(runs);
        List<string> names = [.. RunSetup.Differences(setups).Except([.. RunSetup.OfCluster, "--rate"])];
        if (runs.DistinctBy(run => run.Strategy).Count() > 1)
        {
            names.Remove(RunSetup.Description);
        }
        else
        {
            names.AddRange(RunSetup.Differences(setups).Intersect([RunSetup.Code]));
        }

        foreach (string name in names)
        {
            IEnumerable<string> values =
                runs.Zip(setups, (run, setup) => setup.GetValueOrDefault(name) ?? DefaultOf(run, name));
            if (values.Distinct().ToList() is { Count: > 1 } distinct)
            {
                yield return $"{name} differs: {string.Join(" / ", distinct)}";
            }
        }
    }

    /// <summary>Returns the value that a run used for an entry which its setup omits, if the manifest has it.</summary>
    private static string DefaultOf(Manifest run, string name) => run.WorkloadProperties.GetValueOrDefault(name)
        ?? (run.Options.GetValueOrDefault(name.TrimStart('-')) is { Length: > 0 } value ? value : "default");

    /// <summary>Returns true if the runs are known to have the same workload, whatever its file is called.</summary>
    private static bool HaveOneWorkload(RunData[] runs) => runs.All(run => run.Manifest.Setup is not null)
        && !RunSetup.Differences([.. runs.Select(run => run.Manifest.Setup!)])
            .Any(name => runs.Any(run => run.Manifest.WorkloadProperties.ContainsKey(name)));

    private static void Differ(List<string> into, RunData[] runs, string what, Func<RunData, string> value)
    {
        string[] values = [.. runs.Select(value).Distinct(StringComparer.Ordinal)];
        if (values.Length > 1)
        {
            into.Add($"the {what} differs: {string.Join(" / ", values)}");
        }
    }

    private static void Seeds(
        List<string> cautions, IReadOnlyList<RunData> baseline, IReadOnlyList<RunData> candidate)
    {
        for (int i = 0; i < Math.Min(baseline.Count, candidate.Count); i++)
        {
            if (baseline[i].Manifest.Seed != candidate[i].Manifest.Seed)
            {
                cautions.Add("paired runs have different seeds, so they executed different operations");
                return;
            }
        }

        if (baseline.Count != candidate.Count)
        {
            cautions.Add($"{baseline.Count} baseline and {candidate.Count} candidate runs: only the first "
                + $"{Math.Min(baseline.Count, candidate.Count)} are paired");
        }
    }

    /// <summary>Returns the path of an external store's program, or the name of its image.</summary>
    private static string? ProgramOf(RunData run)
    {
        bool isImage = run.Manifest.SystemFacts.HidesStored && run.Manifest.ClusterFacts.ContainsKey("image");
        return run.Manifest.ClusterFacts.GetValueOrDefault(isImage ? "image" : "program");
    }
}
