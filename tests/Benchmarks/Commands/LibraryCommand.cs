using Testbed.Harness;
using static System.FormattableString;

namespace Testbed.Benchmarks.Commands;

/// <summary><c>library</c>: the run that commands.sh times, made through the library.</summary>
internal static class LibraryCommand
{
    public static async Task RunAsync(int scale)
    {
        var spec = new RunSpec(StoreSpec.Named("ecc"))
        {
            Workload = "b", Nodes = 5, Records = 1000 * scale, ResultsDirectory = "library",
            Warmup = TimeSpan.Zero, Duration = TimeSpan.FromMinutes(10),
        };
        spec = spec.WithOption("--rate", "max").WithOption("-p", Invariant($"operationcount={10_000 * scale}"));
        var result = await Runner.RunAsync(spec);
        result.EnsureValid();
    }
}
