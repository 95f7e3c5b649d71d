using Testbed.Harness.Cli.Plans;
using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Options;
using Testbed.Harness.Series.Gate;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>gate</c>: tests a candidate build for performance regressions against a baseline.</summary>
internal static class GateCommand
{
    public static CliCommand Create(CliContext context)
    {
        var command = new CliCommand(
            "gate",
            "Tests whether one build of a store is slower than another, or needs more memory, disk space or time to catch up. "
            + "Runs both until the result is conclusive or the budget ends. Exit code 1 means a regression or a missed threshold.",
            "harness gate --system mystore.json --baseline git:origin/main",
            "harness gate --system etcd --nodes 3 --baseline old/etcd --candidate new/etcd",
            "harness gate --system postgres --baseline postgres:16 --candidate postgres:17",
            "harness gate --baseline git:origin/main",
            "harness gate --baseline main/testbed-node --candidate pr/testbed-node --system raft")
        {
            MostUsed =
            [
                ("--system FILE", "Your store's description."),
                ("--baseline PROGRAM|git:REF", "The build to compare with."),
                ("--candidate PROGRAM|git:REF", "The build to judge."),
                ("--allow runs=5%", "The change that still passes."),
                ("--budget 10m", "Time limit for the gate."),
                ("--workload b", "YCSB workload a to f, or a property file."),
                ("--dry-run", "Shows the plan without running it."),
            ],
        };
        Flag[] ofRuns =
        [
            Flags.Strategy, Flags.Nodes, Flags.Code, Flags.Level, Flags.Workload, Flags.Properties,
            Flags.Records, Flags.ValueSize,
            Flags.Rate with { DefaultText = "1000; 250 if the baseline keeps two thirds of the CPUs busy" },
            Flags.Duration with
            {
                Help = "Duration of the measurement phase in each fixed-rate round. If set, nodes are killed in all of these rounds.",
                DefaultText = "2s, and later up to 6s for a store that starts slowly; 6s with thresholds, or if the builds cannot alternate in time slices",
            },
            Flags.Warmup with
            {
                DefaultText = "300ms; 2s without time slicing or for a store that warms up slowly; 1s in a soak round or with "
                    + "--duration or thresholds",
            },
            Flags.MaxLag, Flags.Kill, Flags.Seed, Flags.Results,
        ];
        var plainDefaults = GateOptions.Defaults.Without(Flags.Rate, Flags.Duration, Flags.Warmup);
        command.With(GateFlags.All.Select(flag => flag with { Section = "Gate" }))
            .With(ofRuns.Select(flag => flag with { Section = "Runs" }), plainDefaults)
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
                options.Run, () => DryRun.ShowAsync(options, context, cancel),
                view => context.Gate(options, view, cancel));
        });
    }

    private static CliCommand Init(CliContext context) => new CliCommand(
        "init",
        $"Writes the gate options to {GateFiles.Options} and generates a GitHub workflow that checks each pull "
            + "request against its base commit.",
        "harness gate init --system mystore.json", "harness gate init")
        .With(
        [
            Flags.Strategy with
            {
                Help = "The path of your store description, which must have a \"build\" section.", DefaultText = "the built-in stores",
                Section = GateFiles.Force.Section,
            },
            GateFiles.Harness, GateFiles.Comment, GateFiles.Force,
        ])
        .Does(context, async (spec, _, cancel) => context.Say(
            await GateFiles.WriteAsync(spec, context.DirectoryPath, cancel)));
}
