using Testbed.Harness.Series.Simulate;

namespace Testbed.Harness.Cli.Commands;

internal static class SimulateCommand
{
    public static CliCommand Create(CliContext context) => new CliCommand(
        "simulate",
        "Simulates whole clusters deterministically in virtual time, with seeded random faults. Exits with "
            + "code 0 if all checks pass, or 2 if it finds a violation.",
        "harness simulate --system raft --seeds 1..10000",
        "harness simulate --system ecc --seed 17 --trace",
        "harness simulate --system raft --seeds 1..1000 --plan latest")
    {
        MostUsed =
        [
            ("--system raft|ecc|both", "Store to simulate."),
            ("--seeds 1..1000", "Range of seeds to simulate."),
            ("--seed N", "Simulates only this seed."),
            ("--trace", "Prints every event of that seed."),
            ("--plan RUN", "Replays the faults of a real run."),
        ],
    }
        .With(SimulateOptions.All).Does(context, (spec, _, cancel) => SimulationSweep.RunAsync(
            new SimulateOptions(spec, run => RunChoice.Resolve(run, context)), context.Out, TimeProvider.System,
            cancel));
}
