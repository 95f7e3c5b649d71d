using Testbed.Harness.Cli.Plans;
using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Series.Gate;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>gate</c>: is a build slower than another?</summary>
internal static class GateCommand
{
    public static CliCommand Create(CliContext context)
    {
        var command = new CliCommand(
            "gate",
            "Says whether one build of a store is slower than another: makes runs of both in turns until that is "
                + "clear, and of a built-in store first counts what operations cost. Exit code 1: it is.",
            "harness gate --system mystore.json --baseline git:origin/main",
            "harness gate --system etcd --nodes 3 --baseline old/etcd --candidate new/etcd",
            "harness gate --baseline git:origin/main",
            "harness gate --baseline main/testbed-node --candidate pr/testbed-node --strategy raft");
        Flag[] ofRuns =
        [
            Flags.Strategy, Flags.Nodes, Flags.Code, Flags.Level, Flags.Workload, Flags.Properties,
            Flags.Records, Flags.ValueSize, Flags.Rate, Flags.Duration, Flags.Warmup, Flags.MaxLag,
            Flags.Kill, Flags.Seed, Flags.Results,
        ];
        command.With(GateFlags.All.Select(flag => flag with { Section = "Gate" }))
            .With(ofRuns.Select(flag => flag with { Section = "Runs" }), GateOptions.Defaults)
            .With([.. Flags.In(Flags.OfThresholds, Flags.OfOutput).Except(Flags.OfSummary), OptionSources.File])
            .With(Init(context));
        return command.Does(context, (spec, parse, cancel) =>
        {
            var options = GateOptions.Of(spec, context.ForRuns(parse)) with
            {
                SummaryFile = Environment.GetEnvironmentVariable("GITHUB_STEP_SUMMARY") is { Length: > 0 } file
                    ? file : null,
            };
            return context.MakeAsync(
                options.Run, () => DryRun.ShowAsync(options.Run, context, cancel),
                view => context.Gate(options, view, cancel));
        });
    }

    private static CliCommand Init(CliContext context) => new CliCommand(
        "init",
        $"Writes the options of a gate to {GateFiles.Options}, and a GitHub workflow that checks each pull "
            + "request against its base.",
        "harness gate init --system mystore.json", "harness gate init")
        .With(
        [
            Flags.Strategy with
            {
                Help = "Description of your store, with a build.", DefaultText = "the built-in stores",
                Section = GateFiles.Force.Section,
            },
            GateFiles.Harness, GateFiles.Force,
        ])
        .Does(context, async (spec, _, cancel) => context.Say(
            await GateFiles.WriteAsync(spec, context.DirectoryPath, cancel).ConfigureAwait(false)));
}
