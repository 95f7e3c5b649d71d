using System.CommandLine;
using Testbed.Harness.Cli.Plans;
using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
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
                + ", or a directory that holds runs. One directory, three or more runs, or the directories of sweeps "
                + "are charted as latency over goodput.",
        };
        var command = new CliCommand(
            "compare",
            "Compares existing runs, or benchmarks the given stores and compares the results. Prints a table and writes an HTML report.",
            "harness compare --systems raft,ecc --workload b --kill 2",
            "harness compare --systems raft,ecc --workload a,b --kill 2 --cluster docker",
            "harness compare --nodes redis://localhost --vary rate=1000,2000",
            "harness compare old-runs new-runs",
            "harness compare --systems raft,ecc --vary value-size=128,16KiB --vary workload=a,b",
            "harness compare --side raft --side \"ecc code=5,1\" --vary kill=0,1,2",
            "harness compare --systems raft,ecc,etcd --durability fsync --workload a --kill 1 --repeat 4",
            "harness compare --node-programs old/testbed-node,new/testbed-node --fail-on \"node-cpu>+10%\"")
        {
            MostUsed =
            [
                ("--systems A,B", "Stores to compare; the first is the baseline."),
                ("--side \"ecc code=5,1\"", "Another store or URL, with its own options."),
                ("--node-programs OLD,NEW", "Two builds of one store."),
                ("--image-tags 16,17", "Two versions of one store's image."),
                ("--vary rate=500,1000", "Repeats the comparison for each value."),
                ("--workload a,b", "YCSB's a to f, or a file; a list makes a report."),
                ("--kill N", "Also compares what killing N nodes does."),
                ("--budget 10m", "Time limit for the comparison."),
                ("--fail-on \"goodput<-5%\"", "Exits with code 1 on such a change."),
                ("--dry-run", "Shows the plan without running it."),
            ],
        };
        Flag[] lacked =
        [
            Flags.Strategy, Flags.Chaos, .. Flags.OfSingleRun,
        ];
        Flag[] ownForms = [CompareFlags.Sizes, CompareFlags.Workloads];
        command.With(sides).With(CompareFlags.All.Select(flag => flag with { Section = "Comparison" })).With(
        [
            .. Flags.All.Except(lacked).Select(flag => Array.Find(ownForms, own => own.Name == flag.Name) ?? flag),
            OptionSources.File,
        ]);
        return command.Does(context, async (spec, parse, cancel) =>
        {
            var makesRuns = CompareOptions.MakesRuns(spec, context.DirectoryPath);
            var names = parse.GetValue(sides) ?? [];
            UsageException.ThrowIf(makesRuns && names.Length > 0, "specify either two runs or --systems, not both");
            var finished = new ComparedRuns(context, spec.Get(Flags.Results));
            var options = makesRuns ? CompareOptions.Of(spec, context.ForRuns(parse))
                : OfFinished(names, finished, spec, context.ForRuns(parse));
            await Confirmation.RequireForPeakAsync(context, options.Cells.SelectMany(cell => cell), cancel);
            try
            {
                return await context.MakeAsync(
                    options.Run, () => DryRun.ShowAsync(options, context, cancel),
                    view => context.Compare(options, view, cancel), makesRuns ? spec.PlacesLine : null);
            }
            catch (ResultsException) when (finished.NotFound is { } where)
            {
                throw new UsageException(where);
            }
        });
    }

    private static CompareOptions OfFinished(string[] names, ComparedRuns finished, RunSpec spec, RunContext context)
    {
        var groups = Array.ConvertAll(names, finished.Read);
        if (groups is [var baseline, var candidate] && !finished.HasSeries)
        {
            return CompareOptions.Of(baseline.Directories, candidate.Directories, spec, context);
        }

        UsageException.ThrowIf(groups.Sum(group => group.Directories.Count) < 2,
            finished.NotFound ?? "compare needs two runs, or stores to benchmark, such as --systems raft,ecc");
        UsageException.ThrowIf(spec.IsMeant(CompareFlags.FailOn),
            "--fail-on needs one baseline and one candidate; other finished runs are only charted", CompareFlags.FailOn);

        // The chart of one results directory belongs in that directory.
        if (names is [var only] && finished.IsResultsRoot(only) && !spec.IsMeant(Flags.Results))
        {
            spec = spec.Without(Flags.Results).With(Flags.Results, Path.GetFullPath(only, context.DirectoryPath));
        }

        return CompareOptions.Of([], [], spec, context) with { Charted = groups };
    }
}
