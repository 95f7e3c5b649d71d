using System.Globalization;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Runs whose load comes from several processes.</summary>
public sealed class GeneratorTests
{
    private static readonly string[] Defaults =
    [
        "run", "--strategy", "raft", "--workload", "a", "--generators", "3", "--records", "300", "--rate", "200",
        "--warmup", "1s", "--max-lag", "10s",
    ];

    [Fact, ProcessLane]
    public async Task A_run_with_three_generators_over_TLS_is_valid_through_a_kill()
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            [.. Defaults, "--duration", "5s", "--kill", "1", "--tls", "--results", results.Root]);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.Contains("the load came from 3 generators", output, StringComparison.Ordinal);
        Assert.Empty(results.Orphans());
    }

    [Fact, ProcessLane]
    public async Task A_generator_that_is_killed_is_named_and_its_operations_are_unknown()
    {
        using var results = new ResultsDirectory();
        await using var harness = HarnessProcess.Start(
            [.. Defaults, "--duration", "4s", "--results", results.Root]);
        await harness.WaitForAsync("phase: steady");
        await KillGeneratorAsync(results.Root);

        Assert.Equal(4, await harness.WaitAsync());
        Assert.Matches(@"Generator \d was lost \d+\.\d s after the load began \(exit code 137", harness.Out);
        Assert.Equal("valid", results.Run.ReadSummary()!.Check.Result);
    }

    /// <summary>The first of them, found by where it works.</summary>
    private static async Task KillGeneratorAsync(string root)
    {
        var pid = Directory.EnumerateDirectories("/proc").Select(Path.GetFileName)
            .Where(name => int.TryParse(name, CultureInfo.InvariantCulture, out _))
            .First(name => IsGenerator($"/proc/{name}", root))!;
        using var kill = System.Diagnostics.Process.Start("kill", ["-KILL", pid]);
        await kill.WaitForExitAsync(TestContext.Current.CancellationToken);
    }

    private static bool IsGenerator(string process, string root)
    {
        try
        {
            return File.ReadAllText(process + "/cmdline").Contains("\0generator\0", StringComparison.Ordinal)
                && File.ResolveLinkTarget(process + "/cwd", false)!.FullName
                    .StartsWith(root, StringComparison.Ordinal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
