namespace Testbed.Tests.Unit.Topologies;

public sealed class RemedyTests
{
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
