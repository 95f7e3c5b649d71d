namespace Testbed.Tests.EndToEnd.Harness;

[Concurrent]
public sealed class SmallClusterTests
{
    [Theory]
    [InlineData("raft", "3")]
    [InlineData("ecc", "3")]
    [InlineData("ecc", "2")]
    public async Task Keys_and_metadata_add_little_to_a_small_data_set(string system, string nodes)
    {
        using var results = new ResultsDirectory();

        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "run", "--system", system, "--nodes", nodes, "--durability", "memory", "--workload", "c",
            "--records", "300", "--rate", "50", "--warmup", "0s", "--duration", "1s", "--max-lag", "10s",
            "--timeout", "5s", "--no-report", "--results", results.Root);

        Assert.True(exitCode == 0, output + error);
        var bytes = results.Run.ReadSummary()!.Bytes;
        Assert.InRange(bytes.TotalPerLogical / bytes.PayloadPerLogical ?? 0, 1.02, 1.3);
    }
}
