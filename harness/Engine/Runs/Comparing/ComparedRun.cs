using System.Globalization;
using Testbed.Faults;
using Testbed.Harness.Systems;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Runs.Comparing;

/// <summary>
/// The arguments with which <c>run</c> makes one run of a comparison again: the manifest of each run names
/// those, for the comparison's own would make them all.
/// </summary>
internal static class ComparedRun
{
    // Options with a value that only compare or gate has, or that each run has for itself.
    private static readonly string[] OfComparison =
    [
        "--strategies", "--systems", "--repeat", "--value-size", "--seed", "--node-programs", "--fail-on",
        "--strategy", "--baseline", "--candidate", "--budget", "--allow", "--test-slow",
    ];

    /// <summary>The arguments; without a seed, which whoever shows them adds.</summary>
    public static IReadOnlyList<string> Arguments(CompareOptions options, RunOptions run)
    {
        List<string> words = ["run", "--strategy", run.System.SourceFile ?? run.Strategy];
        var isCoded = run.System.Facts.IsCoded;
        words.AddRange(Without(options.Argv.Skip(1),
        [
            .. OfComparison, .. isCoded ? [] : (string[])["--code"],

            // What run refuses beside this strategy.
            .. KnownSystems.Options.Except(run.System.Options).Select(option => option.Name),
            .. run.System.IsOwn ? [] : (string[])["--node-program"],
        ]));
        Add("--durability", run.Durability, run.Durability != run.System.UsualLevel);
        Add("--nodes", run.Nodes, run.Nodes != new RunOptions().Nodes && !isCoded);
        Add("--value-size", run.ValueBytes ?? 0, run.ValueBytes is not null);
        Add("--node-program", run.NodeProgram ?? "", options.NodePrograms.Count > 0);
        if (options.Cells.Count > 1)
        {
            // The defaults of a sweep are not those of a run.
            Add("--workload", run.Workload);
            Add("--duration", $"{run.DurationNanos / 1_000_000}ms");
            Add("--warmup", $"{run.WarmupNanos / 1_000_000}ms");
            Add("--records", run.Records ?? 0, run.Records is not null);
            Add("--rate", run.RatePerSecond ?? 0, run.RatePerSecond is not null);
            Add("--kill", run.Faults.Kill, run.Faults.Kill > 0);
            Add("--kill-role", run.Faults.KillRole, run.Faults.KillRole != FaultRequest.None.KillRole);
            Add("--max-lag", $"{run.MaxLagNanos / 1_000_000}ms", run.MaxLagNanos != new RunOptions().MaxLagNanos);
        }

        return words;

        void Add(string option, object value, bool isKnown = true)
        {
            if (isKnown && !words.Any(w => AgainCommand.IsOption(w, option)))
            {
                words.Add(option);
                words.Add(Convert.ToString(value, CultureInfo.InvariantCulture)!);
            }
        }
    }

    /// <summary>
    /// A manifest whose arguments make its run alone. Those of runs that a comparison of 2abd54a made are the
    /// comparison's.
    /// </summary>
    public static Manifest Alone(Manifest manifest)
    {
        if (manifest.Argv is not ["compare", ..])
        {
            return manifest;
        }

        var run = new RunOptions
        {
            Strategy = manifest.Strategy,
            Nodes = manifest.Nodes,
            ValueBytes = (int?)Number(manifest.WorkloadProperties, "valuesize"),
            Workload = manifest.Options.GetValueOrDefault("workload", "b"),
            DurationNanos = Number(manifest.Options, "duration_ns") ?? new RunOptions().DurationNanos,
            WarmupNanos = Number(manifest.Options, "warmup_ns") ?? new RunOptions().WarmupNanos,
            Records = Number(manifest.WorkloadProperties, "recordcount"),
            RatePerSecond = manifest.OfferedRate,
        };

        // The defaults of a sweep are not those of a run: all is said, as for the cells of one.
        var options = new CompareOptions { Argv = manifest.Argv, Cells = [run, run] };
        return manifest with { Argv = Arguments(options, run) };
    }

    private static long? Number(IReadOnlyDictionary<string, string> texts, string name) =>
        long.TryParse(texts.GetValueOrDefault(name), CultureInfo.InvariantCulture, out var number)
            ? number : null;

    /// <summary>Arguments without some options and their values.</summary>
    internal static IEnumerable<string> Without(IEnumerable<string> words, IReadOnlyList<string> options)
    {
        var isValue = false;
        foreach (var word in words)
        {
            var isOption = options.Any(o => AgainCommand.IsOption(word, o));
            if (!isValue && !isOption && word is not ("--force" or "--test-chatter"))
            {
                yield return word;
            }

            isValue = isOption && options.Contains(word);
        }
    }
}
