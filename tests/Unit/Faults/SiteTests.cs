using CsCheck;
using Testbed.Faults;

namespace Testbed.Tests.Unit.Faults;

public sealed class SiteTests
{
    private const long Second = 1_000_000_000;

    private static readonly FaultLimits Five = new()
    {
        Strategy = "raft", ClusterName = "raft", HasLeader = true, Nodes = 5, Tolerance = 2,
        DurationNanos = 30 * Second, Sites = SiteMap.Parse("n0,n1,clients|n2,n3|n4"),
    };

    [Theory]
    [InlineData("n0,n1|n2", "n0,n1,clients|n2")]
    [InlineData(" N2 , 0 | Clients, n1 ", "n0,n2|n1,clients")]
    [InlineData("clients|n0", "clients|n0")]
    public void Clients_are_at_the_first_site_unless_they_are_named(string text, string meant) =>
        Assert.Equal(meant, SiteMap.Parse(text).ToString());

    [Theory]
    [InlineData("200Mbit", 25e6)]
    [InlineData("200 mbit/s", 25e6)]
    [InlineData("200Mbps", 25e6)]
    [InlineData("200Mb/s", 25e6)]
    [InlineData("1.5Gbit", 187.5e6)]
    [InlineData("1,000Mbit", 125e6)]
    [InlineData("25MB", 25e6)]
    [InlineData("100MBps", 100e6)]
    [InlineData("1MiB/s", 1 << 20)]
    public void A_bandwidth_is_read_in_bits_or_bytes_and_stored_without_loss(string text, double bytes)
    {
        Assert.Equal(bytes, Bandwidth.Parse(text));
        Assert.Equal(bytes, Bandwidth.Parse(Bandwidth.Format(bytes)), 0.001);
    }

    [Theory]
    [InlineData("200")]
    [InlineData("200M")]
    [InlineData("200Mb")]
    [InlineData("200mb")]
    [InlineData("0,500Mbit")]
    [InlineData("1,5Gbit")]
    public void A_bandwidth_that_may_mean_bits_or_bytes_is_refused(string text) =>
        Assert.Throws<FormatException>(() => Bandwidth.Parse(text));

    [Fact]
    public void A_pair_of_sites_has_its_own_round_trip_in_both_directions()
    {
        var distances = SiteDistances.Parse(SiteDistances.Parse("site2-site1=20ms, 80ms").ToString());
        var network = new SiteNetwork(Five.Sites!, distances, null);

        Assert.Equal([0, 0, 20, 20, 80], network.RoundTripsFrom(5).Select(time => time.TotalMilliseconds));
        Assert.Equal([20, 20, 0, 0, 80], network.RoundTripsFrom(2).Select(time => time.TotalMilliseconds));
    }

    [Fact]
    public void A_partition_of_a_site_cuts_exactly_the_links_that_leave_it_also_after_its_plan_is_stored() =>
        Gen.Int[0, 2].Array[3, 9].Where(places => places.Distinct().Count() == 3).Sample(places =>
        {
            var nodes = places.Length - 1;
            var members = places.Select((site, party) => (site, Name: party == nodes ? "clients" : $"n{party}"));
            var text = string.Join('|', members.GroupBy(each => each.site, each => each.Name)
                .OrderBy(site => site.Key).Select(site => string.Join(',', site)));
            var limits = Five with { Nodes = nodes, Sites = SiteMap.Parse(text), AllowOutage = true };

            var fault = Assert.Single(FaultPlan.FromJson(Compile(limits, "partition:site2@1s").ToJson()).Faults);

            var parties = Enumerable.Range(0, nodes + 1).ToList();
            foreach (var (source, sink) in parties.SelectMany(_ => parties, (source, sink) => (source, sink)))
            {
                var crosses = (places[source] == 1) != (places[sink] == 1);
                Assert.Equal(crosses, fault.Kind.Links!.Covers(fault.Target, FaultTarget.NoNode, source, sink, nodes));
            }

            var unreachable = parties.Where(party => (places[party] == 1) != (places[nodes] == 1));
            Assert.Equal(unreachable, fault.Target.Away(nodes));
        });

    [Theory]
    [InlineData("kill:site2@1s for 1s", "n2 n3")]
    [InlineData("isolate:SITE3@1s for 1s", "n4")]
    [InlineData("partition:site2|site3@1s", "n2,n3|n4")]
    [InlineData("slow-link:site1|site2,site3@1s", "n0,n1,clients|n2,n3,n4")]
    public void A_site_stands_for_its_nodes_and_clients(string fault, string targets) =>
        Assert.Equal(targets, string.Join(' ', Compile(Five, fault).Faults.Select(each => each.Target)));

    [Theory]
    [InlineData("kill:site2,site3@1s", "3 of 5 nodes would be down")]
    [InlineData("partition:site1@1s", "3 of 5 nodes would be down")]
    [InlineData("kill:site4@1s", "from site1 to site3")]
    [InlineData("partition:site1|n4@1s", "from site1 to site3")]
    [InlineData("partition:site1|site1@1s", "different sites")]
    [InlineData("kill:site1|site2@1s", "acts on nodes")]
    public void A_fault_that_does_not_fit_the_sites_is_refused_as_it_was_written(string fault, string why)
    {
        var refusal = Assert.Throws<FaultPlanException>(() => Compile(Five, fault)).Message;

        Assert.Contains(fault, refusal, StringComparison.Ordinal);
        Assert.Contains(why, refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kill:leader")]
    [InlineData("kill:n1")]
    [InlineData("kill:any")]
    [InlineData("pause:follower")]
    [InlineData("partition:n1")]
    public void A_fault_may_hit_a_node_whose_links_are_already_slow(string fault)
    {
        var plan = Compile(Five, "slow-link:all@0s node-rate 25MB", fault + "@10s for 5s");

        Assert.Equal(6, plan.Faults.Count);
    }

    [Theory]
    [InlineData("kill:n1@1s for 5s")]
    [InlineData("kill:n1@2s for 5s")]
    [InlineData("slow-link:n1@1s")]
    public void A_slow_link_cannot_begin_under_another_fault_of_its_node(string other) =>
        Assert.Throws<FaultPlanException>(() => Compile(Five, "slow-link:n1@2s", other));

    private static FaultPlan Compile(FaultLimits limits, params string[] faults) =>
        FaultPlanCompiler.Compile(new FaultRequest { Faults = faults }, limits, 1);
}
