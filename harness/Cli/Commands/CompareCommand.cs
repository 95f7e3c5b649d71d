using System.CommandLine;
using Testbed.Harness.Cli.Plans;
using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Series.Comparing;
using Testbed.Results;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>compare</c>: compares existing runs, or benchmarks several stores and compares the results.</summary>
internal static class CompareCommand
{
    public static CliCommand Create(CliContext context)
    {
        var sides = new Argument<string[]>("runs")
        {
            HelpName = "BASELINE CANDIDATE",
            Arity = ArgumentArity.ZeroOrMore,
            Description = "Two runs, or two comma-separated lists of runs. Specify each as " + RunChoice.Forms
                + ", or a directory that holds runs.",
        };
        var command = new CliCommand(
            "compare",
            "Compares existing runs, or benchmarks the given stores and compares the results. Prints a table and writes an HTML report.",
            "harness compare results/runs/20261123T101500Z-raft-workloadb-kill2-1a2b "
                + "results/runs/20261123T101700Z-ecc-workloadb-kill2-3c4d",
            "harness compare --strategies raft,ecc --workload b --kill 2",
            "harness compare --strategies raft,ecc --vary value-size=128,16KiB --vary workload=a,b",
            "harness compare --side raft --side \"ecc code=5,1\" --vary kill=0,1,2",
            "harness compare --systems raft,ecc,etcd --durability fsync --workload a --kill 1 --repeat 4",
            "harness compare --node-programs old/testbed-node,new/testbed-node --fail-on \"node-cpu>+10%\"");
        Flag[] lacked =
        [
            Flags.Strategy, Flags.Certificates, Flags.Chaos, .. Flags.OfSingleRun,
        ];
        command.With(sides).With(CompareFlags.All.Select(flag => flag with { Section = "Comparison" })).With(
        [
            .. Flags.All.Except(lacked).Select(flag => flag == Flags.ValueSize ? CompareFlags.Sizes
                : flag == Flags.Cluster ? CompareFlags.Cluster : flag),
            OptionSources.File,
        ]);
        return command.Does(context, (spec, parse, cancel) =>
        {
            var makesRuns = CompareOptions.MakesRuns(spec);
            var options = (parse.GetValue(sides) ?? []) switch
            {
                [] when makesRuns => CompareOptions.Of(spec, context.ForRuns(parse)),
                _ when makesRuns => throw new UsageException("specify either two runs or --strategies, not both"),
                [var baseline, var candidate] => CompareOptions.Of(
                    Runs(baseline, context), Runs(candidate, context), spec, context.ForRuns(parse)),
                _ => throw new UsageException("compare needs two runs, or stores to benchmark, such as --strategies raft,ecc"),
            };
            return context.MakeAsync(
                options.Run, () => DryRun.ShowAsync(options, context, cancel),
                view => context.Compare(options, view, cancel), makesRuns ? spec.PlacesLine : null);
        });
    }

    private static string[] Runs(string side, CliContext context) =>
        [.. side.Split(',', StringSplitOptions.RemoveEmptyEntries)
            .SelectMany(run => RunChoice.Find(run, context) is { } found ? [found] : In(run, context))];

    /// <summary>Expands a directory of runs into its runs, oldest first. Returns any other path unchanged.</summary>
    private static IEnumerable<string> In(string path, CliContext context)
    {
        var full = Path.GetFullPath(path, context.DirectoryPath);
        return PartialFile.Existing(Path.Combine(full, "manifest.json")) is null
            && RunDirectory.List(full) is { Count: > 0 } runs
            ? runs.Reverse().Select(run => run.FullPath) : [path];
    }
}
