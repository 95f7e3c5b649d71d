using System.Net;
using System.Net.Sockets;
using Testbed.Results;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>
/// What users and machines do wrong: a clear line, the right exit code, nothing left behind, nothing lost.
/// </summary>
public sealed class FailureTests
{
    [Theory, Concurrent]
    [InlineData("recordcount=many\n", "recordcount")]
    [InlineData("recrodcount=100\n", "recordcount")]
    public async Task A_wrong_property_file_is_one_clear_line(string text, string expected)
    {
        using var results = new ResultsDirectory();
        var file = Path.Combine(results.Root, "mine.properties");
        await File.WriteAllTextAsync(file, text, TestContext.Current.CancellationToken);

        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "run", "--workload", file, "--results", results.Root);

        Assert.Equal(64, exitCode);
        Assert.Empty(output);
        Assert.Contains(expected, Assert.Single(error.Split('\n', StringSplitOptions.RemoveEmptyEntries)),
            StringComparison.Ordinal);
    }

    [Fact, Concurrent]
    public async Task A_results_directory_that_cannot_be_written_is_one_clear_line()
    {
        using var results = new ResultsDirectory();
        var file = Path.Combine(results.Root, "a-file");
        await File.WriteAllTextAsync(file, "", TestContext.Current.CancellationToken);

        var (exitCode, _, error) = await HarnessProcess.RunAsync(
            "run", "--results", Path.Combine(file, "runs"));

        Assert.Equal(64, exitCode);
        Assert.Single(error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public async Task A_results_directory_that_goes_while_it_runs_makes_it_void_and_shows_what_was_measured()
    {
        using var results = new ResultsDirectory();
        var runs = Path.Combine(results.Root, "runs");
        await using var harness = HarnessProcess.Start(
            "run", "--strategy", "raft", "--nodes", "3", "--workload", "a", "--records", "200", "--rate", "200",
            "--duration", "2s", "--warmup", "0s", "--max-lag", "2s", "--results", runs);
        await harness.WaitForAsync("phase: steady");
        Directory.Delete(runs, recursive: true);

        Assert.Equal(4, await harness.WaitAsync());
        Assert.StartsWith("VOID  The run's files are incomplete: Cannot write", harness.Out,
            StringComparison.Ordinal);
        Assert.Contains("\nupdate ", harness.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("bug", harness.Error, StringComparison.Ordinal);
    }

    [Fact, Concurrent]
    public async Task A_port_in_use_makes_the_run_void_and_names_the_port()
    {
        using var results = new ResultsDirectory();
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;

        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "run", "--base-port", $"{port}", "--results", results.Root);

        Assert.Equal(4, exitCode);
        Assert.Contains($"{port}", output + error, StringComparison.Ordinal);
        Assert.Empty(results.Orphans());
    }

    /// <summary>While a node is down and another's links are cut.</summary>
    [Fact]
    public async Task Ctrl_C_keeps_what_was_measured_and_leaves_no_process()
    {
        using var results = new ResultsDirectory();
        await using var harness = HarnessProcess.Start(
            "run", "--strategy", "ecc", "--workload", "a", "--fault", "kill:n0@500ms for 3s", "--fault",
            "isolate:n1@1s for 2s", "--records", "2000", "--rate", "200", "--duration", "4s", "--warmup", "1s",
            "--results", results.Root);
        await harness.WaitForAsync("isolate n1: nothing passed");
        Assert.Contains(results.Orphans(), p => p.Contains("testbed-linkd", StringComparison.Ordinal));

        await harness.SignalAsync("INT");
        var exitCode = await harness.WaitAsync();

        Assert.True(exitCode == 130, $"exit {exitCode}\n{harness.Out}\n{harness.Error}");
        var summary = results.Run.ReadSummary()!;
        Assert.False(summary.Complete);
        Assert.True(File.Exists(results.Run.HistoryPath));
        Assert.Empty(results.Orphans());
    }

    [Fact]
    public async Task A_harness_that_is_killed_leaves_no_node_behind_paused_or_cut_off_and_a_readable_directory()
    {
        using var results = new ResultsDirectory();
        await using var harness = HarnessProcess.Start(
            "run", "--strategy", "raft", "--workload", "a", "--fault", "pause:n0@1s for 18s", "--fault",
            "isolate:n1@1s for 18s", "--records", "200", "--rate", "200", "--duration", "20s", "--warmup", "1s",
            "--results", results.Root);
        await harness.WaitForAsync("pause n0: ");
        await harness.WaitForAsync("isolate n1: nothing passed");
        Assert.Contains(results.Orphans(), p => p.Contains("testbed-linkd", StringComparison.Ordinal));

        await harness.SignalAsync("KILL");
        await harness.WaitAsync();

        var deadline = DateTime.UtcNow.AddSeconds(15);
        while (results.Orphans().Count > 0 && DateTime.UtcNow < deadline)
        {
            await Task.Yield();
        }

        Assert.Empty(results.Orphans());
        Assert.NotNull(RunDirectory.Open(results.Run.FullPath).ReadManifest());
        Assert.NotEmpty(results.Run.ReadNodes());
    }
}
