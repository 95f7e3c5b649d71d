using System.Globalization;
using Testbed.Harness.Clusters.Processes;
using Testbed.Tests.EndToEnd.Clients;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Outages that the harness did not cause.</summary>
[Concurrent]
public sealed class OutageTests
{
    [Fact]
    public async Task An_outage_from_outside_is_shown_as_it_ends_and_Ctrl_C_gives_the_full_verdict()
    {
        RealStore.Require("redis-server", "redis-server");
        var cancel = TestContext.Current.CancellationToken;
        using var results = new ResultsDirectory();
        var port = Ports.Choose(1)[0].ToString(CultureInfo.InvariantCulture);
        using var redis = new RealStore("redis-server", "--bind", "127.0.0.1", "--port", port, "--save", "");
        await using var harness = HarnessProcess.Start(
            "run", "--system", "redis", "--cluster", "attach", "--nodes", "127.0.0.1:" + port, "--until-interrupted",
            "--workload", "a", "--records", "100", "--rate", "200", "--warmup", "0s", "--max-lag", "30s",
            "--no-report", "--results", results.Root);
        await harness.WaitForAsync("phase: steady");

        await Testbed.Harness.Machine.ProgramRun.RunAsync(["redis-cli", "-p", port, "client", "pause", "3000"], ".", null, cancel);
        await harness.WaitForAsync("downtime: ");
        await harness.SignalAsync("INT");

        Assert.True(await harness.WaitAsync() == 0, harness.Out + harness.Error);
        var summary = results.Run.ReadSummary()!;
        Assert.True(summary is { Complete: true, ReadBack.AnsweredKeys: 100 });
        Assert.Contains(summary.Outages!, outage => outage is { HasEnded: true, LostWrites: 0, FaultIds: [] });
        Assert.Contains("-attached-", summary.RunId, StringComparison.Ordinal);
    }
}
