using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Planning.DataSets;
using Testbed.Harness.Runs;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>load</c>: fills a running store with a data set, or removes one.</summary>
internal static class DataSetCommand
{
    private static readonly Flag<bool> Remove = new("--remove", Forms.Switch, "Deletes the data set and its records.");

    private static readonly Flag<bool> Force =
        new("--force", Forms.Switch, "Removes the data set even if a run seems to be using it.");

    private static readonly Flag<string> Prefix = new("--prefix", Forms.Text("PREFIX"),
        "Removes the records with this key prefix, if the store has lost the data set's metadata.");

    public static CliCommand Create(CliContext context)
    {
        var command = new CliCommand(
            "load",
            "Fills a running store with a named data set for later runs. Resumes an interrupted load.",
            "harness load --nodes redis://127.0.0.1:6379 --data-set users --records 1000000",
            "harness load --nodes redis://127.0.0.1:6379 --data-set users --remove")
        {
            MostUsed =
            [
                ("--nodes URL", "The URL of your database."),
                ("--data-set NAME", "Name by which runs find the records."),
                ("--records N", "Number of records."),
                ("--value-size 1KiB", "Size of each record."),
                ("--remove", "Deletes the data set instead."),
            ],
        };
        Flag[] flags =
        [
            Flags.DataSet with { Help = "Name of the data set." },
            Flags.Nodes with { Help = "URL of the store, or the node addresses for --cluster attach.", DefaultText = null },
            Flags.Strategy with { Help = "Name or description file of the store.", DefaultText = "from the URL, or a built-in store" },
            Flags.Cluster with { Help = "Must be attach if --nodes is not a URL.", DefaultText = "attach with a URL" },
            Flags.ClientSetting, Flags.Certificates, Flags.Records, Flags.ValueSize,
            Flags.Workload with { Help = "Workload or property file that gives the number, size and names of the records." },
            Flags.Properties, Flags.PropertyFiles,
            Flags.AllowEvictions with { Help = "Lets Redis evict keys, including those of other applications." },
            Flags.Clients with { Help = "Maximum number of requests in flight.", DefaultText = "64 puts, or 4 batches" },
            Flags.Timeout with { Help = "Timeout for a put, at least 5s. A batch may take six times as long.", DefaultText = "5s" },
            Flags.Seed with { DefaultText = "random" }, Flags.Quiet with { Help = "Prints no progress." },
        ];
        var inOneSection = flags.Select(flag => flag with { Section = Remove.Section });
        command.With([.. inOneSection, Remove, Force, Prefix, OptionSources.File]);
        return command.Does(context, (spec, parse, cancel) => ExecuteAsync(
            RunResolver.ResolveCluster(
                ConnectionResolver.Resolve(spec, context.DirectoryPath),
                context.ForRuns(parse) with { IsSingle = true }),
            context, cancel));
    }

    private static async Task<int> ExecuteAsync(RunRequest run, CliContext context, CancellationToken cancel)
    {
        UsageException.ThrowIf(run.Data.DataSet is null, "the data set needs a name; add --data-set NAME");
        UsageException.ThrowIf(run.Spec.Get(Force) && !run.Spec.Get(Remove), "--force applies only to --remove", Force);
        var workload = run.Data.Workload;
        DataSetRules.Check(run.Data, run.Store);
        UsageException.ThrowIf(workload.HasTransactions,
            $"workload {workload.Name} has no records to load; omit --workload", Flags.Workload);
        await using var view = (context with { Interactive = false }).CreateView(run.Output.Quiet);
        if (run.Spec.Get(Prefix) is { } prefix)
        {
            UsageException.ThrowIf(!run.Spec.Get(Remove), "--prefix applies only to --remove", Prefix);
            return context.Say(await DataSetExecutor.RemoveByPrefixAsync(run, workload, prefix, view, cancel));
        }

        if (run.Spec.Get(Remove))
        {
            return context.Say(await DataSetExecutor.RemoveAsync(run, view, run.Spec.Get(Force), cancel));
        }

        // All records are loaded, so no warning may say that some will be missing.
        var whole = new Dictionary<string, string>(run.Data.Properties)
        {
            ["insertstart"] = "0", ["insertcount"] = FormattableString.Invariant($"{workload.RecordCount}"),
        };
        var wholeRun = run.With(run.Spec.With(Flags.Properties, whole));
        var warnings = wholeRun.Data.Warnings;
        foreach (var note in warnings.Concat(run.Spec.Notes))
        {
            view.Note(note);
        }

        var set = await DataSetExecutor.LoadAsync(run, view, cancel);
        return context.Say($"data set '{run.Data.DataSet}': {set.LoadText}");
    }
}
