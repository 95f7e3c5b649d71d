using Testbed.Harness.Attached.Containers;

namespace Testbed.Tests.Unit.Topologies;

public sealed class RemedyTests
{
    [Theory]
    [InlineData("redis-server *:6379", 30, false)]
    [InlineData("/usr/bin/tini -- redis-server", 30, false)]
    [InlineData("/bin/sh start.sh", 30, true)]
    [InlineData("redis-server *:6379", 1, true)]
    public void A_snapshot_at_shutdown_is_trusted_only_if_the_server_gets_the_signal_and_time(
        string first, int graceSeconds, bool isAbrupt)
    {
        var container = new NamedContainer("db", "db", [first])
        {
            GracePeriod = TimeSpan.FromSeconds(graceSeconds), Door = null!,
        };

        Assert.Equal(isAbrupt, container.MayEndAbruptly);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_failover_test_of_a_single_cache_is_not_offered_a_pause(bool isInPods)
    {
        var cache =
            new Database(Product.Redis, Layout.Single, [new("cache")], LoginPlace.NoPassword) { IsCache = true };
        var topology = new Topology(1, "shop", [cache], [], Fault.KillFailover)
        {
            Pods = isInPods ? new PodSetup(ServiceKind.Headless, IsChart: true, TimeSpan.FromSeconds(1)) : null,
        };

        var trial = new TopologyTrial(topology);

        Assert.Null(trial.Attempts[0].Run);
        Assert.DoesNotContain("--failover-by pause", trial.Attempts[0].Text, StringComparison.Ordinal);
        Assert.True(trial.Findings.Count == 0, trial.ToString());
    }
}
