using System.CommandLine;
using System.Globalization;
using System.Text;
using Testbed.Faults;
using Testbed.Reports;

namespace Testbed.Harness.Cli.Verbs;

/// <summary>
/// <c>docs</c>: what the manual takes from the code. <c>docs cli</c> is docs/CLI.md, made of the help of
/// every verb, <c>docs faults</c> the table of docs/CHAOS.md, <c>docs limits</c> that of docs/LIMITS.md.
/// </summary>
internal static class DocsVerb
{
    private const string Values = """

        How values are written, capitals or not:

        | | such as | |
        |---|---|---|
        | sizes | `1000`, `2,000`, `1K`, `"1 KiB"`, `1KB` | K, M, G and KiB, MiB, GiB go by 1,024; KB, MB, GB by 1,000 |
        | counts, rates | `2000`, `2,000`, `2k`, `1.5M` | k and M go by thousands |
        | times | `500ms`, `30s`, `30sec`, `1m30s`, `30` | without a unit: seconds; limits on latencies need one |
        | runs | `latest`, a folder, a run's name, a `--label` of it | of several runs with a label the newest |

        `1,5` means different numbers in different countries and is refused, as is `2.000` for a size or a count; a rate of `2.000` is 2. Workload files: [WORKLOADS.md](WORKLOADS.md).

        Options of `run` and `compare` also come from variables and from a file:

            TESTBED_RATE=500 harness run --options nightly.options

        A variable is named after its option (`--max-lag`: `TESTBED_MAX_LAG`); options that may come many times take a value from each of its lines. The file has one option a line, `rate=500` or `rate: 500`
        (`#` begins a comment), or is one JSON object. The command line comes before variables, variables before the file; a value also overrides those that contradict it, as `--records` does `property=recordcount=5`.
        Thresholds (`--limit`, `--limits`, `--fail-on`), `--allow` and workload properties add up. Where
        a value came from is shown by `--dry-run` and kept in `manifest.json`. `TESTBED_CLUSTER_KIND` stands for `--cluster`, since `TESTBED_CLUSTER` names the cluster that a node belongs to. `TESTBED_RESULTS` also says where
        other verbs look for runs. `rerun` and `shrink` take no variables: the run stays as it was, with the description and the thresholds that it had.

        With an external store every option acts or is refused in one line. Help marks those that are for the built-in stores, Raft and ECC, alone.

        """;

    /// <summary>The verb; not shown in the help.</summary>
    public static Verb Create(CliContext context)
    {
        var cli = new Verb("cli", "Prints docs/CLI.md.", "harness docs cli > docs/CLI.md").Does((parse, _) =>
        {
            context.Out.Write(Render(parse.RootCommandResult.Command));
            return Task.FromResult(ExitCodes.Ok);
        });
        var faults = new Verb("faults", "Prints the table of docs/CHAOS.md.", "harness docs faults").Does(
            (_, _) =>
            {
                context.Out.Write(Faults());
                return Task.FromResult(ExitCodes.Ok);
            });
        var limits = new Verb("limits", "Prints the table of docs/LIMITS.md.", "harness docs limits").Does(
            (_, _) =>
            {
                context.Out.Write(Limits());
                return Task.FromResult(ExitCodes.Ok);
            });
        return new Verb("docs", "Prints parts of the documentation.", "harness docs cli > docs/CLI.md")
        {
            Hidden = true,
        }.With(cli, faults, limits);
    }

    /// <summary>Every kind of fault as it describes itself.</summary>
    private static string Faults()
    {
        var text = new StringBuilder(
            "| kind | what it does | clusters | means | evidence that it took effect | undone by, with evidence |\n"
            + "|---|---|---|---|---|---|\n");
        foreach (var kind in FaultKinds.All)
        {
            var clusters = string.Join(", ", kind.Clusters.Select(cluster => cluster.Name()));
            text.Append(CultureInfo.InvariantCulture, $"| `{kind}` | {kind.Does} | {clusters} | {kind.Means} ")
                .Append(CultureInfo.InvariantCulture, $"| {kind.Evidence} | {kind.Undo} |\n");
        }

        return text.ToString();
    }

    /// <summary>Everything that can be limited.</summary>
    private static string Limits()
    {
        var text = new StringBuilder(
            "| figure | what it is | a value | phases |\n|---|---|---|---|\n");
        foreach (var (names, first) in LimitFigures.Alike)
        {
            text.Append(CultureInfo.InvariantCulture,
                $"| `{names.Replace("|", "\\|", StringComparison.Ordinal)}` | {first.Means} ")
                .Append(CultureInfo.InvariantCulture,
                    $"| `{first.Unit.Example}` | {(first.HasPhases ? "yes" : "")} |\n");
        }

        return text.ToString();
    }

    /// <summary>The document.</summary>
    public static string Render(Command root)
    {
        var text = new StringBuilder();
        text.Append("# Command line\n\nMade by `harness docs cli > docs/CLI.md`; a test keeps it so.\n\n");
        text.Append(
            "Installed it is called `harness` ([INSTALL.md](INSTALL.md)). In the repository start it with "
                + "`./harness.sh` (`harness.cmd` on Windows), or `dotnet run -c Release --project harness --`.\n\n");
        text.Append(
            "Exit codes: 0 ok · 1 threshold missed, key absent or operation failed · 2 history invalid · ");
        text.Append(
            "3 history or outcome undecided · 4 run void (load came late, fault not applied, "
                + "cluster did not start, no operation succeeded, disk full) · ");
        text.Append("64 wrong usage · 70 bug in the harness · 130 interrupted.\n");
        text.Append(Values);
        Append(text, root);
        return text.ToString();
    }

    private static void Append(StringBuilder text, Command command)
    {
        text.Append("\n## ").Append(HelpText.Path(command)).Append("\n\n```\n").Append(HelpText.Of(command))
            .Append("```\n");
        foreach (var child in command.Subcommands.Where(c => !c.Hidden))
        {
            Append(text, child);
        }
    }
}
