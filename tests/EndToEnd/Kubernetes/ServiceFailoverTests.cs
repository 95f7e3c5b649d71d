using Testbed.Tests.EndToEnd.Compose;
using Testbed.Tests.EndToEnd.Harness;

namespace Testbed.Tests.EndToEnd.Kubernetes;

/// <summary>Runs one shape of <c>tests/pods</c>, where an application and Kubernetes check the answer.</summary>
[OnKubernetes]
public sealed class ServiceFailoverTests
{
    [Fact]
    public async Task The_role_edit_is_enough_to_delete_Patronis_primary_and_name_its_successor_and_nothing_is_left()
    {
        KubeCluster.RequireOwn();
        using var output = new ResultsDirectory();
        var harness = Path.Combine(HarnessProcess.DirectoryPath, "harness.dll");
        var variables = new Dictionary<string, string>(HarnessProcess.FastStart) { ["TESTBED_MAX_LAG"] = "10s" };

        var table = await Tool.MustAsync(
            Repository.Of("tests", "pods", "run"),
            ["patroni", "--untimed", "--harness", harness, "--output", output.Root], variables);

        Assert.Contains("1 right, 0 wrong", table, StringComparison.Ordinal);

        // Replication is asynchronous, so the successor may lack writes.
        Assert.Matches("verdict: (valid|found)", table);
        Assert.Matches(@"Patroni's labels: (shop-\d) to (?!\1)shop-\d", table);
    }
}
