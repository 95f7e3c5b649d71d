using Testbed.Harness.Simulate;

namespace Testbed.Harness.Cli.Commands;

internal static class SimulateCommand
{
    public static CliCommand Create(CliContext context) => new CliCommand(
        "simulate",
        "Simulates whole clusters deterministically in virtual time, with seeded random faults. Exits with "
            + "code 0 if all checks pass, or 2 if it finds a violation.",
        "harness simulate --strategy raft --seeds 1..10000",
        "harness simulate --strategy ecc --seed 17 --trace",
        "harness simulate --strategy raft --seeds 1..1000 --plan latest")
        .With(SimulateOptions.All).Does(context, (spec, _, cancel) => SimulationSweep.RunAsync(
            new SimulateOptions(spec, run => RunChoice.Resolve(run, context)), context.Out, cancel));
}
