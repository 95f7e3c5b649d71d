using Testbed.Harness.Cli.Plans;
using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Options;
using Testbed.Harness.Series;
using Testbed.Harness.Series.Rounds;
using Testbed.Harness.Series.Searching;

namespace Testbed.Harness.Cli.Commands.Searches;

/// <summary><c>find-rate</c>: finds the highest load that a cluster can sustain.</summary>
internal static class FindRateCommand
{
    public static CliCommand Create(CliContext context)
    {
        var command = new CliCommand(
            "find-rate",
            "Finds the maximum throughput that meets every --limit (with --kill, also while nodes are down) and charts "
                + "latency against rate. Takes about 20 runs, by default 10s each after a 2s warm-up. Exits with code 1 if no "
                + "rate meets the limits, or 3 if the results are inconsistent.",
            "harness find-rate --limit \"read.p99 < 10ms\" --kill 1",
            "harness find-rate --system raft --workload a --rate 5000 --limit \"write.p99 < 20ms\"")
        {
            OptionsAsOf = "run",
            MostUsed =
            [
                ("--system NAME|FILE", "Store to start; see 'harness systems'."),
                ("--nodes N|URL", "Nodes to start, or the URL of your database."),
                ("--workload b", "YCSB workload a to f, or a property file."),
                ("--limit \"read.p99 < 10ms\"", "What a rate must achieve; repeatable."),
                ("--rate N", "The first rate to try."),
                ("--kill N", "Also requires the limits with N nodes down."),
                ("--dry-run", "Shows the plan without running it."),
            ],
        };
        command.With(
        [
            .. Flags.All.Except([.. Flags.OfSingleRun, Flags.MinGoodput]),
            Flags.MinGoodput with { IsHidden = true }, // Parsed only so that it can be rejected with an explanation.
            OptionSources.File,
        ]);
        return command.Does(context, async (spec, parse, cancel) =>
        {
            var run = SearchedRun.Of(spec, context.ForRuns(parse));
            await Confirmation.RequireForPeakAsync(context, [run], cancel);
            return await context.MakeAsync(
                run, () => DryRun.ShowSearchAsync(run, context, cancel),
                view => PeakSearch.BeforeAsync(
                    run, new SeriesHost(view, cancel), known => context.FindRate(known, view, cancel)));
        });
    }
}
