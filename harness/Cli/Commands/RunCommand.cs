using Testbed.Harness.Cli.Plans;
using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Planning;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Systems.External;

namespace Testbed.Harness.Cli.Commands;

internal static class RunCommand
{
    public static CliCommand Create(CliContext context)
    {
        var command = new CliCommand(
            "run",
            "Starts a cluster, loads records, runs a workload, injects faults, checks the history, "
                + "and writes a run directory.",
            "harness run --strategy ecc --workload b --kill 2",
            "harness run --strategy raft --workload a --rate 5000 --kill 1 --kill-role leader --duration 60s",
            "harness run --workload a --rate max --clients 256 --duration 20s --max-read-p99 5ms",
            "harness run --kill 2 --limit \"read.p99 < 20ms\" --limit \"write.p99 < 50ms in degraded\" --junit junit.xml",
            "harness run --strategy raft --fault \"pause:leader@10s for 5s\" --fault \"kill:n2@20s for 5s\"",
            "harness run --strategy raft --durability os --duration 10m --chaos rough --seed 7")
        {
            MostUsed =
            [
                Flags.Strategy, Flags.Nodes, Flags.Workload, Flags.Rate, Flags.Duration, Flags.Kill, Flags.Chaos,
                Flags.Seed, Flags.DryRun,
            ],
        };
        var flags = Flags.All.Append(OptionSources.File)
            .OrderBy(flag => flag.Section is Flags.OfContainers or Flags.OfKubernetes or Flags.OfUpgrade);
        return command.With(flags).Does(context, (spec, parse, cancel) =>
            MakeAsync(RunResolver.ResolveSingle(spec, context.ForRuns(parse)), context, spec.PlacesLine, cancel));
    }

    /// <summary>Executes a run, or prints its plan if <c>--dry-run</c> is set.</summary>
    public static Task<int> MakeAsync(
        RunOptions run, CliContext context, string? note, CancellationToken cancel) => context.MakeAsync(
        run, () => DryRun.ShowAsync(run, context, cancel),
        view => context.Run(
            run.With(run.Context with { Argv = [.. context.Argv.Select(Passwords.Hide)] }), view, cancel),
        note);
}
