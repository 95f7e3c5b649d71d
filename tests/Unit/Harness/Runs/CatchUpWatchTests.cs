using Testbed.Harness.Attached;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Runs.Measurements;
using Testbed.Harness.Stores;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Runs;

public sealed class CatchUpWatchTests
{
    private const long Milli = 1_000_000;

    [Theory]
    [InlineData(105, 10, 12)]
    [InlineData(505, 21, 45)]
    [InlineData(10_005, 50, 250)]
    public void A_short_catch_up_is_timed_finely_and_a_long_one_is_not_polled_often(
        int millis, int maxErrorMillis, int maxPolls)
    {
        var time = new VirtualClock();
        var clock = new RunClock(time);
        var node = new Node(() => clock.NowNanos >= millis * Milli);
        var watch = new CatchUpWatch(new AttachedCluster(["0"], time, node), clock);

        var caughtUp = time.Run(async () =>
        {
            watch.Begin(1, 0, TestContext.Current.CancellationToken);
            await watch.WaitAsync();
            return watch.CaughtUpNanos(1)!.Value;
        });

        Assert.InRange(caughtUp, millis * Milli, (millis + maxErrorMillis) * Milli);
        Assert.InRange(node.Polls, 1, maxPolls);
    }

    private sealed class Node(Func<bool> isCaughtUp) : INodeProbe
    {
        public int Polls { get; private set; }

        public Task<bool> IsServingAsync(string address, CancellationToken cancel) => Task.FromResult(true);

        public Task<NodeStatus?> StatusAsync(string address, CancellationToken cancel)
        {
            Polls++;
            return Task.FromResult<NodeStatus?>(new([new("caught_up", isCaughtUp() ? "1" : "0")]));
        }
    }
}
