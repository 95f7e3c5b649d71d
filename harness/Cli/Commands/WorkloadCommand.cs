using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Load.Workloads;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Workloads;

namespace Testbed.Harness.Cli.Commands;

internal static class WorkloadCommand
{
    private const long DefaultCount = 20;
    private const int LinesPerWrite = 256;

    public static CliCommand Create(CliContext context)
    {
        var count = Values.Count("--count", "Number of operations to print. [default: 20]", 1, 100_000_000);
        var seed = Values.Seed("Random seed for generating the operations. [default: 1]");
        var dump = new CliCommand(
            "dump",
            "Prints the first operations of a workload and their hash; the same seed gives the "
                + "same operations on any machine.",
            "harness workload dump --workload b --count 20 --seed 1");
        dump.With([Flags.Workload, Flags.Properties]).With(count, seed).Does((parse, cancel) =>
        {
            var (spec, warnings) = WorkloadChoice.Resolve(OptionSources.Read(parse, context), context.DirectoryPath);
            foreach (var warning in warnings)
            {
                context.Error.WriteLine("warning: " + warning);
            }

            var stream = KnownWorkloads.Of(spec).CreateStream(parse.GetValue(seed) ?? 1);
            var lines = WorkloadDump.Lines(stream, spec.CreateKeyFormat(), parse.GetValue(count) ?? DefaultCount);
            foreach (var chunk in lines.Chunk(LinesPerWrite).TakeWhile(_ => !context.IsOutClosed()))
            {
                cancel.ThrowIfCancellationRequested();
                context.Out.WriteLine(string.Join(context.Out.NewLine, chunk));
            }

            return ExitCodes.Ok;
        });
        return new CliCommand("workload", "Inspects workloads.",
            "harness workload dump --workload b --count 20 --seed 1").With(dump);
    }
}
