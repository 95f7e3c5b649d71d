using Testbed.Harness.Cli.Plans;

namespace Testbed.Harness.Cli.Verbs.Searches;

/// <summary><c>find-rate</c>: how much load a cluster can take.</summary>
internal static class FindRateVerb
{
    /// <summary>The verb.</summary>
    public static Verb Create(CliContext context)
    {
        var set = new RunOptionSet();
        var verb = new Verb(
            "find-rate",
            "Finds the highest rate that keeps every --limit, with nodes down too where --kill says so, and draws "
                + "latency over rate. Takes some 20 runs, of 10s after 2s unless told otherwise. Exit code 1: no "
                + "rate keeps them; 3: the runs disagree.",
            "harness find-rate --limit \"read.p99 < 10ms\" --kill 1",
            "harness find-rate --strategy raft --workload a --rate 5000 --limit \"write.p99 < 20ms\"")
        {
            OptionsAsOf = "run",
        };
        set.AddTo(verb, withStrategy: true);
        return verb.Does(async (parse, cancel) =>
        {
            var options = set.ReadSearched(parse, context);
            if (set.Source.IsDry(parse))
            {
                return await DryRun.ShowSearchAsync(options, context, cancel).ConfigureAwait(false);
            }

            ResultsRoot.RequireWritable(options.ResultsRoot);
            await using var view = context.CreateView(options.Quiet, options.Verbose);
            return await context.FindRate(options, view, cancel).ConfigureAwait(false);
        });
    }
}
