using Testbed.Harness.Cli.Plans;
using Testbed.Harness.Options;
using Testbed.Harness.Series;
using Testbed.Harness.Series.Rounds;
using Testbed.Harness.Series.Shrinking;

namespace Testbed.Harness.Cli.Commands.Searches;

/// <summary><c>shrink</c>: finds a minimal set of faults that reproduces a run's failure.</summary>
internal static class ShrinkCommand
{
    public static CliCommand Create(CliContext context)
    {
        var command = new CliCommand(
            "shrink",
            "Repeats a run to find the fewest faults that reproduce its failure: incorrect results, a crash or a missed "
            + "threshold.",
            "harness shrink latest", "harness shrink latest --tries 10 --budget 30m")
        {
            OptionsAsOf = "run",
            MostUsed =
            [
                ("--tries N", "Runs of each smaller schedule."),
                ("--budget 30m", "Time limit for the search."),
                ("--dry-run", "Shows the plan without running it."),
            ],
        };
        command.With([
            ShrinkOptions.TriesFlag with { Section = "Search" },
            ShrinkOptions.BudgetFlag with { Section = "Search" },
            .. Flags.All.Except(Flags.OfSingleRun)]);
        return RerunCommand.Does(command, context, async (directory, run, differences, cancel) =>
        {
            var options = ShrinkOptions.Of(directory, run);
            await Confirmation.RequireForPeakAsync(context, [run], cancel);
            return await context.MakeAsync(
                run, () => DryRun.ShowAsync(run, context, cancel),
                view => PeakSearch.BeforeAsync(
                    run, new SeriesHost(view, cancel),
                    known => context.Shrink(options with { Run = known }, view, cancel)),
                differences);
        });
    }
}
