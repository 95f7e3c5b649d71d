using Testbed.Harness.Cli.Plans;
using Testbed.Harness.Runs.Chaos;
using Testbed.Harness.Runs.Specs;

namespace Testbed.Harness.Cli.Verbs.Searches;

/// <summary><c>shrink</c>: the fewest faults that still show what a run showed.</summary>
internal static class ShrinkVerb
{
    public static Verb Create(CliContext context)
    {
        var verb = new Verb(
            "shrink",
            "Makes a run again with fewer and fewer faults, until the fewest are left that still show what "
                + "it showed: wrong answers, a node that ended, a missed limit.",
            "harness shrink latest", "harness shrink latest --tries 10 --budget 30m")
        {
            OptionsAsOf = "run",
        };
        verb.With([
            ShrinkOptions.TriesFlag with { Section = "Search" },
            ShrinkOptions.BudgetFlag with { Section = "Search" },
            .. Flags.All.Except([.. Flags.In(Flags.OfUpgrade), .. Flags.OfSummary])]);
        return RerunVerb.Does(verb, context, (folder, run, differences, cancel) =>
        {
            var options = ShrinkOptions.Of(folder, run);
            return context.MakeAsync(
                run, () => DryRun.ShowAsync(run, context, cancel),
                view => context.Shrink(options, view, cancel),
                differences);
        });
    }
}
