using Testbed.Evaluation;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Machine.Usage;

namespace Testbed.Harness.Series.Gate;

/// <summary>
/// The cost counters that a node program reported, or a one-line message that explains why they are unavailable.
/// </summary>
internal sealed record CostAnswer(CostSheet? Sheet, string? Problem = null)
{
    public bool HasFailed => Sheet is null;
}

/// <summary>Runs a node program with <c>--costs</c> to get its per-operation counters.</summary>
internal static class CostProbe
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Disables tiered compilation so that allocations are the same in every run, as they are with Native AOT.
    /// </summary>
    private static readonly Dictionary<string, string> Steady = new()
    {
        ["DOTNET_TieredCompilation"] = "0", ["DOTNET_EnableDiagnostics"] = "0",
    };

    public static async Task<CostAnswer> CountAsync(
        GateBuild build, IReadOnlyList<string> more, TimeProvider time, CancellationToken cancel)
    {
        var result = await time.WithinAsync(
            WaitTimeout,
            token => ProgramRun.RunAsync(
                [.. NodeProgram.Command(build.Program), "--costs", .. more], Path.GetTempPath(), Steady, token),
            cancel);
        if (result is null)
        {
            return Failure("did not finish within a minute when run with --costs");
        }

        if (result.ExitCode != ExitCodes.Ok)
        {
            return Failure($"failed with exit code {result.ExitCode} when run with --costs: {result.LastLine}");
        }

        return CostSheet.Read(result.Output) is { } sheet ? new CostAnswer(sheet)
            : Failure("printed no counters when run with --costs");

        CostAnswer Failure(string what) => new(null, TableLayout.Printable($"{build.Name} {what}"));
    }
}
