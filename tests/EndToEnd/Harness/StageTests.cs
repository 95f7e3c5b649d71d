using Testbed.Results;
using Testbed.Tests.EndToEnd.Clients;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>A load in stages and with retries, on a real store.</summary>
[Concurrent]
public sealed class StageTests
{
    [Fact]
    public async Task Each_stage_offers_its_rate_and_retries_get_answers_for_requests_that_time_out_in_a_pause()
    {
        RealStore.Require("etcd", "etcd-server");
        using var results = new ResultsDirectory();

        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "run", "--system", "etcd", "--nodes", "1", "--durability", "os", "--workload", "a", "--records", "100",
            "--rate", "20 for 1s then 50 for 4s then 30 for 1s", "--arrival", "constant", "--warmup", "0s",
            "--timeout", "1s", "--retries", "5", "--fault", "pause:n0@1500ms for 3s", "--allow-outage",
            "--max-lag", "10s", "--no-report", "--results", results.Root);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        var summary = results.Run.ReadSummary()!;
        Assert.Equal((VerdictKind.Valid, 0), (summary.Verdict, summary.LostWrites));
        var stages = CsvRows.Read<StageRow>(results.Run.StagesPath);
        Assert.Equal([20, 50, 30], stages.Select(stage => stage.PlannedPerSecond));
        Assert.All(stages, stage => Assert.Equal(stage.PlannedPerSecond, stage.OfferedPerSecond, tolerance: 2));
        Assert.True(stages[1].AttemptsPerSecond > stages[1].OfferedPerSecond, output);
        Assert.InRange(summary.Operations.Sum(each => each.AnsweredAfterRetry), 1, long.MaxValue);

        // Without retries, the 100 operations of the pause's first two seconds would have no answer.
        Assert.InRange(stages.Sum(stage => stage.Failed + stage.Unknown), 0, 10);
    }
}
