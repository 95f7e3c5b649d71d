using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>
/// Assigns finished runs to curves. Runs share a curve if they differ only in their load, and a curve is labelled with
/// its store and with the settings that distinguish it from the store's other curves.
/// </summary>
internal static class CurveLabels
{
    /// <summary>The entries of a setup that may change along a curve, or are read from other fields.</summary>
    private static readonly string[] Ignored =
    [
        "--rate", "--clients", "--duration", "--warmup", "--data-set", "--setting", "--client-setting", "insertcount",
        RunSetup.Store, "--nodes", "--durability", "--cluster",
    ];

    /// <summary>The options that are not part of a setup, but give runs a curve of their own.</summary>
    private static readonly string[] OfSubject = [.. RunSetup.Subjects.Except(["--seed", .. Ignored])];

    /// <summary>Labels the runs, except those of the special rounds of a comparison or gate.</summary>
    /// <param name="runs">The runs, each with the name of the argument that it came from.</param>
    public static IEnumerable<(string Label, RunAnalysis Run)> Of(IReadOnlyList<(string Source, RunAnalysis Run)> runs)
    {
        runs = [.. runs.Where(each => each.Run.Run.Round.IsMain)];
        ILookup<(string, string), Dictionary<string, string>> settings =
            runs.ToLookup(each => StoreAndWorkload(each.Run), each => SettingsOf(each.Run.Run.Manifest));
        foreach (var alike in runs.GroupBy(each => (Label: LabelOf(each.Run), each.Run.Run.Manifest.Workload)))
        {
            // Two sweeps with equal options stay apart, because the server may have been changed between them.
            int sweeps = alike.GroupBy(each => each.Source, each => OfferedLoad.Of(each.Run.Run.Manifest))
                .Count(loads => loads.Distinct().Count() > 1);
            foreach ((string source, RunAnalysis run) in alike)
            {
                yield return (sweeps > 1 ? $"{alike.Key.Label}, {source}" : alike.Key.Label, run);
            }
        }

        string LabelOf(RunAnalysis run)
        {
            IEnumerable<Dictionary<string, string>> others = settings[StoreAndWorkload(run)];
            IEnumerable<string> differences = SettingsOf(run.Run.Manifest)
                .Where(own => others.Any(other => other.GetValueOrDefault(own.Key) != own.Value))
                .OrderBy(own => own.Key, StringComparer.Ordinal).Select(own => $"{own.Key} {own.Value}");
            return string.Join(", ", differences.Prepend(run.Run.Manifest.SystemFacts.Title));
        }
    }

    private static (string, string) StoreAndWorkload(RunAnalysis run) =>
        (run.Run.Manifest.SystemFacts.Title, run.Run.Manifest.Workload);

    private static Dictionary<string, string> SettingsOf(Manifest m)
    {
        IEnumerable<KeyValuePair<string, string>> setup = RunSetup.Requested(m).ExceptBy(Ignored, pair => pair.Key);
        Dictionary<string, string> settings = new(setup.ToDictionary(p => p.Key.TrimStart('-'), p => p.Value))
        {
            ["system"] = m.Strategy,
            ["description"] = Path.GetFileName(m.Options.GetValueOrDefault("system_file", "")),
            ["version"] = RunWords.Version(m) ?? m.NodeSource,
            ["build"] = m.NodeBuild,
            ["nodes"] = Units.Count(m.Nodes),
            ["at"] = m.Options.GetValueOrDefault("attach_to", ""),
            ["durability"] = m.Durability,
            ["cluster"] = m.Cluster,
            ["rate"] = m.Load.IsPaced ? "fixed" : "max",
        };
        foreach (string option in OfSubject.Select(name => name.TrimStart('-')))
        {
            settings[option] = string.Join(' ', m.Spec?.GetValueOrDefault(option) ?? []);
        }

        // These are the settings of the nodes and of the client, including those from a URL.
        foreach (string[] pair in m.Options.GetValueOrDefault("settings", "").Split(", ").Select(each => each.Split('=', 2)))
        {
            settings[pair[0]] = pair[^1];
        }

        return settings.Where(pair => pair.Value.Length > 0).ToDictionary();
    }
}
