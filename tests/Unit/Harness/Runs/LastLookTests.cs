using Testbed.Harness.Attached;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Runs.Measurements;
using Testbed.Harness.Stores;
using Testbed.Results;
using Testbed.Tests.Unit.Results;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Runs;

public sealed class LastLookTests
{
    [Theory]
    [InlineData(0, false, Leadership.Normal, 0)]
    [InlineData(6, false, Leadership.Normal, 6)]
    [InlineData(60, false, Leadership.TooManyPrimaries, 10)]
    [InlineData(6, true, Leadership.TooManyPrimaries, 3)]
    public void A_store_gets_time_to_demote_a_second_primary_but_less_after_an_interruption(
        int demotedAt, bool isInterrupted, Leadership expected, long seconds)
    {
        var time = new VirtualClock();
        var clock = new RunClock(time);
        var probe = new Roles();
        var cluster = new AttachedCluster(["old", "new"], time, probe);
        var sampler = new NodeSampler(cluster, clock, _ => { });

        var state = time.Run(async () =>
        {
            await using var owned = cluster;
            var before = await sampler.SampleAllAsync(CancellationToken.None);
            probe.Leads = address => address == "new" || clock.NowNanos < demotedAt * RoleSketch.Second;
            var look = new LastLook(cluster, sampler, clock, RoleSketch.Unfenced);
            return await look.TakeAsync(before, new CancellationToken(isInterrupted));
        });

        Assert.Equal((expected, seconds), (state.Leadership, clock.NowNanos / RoleSketch.Second));
    }

    private sealed class Roles : INodeProbe
    {
        public Func<string, bool> Leads { get; set; } = address => address == "old";

        public Task<bool> IsServingAsync(string address, CancellationToken cancel) => Task.FromResult(true);

        public Task<NodeStatus?> StatusAsync(string address, CancellationToken cancel) =>
            Task.FromResult<NodeStatus?>(new([new("role", Leads(address) ? "leader" : "follower")]));
    }
}
