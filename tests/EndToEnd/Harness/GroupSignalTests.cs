using Testbed.Results;

namespace Testbed.Tests.EndToEnd.Harness;

[Concurrent]
public sealed class GroupSignalTests
{
    [Fact]
    public async Task A_signal_to_the_whole_process_group_ends_the_run_but_no_node()
    {
        using var results = new ResultsDirectory();
        await using var harness = HarnessProcess.StartUnder(["timeout", "170"],
        [
            .. "run --system raft --nodes 3 --records 50 --rate 200 --warmup 0s --duration 3m".Split(' '),
            .. "--timeout 10s --max-lag 20s --no-report --results".Split(' '), results.Root,
        ]);
        await harness.WaitForAsync("phase: steady");

        // timeout(1) passes a signal on as it sends its own: to the command, and then to the group.
        await harness.SignalAsync("TERM");

        Assert.Equal(130, await harness.WaitAsync());
        var summary = results.Run.ReadSummary()!;
        Assert.Equal(VerdictKind.Unchecked, summary.Verdict);
        Assert.DoesNotMatch("crashed|not answering|exit code 0", harness.Out + harness.Error);
        Assert.Equal(0, summary.Operations.Sum(row => row.Failed + row.Unknown));
    }
}
