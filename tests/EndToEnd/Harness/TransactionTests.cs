using Testbed.Results;
using Testbed.Tests.EndToEnd.Clients;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>The workload append through the built-in clients that have transactions.</summary>
[ProcessLane]
public sealed class TransactionTests
{
    [Theory]
    [InlineData("{}", 0)]
    [InlineData("""{ "isolation": "read committed" }""", 2)]
    public async Task PostgreSQL_is_serializable_unless_its_client_is_set_to_less(string settings, int exitCode)
    {
        StoreContractTests.Require("postgres");
        var summary = await RunAsync(
            $$"""{ "like": "postgres", "client": { "settings": {{settings}} } }""", exitCode, "--nodes", "1");

        Assert.True(summary.AbortRate is > 0 and < 1, $"{summary.AbortRate} aborted");
    }

    [Fact]
    public async Task MariaDB_is_serializable_and_the_run_counts_its_connections()
    {
        StoreContractTests.Require("mariadb");
        var summary = await RunAsync("""{ "like": "mariadb", "client": { "settings": { "pool_size": 3 } } }""", 0);

        Assert.InRange(summary.ClientCounters["peak_connections"], 3, 6);
        Assert.Contains(summary.Notes, note => note.StartsWith("10 clients used up to", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Transactions_on_revisions_of_etcd_are_strictly_serializable_through_a_kill()
    {
        StoreContractTests.Require("etcd");
        var summary = await RunAsync(
            """{ "like": "etcd" }""", 0, "--nodes", "3", "--fault", "kill:leader@1s for 500ms", "--pin-clients");

        Assert.True(summary.AbortRate is > 0 and < 1, $"{summary.AbortRate} aborted");
    }

    private static async Task<Summary> RunAsync(string description, int expected, params string[] more)
    {
        using var results = new ResultsDirectory();
        var file = Path.Combine(results.Root, "store.json");
        await File.WriteAllTextAsync(file, description, TestContext.Current.CancellationToken);
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--system", file, "--workload", "append", "--warmup", "0s", "--duration", "2s",
            "--timeout", "3s", "--no-report", "--results", results.Root, .. more,
        ]);

        Assert.True(exitCode == expected, $"exit {exitCode}\n{output}\n{error}");
        Assert.Equal(expected, (await HarnessProcess.RunAsync("check", results.Run.FullPath)).ExitCode);
        Assert.Empty(results.Orphans());
        return results.Run.ReadSummary()!;
    }
}
