using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine;
using Testbed.Results;

namespace Testbed.Benchmarks.Calibration;

/// <summary>Runs the harness as a user would, in a new process each time, from the root of the repository.</summary>
internal static class CalibrationRuns
{
    public const string Output = "artifacts/calibration";

    // The copy next to the benchmarks lacks a library that gRPC, NATS and Docker need.
    private const string HarnessDirectory = "harness/bin/Release/net11.0";

    private const string Common = $"run --workload a --records 100 --max-lag 5s --no-report --results {Output}";

    public static string[] Command(string options) =>
        [.. NodeProgram.In(Path.GetFullPath(HarnessDirectory), "harness"), .. $"{Common} {options}".Split(' ')];

    public static async Task<RunDirectory> RunAsync(string options, string[] faults, CancellationToken cancel)
    {
        string[] command = [.. Command(options), "--quiet", .. faults.SelectMany(fault => new[] { "--fault", fault })];
        await ExecuteAsync(command, cancel);
        return RunDirectory.Latest(Output)!;
    }

    public static async Task ExecuteAsync(string[] command, CancellationToken cancel)
    {
        var result = await ProgramRun.RunAsync(command, ".", null, cancel);
        if (result.ExitCode != 0)
        {
            throw new InvalidOperationException($"{string.Join(' ', command)} failed: {result.Output}{result.Errors}");
        }
    }

    /// <summary>Returns the write stall of each injected fault, in milliseconds.</summary>
    public static double[] Stalls(RunDirectory run) =>
        [.. run.ReadSummary()!.Faults.Select(fault => fault.WriteStallNs / 1e6).OfType<double>()];

    public static double Median(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }
}
