using Testbed.Faults;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Stores;

namespace Testbed.Tests.Unit.Clusters;

public sealed class LinkPlanTests
{
    private static readonly string[] Nodes = ["10.0.0.1:7000", "10.0.0.2:7000", "10.0.0.3:7000"];

    private static LinkPlan Plan() => new(Nodes, i => $"10.0.0.9:{9000 + i}");

    [Fact]
    public void Every_ordered_pair_and_every_client_has_a_listener_of_its_own()
    {
        var plan = Plan();
        Assert.Equal(LinkPlan.CountFor(3), plan.Links.Count);
        Assert.Equal(9, plan.Links.Select(l => l.Listen).Distinct().Count());
        Assert.Equal(
            ["client>n0", "client>n1", "client>n2", "n0>n1", "n0>n2", "n1>n0", "n1>n2", "n2>n0", "n2>n1"],
            plan.Links.Select(l => $"{l.From}>{l.To}").Order(StringComparer.Ordinal));
        Assert.All(plan.Links, l => Assert.Equal(Nodes[l.To[1] - '0'], l.Target));
    }

    [Fact]
    public void A_node_sees_listeners_and_its_own_real_address()
    {
        var plan = Plan();
        for (var node = 0; node < 3; node++)
        {
            for (var other = 0; other < 3; other++)
            {
                var expected = other == node
                    ? Nodes[node]
                    : plan.Links.Single(l => l.From == $"n{node}" && l.To == $"n{other}").Listen;
                Assert.Equal(expected, plan.NodeView(node)[other]);
            }

            Assert.Equal(plan.Links.Single(l => l.From == "client" && l.To == $"n{node}").Listen,
                plan.ClientView[node]);
        }
    }

    [Fact]
    public void The_proxy_understands_the_plan()
    {
        var plan = Plan();
        var options = Testbed.Links.LinkOptions.Parse(plan.Arguments("10.0.0.9:8999", exitWithParent: true));
        Assert.True(options.ExitWithParent);
        Assert.Equal("10.0.0.9:8999", options.Control.ToString());
        Assert.Equal(plan.Links, options.Links.Select(
            l => new PlannedLink(l.From, l.To, l.Listen.ToString(), l.Target.ToString())));
    }

    [Fact]
    public void Nodes_that_tell_all_others_one_address_share_a_listener_for_each_port()
    {
        var ports = new Dictionary<string, int> { ["peer"] = 8000, ["admin"] = 8001, ["election"] = 8002 };
        var plan = LinkPlan.Shared(
            [.. NodePlace.Of(Nodes).Select(place => place with { Ports = ports })], ["peer", "election"],
            i => $"10.0.0.9:{9000 + i}");
        Assert.Equal(["10.0.0.9:9000", "10.0.0.9:9001", "10.0.0.9:9002"], plan.ClientView);
        Assert.Equal(["10.0.0.9:9003", "10.0.0.9:9004", "10.0.0.9:9005"], plan.Places.Select(place => place.Reach));
        Assert.Equal([new("peer", "10.0.0.9:9004"), new("election", "10.0.0.9:9007")], plan.Places[1].Proxies);
        var election = plan.Links.Where(l => l.Listen == "10.0.0.9:9007").ToList();
        Assert.Equal(["n0", "n2", "others", "client"], election.Select(l => l.From));
        Assert.All(election, l => Assert.Equal(("n1", "10.0.0.2:8002"), (l.To, l.Target)));
        Assert.Equal(LinkPlan.SharedCountFor(3, 2), plan.Links.DistinctBy(l => l.Listen).Count());
        Assert.Equal(plan.Links.Count, Testbed.Links.LinkOptions.Parse(
            plan.Arguments("10.0.0.9:8999", exitWithParent: true)).Links.Count);
    }

    [Theory]
    [InlineData("partition:1", "n0>n1 n2>n1 n1>n0 n1>n2")]
    [InlineData("partition-in:1", "n0>n1 n2>n1")]
    [InlineData("partition-out:1", "n1>n0 n1>n2")]
    [InlineData("isolate:1", "n0>n1 n2>n1 client>n1 n1>n0 n1>n2 n1>client")]
    [InlineData("slow-link-in:1", "n0>n1 n2>n1 client>n1")]
    [InlineData("partition:0,1", "n2>n0 n2>n1 n0>n2 n1>n2")]
    [InlineData("slow-link:2|0", "n0>n2 n2>n0")]
    public void A_fault_is_about_the_bytes_that_its_words_say(string fault, string pairs) =>
        Assert.Equal(pairs, string.Join(' ', LinksOf(fault, 3).All));

    [Fact]
    public void In_a_ring_the_links_of_neighbours_stay() => Assert.Equal(
        "n2>n0 n3>n0 n3>n1 n4>n1 n0>n2 n4>n2 n0>n3 n1>n3 n1>n4 n2>n4", string.Join(' ', LinksOf("partition:ring", 5).All));

    [Fact]
    public void Rules_are_the_union_of_the_faults_in_force()
    {
        var cut = new LinkEffect(Stalls: true);
        var one = new LinkRules(LinksOf("partition-in:1", 3), cut);
        var two = new LinkRules(LinksOf("partition:2", 3), cut);
        Assert.Equal("rules n0>n1:stall n0>n2:stall n1>n2:stall n2>n0:stall n2>n1:stall",
            LinkFaults.Command([one, two]));
        Assert.Equal("rules n0>n1:stall n2>n1:stall", LinkFaults.Command([one]));
        Assert.Equal("rules", LinkFaults.Command([]));

        var slow = new LinkRules(LinksOf("slow-link:0|1", 3), new LinkEffect(false, 50, 0.5, 1_000_000));
        var limited = new LinkRules(LinksOf("slow-link:0|1", 3), new LinkEffect(false, 10, 0, 2_000));
        Assert.Equal(
            "rules n0>n1:stall,delay=60,jitter=0.5,rate=2000 n1>n0:delay=60,jitter=0.5,rate=2000 n2>n1:stall",
            LinkFaults.Command([one, slow, limited]));
    }

    private static LinkSet LinksOf(string fault, int nodes)
    {
        var plan = FaultPlanCompiler.Compile(
            new FaultRequest { Faults = [fault + "@1s"] },
            new FaultLimits
            {
                Strategy = "raft", ClusterName = "raft", HasLeader = true, Nodes = nodes,
                Tolerance = nodes, DurationNanos = 2_000_000_000,
            },
            7);
        return LinkSet.Of(plan.Faults[0], plan.Faults[0].Target.Index, nodes);
    }
}
