using System.CommandLine;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores;
using Testbed.Operations;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>docs</c>: prints the pages of docs/reference that are generated from the code.</summary>
internal static class DocsCommand
{
    private const string Conventions = """
        `harness` is the [installed](../start/install.md) command; in a clone, type `./harness.sh` (`harness.cmd` on Windows).
        Each option is described once, at the first command that takes it. See also [exit codes](verdicts.md#exit-codes).

        ## Values

        | kind | examples | rule |
        |---|---|---|
        | size | `1000`, `2,000`, `1K`, `"1 KiB"`, `1KB` | K, M, G, KiB, MiB and GiB are powers of 1,024; KB, MB and GB of 1,000 |
        | count, rate | `2000`, `2,000`, `2k`, `1.5M` | k and M are powers of 1,000 |
        | time | `500ms`, `30s`, `1m30s`, `30` | seconds by default; latency thresholds need a unit |
        | run | `latest`, a directory, a run's name, a `--label` | a label means its newest run |

        Case does not matter. `1,5` is ambiguous and is refused, as is `2.000` for a size or a count.

        ## Options files

            TESTBED_RATE=500 harness run --options nightly.options

        An options file has one option per line (`rate=500` or `rate: 500`, `#` for comments), or is one JSON object. Quotes are
        removed only if they enclose the whole value. The command line overrides [environment variables](environment.md), which override the file. A value also overrides conflicting
        options from those sources. Thresholds, `--fail-on`, `--allow` and workload properties accumulate. `--dry-run` and `manifest.json` say
        where each value came from. With an external store, every option takes effect or is refused.
        """;

    private static readonly ClusterKind[] Clusters = [ClusterKind.Process, ClusterKind.Docker, ClusterKind.Kubernetes];

    /// <summary>Creates the command, which is hidden from the help.</summary>
    public static CliCommand Create(CliContext context)
    {
        CliCommand Page(string name, string file, string title, Func<Command, IEnumerable<string>> lines) =>
            new CliCommand(name, $"Prints docs/reference/{file}.", $"harness docs {name}").Does((parse, _) =>
            {
                context.Out.Write($"# {title}\n\n<!-- harness docs {name} > docs/reference/{file} -->\n\n");
                context.Out.Write(string.Join('\n', lines(parse.RootCommandResult.Command)) + "\n");
                return ExitCodes.Ok;
            });

        return new CliCommand("docs", "Prints the generated pages of the manual.", "harness docs cli") { Hidden = true }.With(
            Page("cli", "cli.md", "Command line", root => [Conventions, .. Commands(root, []), .. Shorthands(root)]),
            Page("faults", "faults.md", "Faults", _ => Faults()),
            Page("limits", "thresholds.md", "Metrics for thresholds", _ => Thresholds()));
    }

    private static IEnumerable<string> Commands(Command parent, HashSet<string> described)
    {
        foreach (var command in parent.Subcommands.Where(each => !each.Hidden))
        {
            if (command.Action is not null)
            {
                yield return $"\n## {HelpText.Path(command)}\n\n{Text(command.Description)}\n";
                foreach (var argument in command.Arguments.Where(each => !each.Hidden))
                {
                    yield return $"- `{argument.HelpName ?? argument.Name}`: {Text(argument.Description)}";
                }

                List<string> known = [];
                foreach (var option in command.Options.Where(each => !each.Hidden))
                {
                    var line = Line(option);
                    if (described.Add(line))
                    {
                        yield return line;
                    }
                    else
                    {
                        known.Add(HelpText.MainName(option));
                    }
                }

                if (known.Count > 0)
                {
                    yield return $"- Also {Known(parent, known)}.";
                }
            }

            foreach (var line in Commands(command, described))
            {
                yield return line;
            }
        }
    }

    private static IEnumerable<string> Shorthands(Command root) =>
    [
        "\n## Other spellings\n\nThe help omits these options, because `--fault`, `--limit` and `--node-program` do the same.\n",
        .. from option in root.Subcommands.Single(command => command.Name == "run").Options
           where Flags.Shorthands.Any(flag => flag.Name == option.Name)
           select Line(option),
    ];

    private static string Line(Option option) => $"- `{HelpText.Names(option)}`: {Text(HelpText.Describe(option))}";

    /// <summary>Lists the options by name, or as "the options of run, except ..." if that is shorter.</summary>
    private static string Known(Command parent, List<string> known)
    {
        var ofRun = parent.Subcommands.FirstOrDefault(command => command.Name == "run")?.Options
            .Where(option => !option.Hidden).Select(HelpText.MainName).ToList() ?? [];
        List<string> others = [.. ofRun.Except(known)];
        return ofRun.Count == 0 || others.Count >= known.Count ? Code(known)
            : string.Concat(known.Except(ofRun).Select(name => $"`{name}`, ")) + "the options of `run`"
                + (others.Count == 0 ? "" : $", except {Code(others)}");
    }

    private static IEnumerable<string> Faults()
    {
        SystemDescription[] systems = [.. KnownSystems.All, KnownSystems.Of("etcd")];
        yield return """
            The [fault injection guide](../guides/fault-injection.md) shows how to schedule faults.

            ## Support matrix

            Each cell names the kinds of cluster in which the fault works on Linux. An attached cluster needs
            [its containers](../guides/failover.md#kill-the-primary-in-your-containers) or [your own commands](../guides/failover.md#inject-faults-with-your-own-commands). Faults on the
            links of an external store in Docker need `{reach}` or `{peers}` in its [description](description.md).
            Your own Pods also have the fault [`delete`](../guides/pods.md#choose-the-fault).

            """;
        yield return Row(["fault", .. KnownSystems.All.Select(system => system.Facts.Title), "external stores"]);
        yield return "|---" + string.Concat(systems.Select(_ => "|---")) + "|";
        foreach (var kinds in FaultKinds.All.GroupBy(kind => Row(systems.Select(system => Support(kind, system)))))
        {
            yield return $"| {Code(kinds.Select(kind => kind.Name))} {kinds.Key}";
        }

        yield return "\n## Operating systems\n\nIn a [Linux container](../start/platforms.md), the first column applies. The other columns show what is implemented; only Linux is tested.\n";
        yield return Row(["feature", .. HostOs.All.Select(os => os.Name), "where it is missing"]);
        yield return "|---|---" + string.Concat(HostOs.All.Select(_ => "|---")) + "|";
        foreach (var feature in OsFeature.All)
        {
            yield return Row([feature.What, .. HostOs.All.Select(os => os.Has(feature) ? "yes" : "no"), feature.Otherwise]);
        }

        yield return "\n## What each fault does\n\nA run is VOID if there is no evidence that a fault took effect.\n";
        yield return "| fault | effect | mechanism | evidence | healing and its evidence |\n|---|---|---|---|---|";
        foreach (var kind in FaultKinds.All)
        {
            yield return Row([$"`{kind}`", kind.Does, kind.Means, kind.Evidence, kind.Undo]);
        }
    }

    private static string Support(FaultKind kind, SystemDescription system)
    {
        List<string> names =
            [.. Clusters.Where(cluster => FaultSupport.WhyNot(kind, system, cluster) is null).Select(c => c.Name())];
        return (names.Count == Clusters.Length ? "all" : names.Count == 0 ? "none" : string.Join(", ", names))
            + (names.Count > 0 && kind.MinLevel > Durability.Memory
                ? $"; durability {FaultSupport.LevelsFor(kind, system)}" : "");
    }

    private static IEnumerable<string> Thresholds() =>
    [
        "`--limit` takes these metrics; the [CI guide](../guides/ci.md#set-thresholds) has the syntax. `write.p99` is short",
        "for `writes.p99`. `reads` includes scans, `read` does not.\n",
        "| metric | meaning | example | by phase |\n|---|---|---|---|",
        .. ThresholdMetrics.Alike.Select(alike => Row(
        [
            $"`{alike.Names.Replace("|", "\\|", StringComparison.Ordinal)}`", alike.First.Means,
            $"`{alike.First.Unit.Example}`", alike.First.HasPhases ? "yes" : "no",
        ])),
    ];

    private static string Row(IEnumerable<string> cells) => $"| {string.Join(" | ", cells)} |";

    private static string Code(IEnumerable<string> names) => string.Join(", ", names.Select(name => $"`{name}`"));

    private static string Text(string? help) => (help ?? "").Replace("<", "\\<", StringComparison.Ordinal);
}
