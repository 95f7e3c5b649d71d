using Testbed.Harness.Cli.Plans;
using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Series;
using Testbed.Harness.Series.Hunting;
using Testbed.Harness.Series.Rounds;

namespace Testbed.Harness.Cli.Commands.Searches;

/// <summary><c>hunt</c>: performs short runs until one reveals a bug.</summary>
internal static class HuntCommand
{
    public static CliCommand Create(CliContext context)
    {
        var command = new CliCommand(
            "hunt",
            "Searches for consistency violations and crashes. Tries the workloads, faults and clients that a store supports in "
            + "short runs, and minimizes any failing run. Use the options of 'run' to narrow the search. Exits with code 2 if it finds a failure.",
            "harness hunt --system etcd --budget 30m", "harness hunt --system raft --only pause,partition")
        {
            OptionsAsOf = "run",
            MostUsed =
            [
                ("--system NAME|FILE", "Store to start; see 'harness systems'."),
                ("--budget 30m", "Time limit for the search."),
                ("--only kill,partition", "Tries only these faults."),
                ("--skip power-off", "Leaves these faults out."),
                ("--keep-going", "Continues after a finding."),
                ("--jobs N", "Runs N tests at a time."),
                ("--dry-run", "Shows the plan without running it."),
            ],
        };
        Flag[] own =
        [
            HuntOptions.Budget, HuntOptions.ShrinkTime, HuntOptions.KeepGoing, HuntOptions.Known, HuntOptions.Jobs,
            HuntOptions.Tries, HuntOptions.Only, HuntOptions.Skip,
        ];
        command.With([
            .. own.Select(flag => flag with { Section = "Hunt" }),
            .. Flags.In(Flags.OfCluster, Flags.OfContainers, Flags.OfKubernetes, Flags.OfWorkload)
                .Except([Flags.DataSet, Flags.RelayImage, .. Flags.OfUserContainers]),
            Flags.Rate with { DefaultText = "fractions of the rate the store sustains" }, Flags.Clients,
            Flags.Connections, Flags.PinClients, Flags.Timeout, Flags.Seed, Flags.Results, Flags.Plant,
            .. Flags.In(Flags.OfOutput).Except(Flags.OfSummary), OptionSources.File]);
        return command.Does(context, (spec, parse, cancel) =>
        {
            var options = new HuntOptions(spec, context.ForRuns(parse));
            return context.MakeAsync(
                options.Run, () => DryRun.ShowAsync(options, context, cancel),
                view => ExecuteAsync(new SeriesHost(view, cancel)), spec.PlacesLine);

            Task<int> ExecuteAsync(SeriesHost host) => PeakSearch.BeforeAsync(options.Run, host, known =>
                HuntExecutor.ExecuteAsync(options.Run.Load.Share is null ? options : AtRateOf(known), host));

            HuntOptions AtRateOf(RunRequest known) => new(spec.With(Flags.Rate, known.Load.Shape), known.Context);
        });
    }
}
