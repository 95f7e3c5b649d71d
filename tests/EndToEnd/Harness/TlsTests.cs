namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Runs in which all parts of the cluster know each other by a certificate.</summary>
public sealed class TlsTests
{
    [Fact, Concurrent]
    public async Task A_run_over_TLS_is_valid_through_kills_and_cuts_and_keeps_no_key()
    {
        using var results = new ResultsDirectory();
        using var temporary = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            [
                "run", "--strategy", "ecc", "--workload", "a", "--tls", "--verbose", "--fault", "kill:any@1s for 1s",
                "--fault", "isolate:any@4s for 2s", "--duration", "8s", "--records", "300", "--rate", "200",
                "--warmup", "200ms", "--max-lag", "10s", "--results", results.Root,
            ],
            ("TMPDIR", temporary.Root));

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        var summary = results.Run.ReadSummary()!;
        Assert.Equal(0, summary.Check.LostWrites);
        LinkFaultTests.AssertCut(results.Run.ReadFaults()[1]);
        Assert.True(summary.Faults[1].OkWhileDown > 0, "nothing succeeded while a node was isolated");
        Assert.All(summary.Nodes, n => Assert.True(n.CaughtUp, $"{n.Node} did not catch up"));
        Assert.Equal("true", results.Run.ReadManifest().Options["tls"]);
        Assert.Contains("--certificates", error, StringComparison.Ordinal);
        var texts = Directory.GetFiles(results.Root, "*", SearchOption.AllDirectories).Select(File.ReadAllText)
            .Append(output).Append(error);
        Assert.All(texts, text => Assert.DoesNotContain("PRIVATE KEY", text, StringComparison.Ordinal));
        Assert.Empty(Directory.GetFiles(temporary.Root, "*.pem", SearchOption.AllDirectories));
    }
}
