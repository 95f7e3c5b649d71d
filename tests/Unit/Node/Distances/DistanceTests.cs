using Testbed.Raft;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Node.Distances;

/// <summary>The round trips and bytes of both stores across three sites, in virtual time.</summary>
public sealed class DistanceTests(ITestOutputHelper output)
{
    private const int Client = VirtualSites.Client;

    public static TheoryData<int, int, int> RoundTrips { get; } = new()
    {
        { 1, 1, 1 }, { 20, 20, 20 }, { 150, 150, 150 }, { 20, 150, 80 }, { 150, 20, 140 }, { 2000, 2000, 2000 },
    };

    [Theory]
    [MemberData(nameof(RoundTrips))]
    public void Every_raft_operation_takes_one_round_trip_to_the_leader_and_one_to_its_quorum(int a, int b, int c)
    {
        for (var seed = 1; seed <= 3; seed++)
        {
            var network = new VirtualSites(a, b, c);
            var cluster = new SiteCluster("raft", network, seed);
            var leader = cluster.Leader;
            cluster.Work(400);
            var expected = network.RoundTripMicros(Client, leader) + QuorumMicros(network, leader);
            Assert.Equal([expected], cluster.Ended.Select(ended => ended.Micros).Distinct());
            Assert.Equal("0", cluster.StatusOf(Client)["leader_suspicions"]);
        }
    }

    [Theory]
    [MemberData(nameof(RoundTrips))]
    public void A_killed_raft_leader_is_replaced_within_a_few_round_trips(int a, int b, int c)
    {
        for (var seed = 1; seed <= 10; seed++)
        {
            var network = new VirtualSites(a, b, c);
            var cluster = new SiteCluster("raft", network, seed);
            cluster.Kill(cluster.Leader);
            var micros = network.RunUntil(() => cluster.Leader >= 0);
            Assert.InRange(micros, 0, 100_000 + (5_000L * Math.Max(a, b)));
        }
    }

    [Theory]
    [MemberData(nameof(RoundTrips))]
    public void An_ecc_get_waits_for_the_nearest_quorum_and_a_put_first_for_all_nodes(int a, int b, int c)
    {
        var network = new VirtualSites(a, b, c);
        var cluster = new SiteCluster("ecc", network);
        cluster.Work(1000);
        var get = QuorumMicros(network, Client);
        var put = network.RoundTripsOf(Client).Max() + get;
        Assert.Equal([get], MicrosOf(cluster, KvKind.Get).Distinct());
        Assert.Equal([put], MicrosOf(cluster, KvKind.Put).Distinct());
        Assert.DoesNotContain(cluster.Ended, ended => ended.Result.Degraded);
        var status = cluster.StatusOf(Client);
        Assert.Equal(("0", "0"), (status["hedges"], status["resends"]));
    }

    [Fact]
    public void A_lease_has_the_same_length_at_every_distance()
    {
        var near = new RaftOptions { Self = new NodeId(0), Nodes = 2, Seed = 1 };
        var far = near.WithDistances(new NodeDistances([TimeSpan.Zero, TimeSpan.FromSeconds(2)]));
        Assert.Equal((8_000_000, near.LeaseMicros), (far.ElectionTimeoutMicros, far.LeaseMicros));
    }

    [Fact]
    public void An_ecc_get_fetches_one_element_from_another_site()
    {
        var network = new VirtualSites(60, 60, 60);
        var cluster = new SiteCluster("ecc", network);
        cluster.Load(200);
        Array.Clear(network.Bytes);
        for (var key = 0; key < 200; key++)
        {
            cluster.Submit(KvKind.Get, key);
            network.Run(5_000);
        }

        cluster.Drain();
        var near = network.Bytes[0, Client];
        Assert.Equal(near, network.Bytes[1, Client]);
        Assert.Equal(near, network.Bytes[2, Client] + network.Bytes[3, Client] + network.Bytes[4, Client]);
    }

    [Fact]
    public void A_distant_ecc_node_is_left_out_while_it_is_silent_and_used_again_afterwards()
    {
        var cluster = new SiteCluster("ecc", new VirtualSites(60, 150, 100)) { Paused = 4 };
        cluster.Work(200);
        Assert.Equal(120_000, MicrosOf(cluster, KvKind.Put).Last());
        cluster.Paused = null;
        cluster.Work(200);
        Assert.Equal(210_000, MicrosOf(cluster, KvKind.Put).Last());
    }

    [Slow]
    [Theory]
    [InlineData(60, 200, 20_000, 0)]
    [InlineData(60, 50, 15_000, 13)]
    [InlineData(60, 10, 5_000, 0)]
    public void An_empty_node_catches_up_at_the_speed_of_its_links(
        int roundTripMillis, int megabits, int records, int sliceMillis)
    {
        var raft = CatchUp("raft", roundTripMillis, megabits, records, sliceMillis);
        var ecc = CatchUp("ecc", roundTripMillis, megabits, records, sliceMillis);

        // Connecting, joining and opening the window take some round trips.
        var linkMicros = 8 * raft.Bytes.Sum() / megabits;
        Assert.InRange(raft.Micros, linkMicros, linkMicros + (20_000L * roundTripMillis));
        Assert.InRange(ecc.Micros, 0, raft.Micros);

        // An element with its key takes 396 bytes. One comes from the node's own site, and about one from each other.
        var shares = ecc.Bytes.Select(bytes => bytes / (396.0 * records)).ToArray();
        Assert.InRange(shares[3], 1, 1.05);
        Assert.InRange(shares[0] + shares[1] + shares[4], 2, 2.1);
        Assert.InRange(shares[4], 0.7, 1.05);
    }

    private static long QuorumMicros(VirtualSites network, int process) =>
        network.RoundTripsOf(process).Order().ElementAt(2);

    private static IEnumerable<long> MicrosOf(SiteCluster cluster, KvKind kind) =>
        cluster.Ended.Where(ended => ended.Kind == kind).Select(ended => ended.Micros);

    /// <summary>Restarts n2 empty. Returns its time to catch up, and the bytes that each node sent it.</summary>
    private (long Micros, long[] Bytes) CatchUp(
        string strategy, int roundTripMillis, int megabits, int records, int sliceMillis)
    {
        VirtualSites network;
        SiteCluster cluster;
        var seed = 0;
        do
        {
            network = new VirtualSites(roundTripMillis, roundTripMillis, roundTripMillis);
            cluster = new SiteCluster(strategy, network, ++seed);
        }
        while (cluster.Leader is 2 or 3);

        cluster.Load(records);
        cluster.Kill(2);
        network.Run(1_000_000);
        network.Megabits = megabits;
        network.SliceMicros = 1_000L * sliceMillis;
        Array.Clear(network.Bytes);
        cluster.Start(2);
        var micros = network.RunUntil(() => cluster.IsCaughtUp(2));
        Assert.Equal($"{records}", cluster.StatusOf(2)["store_keys"]);
        long[] bytes = [.. Enumerable.Range(0, VirtualSites.Nodes).Select(node => network.Bytes[node, 2])];
        output.WriteLine($"{strategy}: {micros / 1000} ms, bytes {string.Join(' ', bytes)}");
        return (micros, bytes);
    }
}
