using Testbed.Results;

namespace Testbed.Tests.Unit.Topologies;

/// <summary>A schedule of 20 s deletes two of three etcd Pods, at 4 and at 12 s.</summary>
public sealed class ScheduledDeletionTests
{
    [Theory]
    [InlineData(0, "", 8)]
    [InlineData(45, "", 46)]
    [InlineData(45, " --allow-outage", 46)]
    [InlineData(45, " --failover-wait 1m", 46)]
    [InlineData(45, " --failover-wait 0", 8)]
    public void The_next_deletion_waits_until_the_replacement_is_Ready_unless_the_user_turns_that_off(
        int readySeconds, string options, int expectedSeconds)
    {
        var attempt = Run(readySeconds, options);

        var hits = attempt.Project.Hits;
        Assert.Equal(2, hits.Count);
        Assert.InRange((hits[1].At - hits[0].At).TotalSeconds, expectedSeconds - 0.1, expectedSeconds + 2);
        Assert.Equal(VerdictKind.Valid, attempt.Run!.Summary.Verdict);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(40)]
    public void No_second_Pod_is_deleted_if_the_first_replacement_is_not_Ready_in_time(int waitSeconds)
    {
        var attempt = Run(readySeconds: 3600, $" --failover-wait {waitSeconds}s");

        var summary = attempt.Run!.Summary;
        Assert.Single(attempt.Project.Hits);
        Assert.Equal(VerdictKind.Void, summary.Verdict);
        Assert.Contains($"was not Ready within {waitSeconds} s", attempt.Text, StringComparison.Ordinal);
        Assert.InRange(summary.MeasuredNs / 1e9, 20, 20 + waitSeconds);
    }

    [Fact]
    public void A_deletion_does_not_wait_for_a_Pod_that_another_fault_keeps_unready()
    {
        var summary = Run(readySeconds: 3, " --allow-outage --fault pause:0@1s").Run!.Summary;

        var deletions = summary.Faults.Where(fault => fault.Kind == "delete").ToList();
        Assert.Equal(2, deletions.Count);
        Assert.All(deletions, fault => Assert.InRange((fault.HealedNs - fault.AppliedNs)!.Value / 1e9, 4, 5));
    }

    private static Attempt Run(int readySeconds, string options)
    {
        Member[] members = [new("db1"), new("db2", Source: 0), new("db3", Source: 0)];
        var etcd = new Database(Product.Etcd, Layout.Elected, members, LoginPlace.NoPassword);
        var topology = new Topology(1, "shop", [etcd], [], Fault.None)
        {
            Pods = new PodSetup(ServiceKind.Headless, IsChart: true, TimeSpan.FromSeconds(1))
            {
                ReadyDelay = TimeSpan.FromSeconds(readySeconds),
            },
        };
        var command = $"harness run --service {PodSetup.Name} --yes --rate 20 --records 10 --warmup 0s --duration 20s "
            + $"--fault delete:1@4s --fault delete:2@12s{options}";

        var attempt = new TopologyTrial(topology, command).Attempts[0];
        TestContext.Current.TestOutputHelper?.WriteLine(attempt.Text);
        return attempt;
    }
}
