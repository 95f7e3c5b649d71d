using Testbed.Clients;
using Testbed.Harness.Systems;
using Testbed.Operations;
using Testbed.Tests.EndToEnd.Clients;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Garnet as its description starts it.</summary>
public sealed class GarnetTests
{
    private const string Program = "garnet-server";

    [Fact]
    public async Task Operations_mean_in_garnet_what_they_mean_in_our_stores()
    {
        RequireGarnet();
        var addresses = StartedNode.FreeAddresses(1);
        var start = new NodeStart
        {
            Node = 0, Addresses = addresses, Places = NodePlace.Of(addresses),
            Layout = new ClusterLayout(1, 1, SystemSettings.None), Durability = Durability.Memory,
            DataDirectory = "{data}", Seed = 1, Metrics = "off",
        };
        using var server = new RealStore(Program, [.. KnownSystems.Find("garnet")!.Arguments(start)]);
        await using var client = ClientKind.Resp.Connect(
            new ExternalClientOptions { Nodes = addresses, Seed = 1 });
        await ClientContract.HoldsAsync(client, ClientKind.Resp.CanScan);
    }

    [Fact]
    public async Task A_killed_garnet_has_its_acknowledged_writes_again_at_level_os()
    {
        RequireGarnet();
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--system", "garnet", "--durability", "os", "--workload", "a", "--records", "300",
            "--rate", "200", "--warmup", "200ms", "--duration", "12s", "--max-lag", "10s", "--no-report",
            "--fault", "kill:n0@1s for 500ms", "--allow-outage", "--results", results.Root,
        ]);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        var summary = results.Run.ReadSummary()!;
        Assert.Equal(0, summary.Check.LostWrites);
        Assert.True(Assert.Single(summary.Faults) is { HealedNs: not null, FirstSuccessNs: > 0 }, output);
        Assert.Empty(results.Orphans());
    }

    private static void RequireGarnet() => Installed.Require(
        Installed.Find(Program) is not null,
        $"{Program} is not installed (dotnet tool install --global {Program})");
}
