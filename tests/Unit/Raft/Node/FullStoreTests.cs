using Testbed.Wire;

namespace Testbed.Tests.Unit.Raft;

/// <summary>A store that is full refuses writes before they are proposed; all else goes on.</summary>
public sealed class FullStoreTests
{
    private static readonly string Large = new('x', 1_000);

    [Fact]
    public void Every_replica_holds_what_was_let_in_and_deletes_make_room_again()
    {
        var cluster = Cluster(isVolatile: false);
        var accepted = Fill(cluster);
        Assert.InRange(accepted, 5, 10);
        cluster.Settle();
        var state = TestCluster.State(cluster.Leader);
        Assert.All(cluster.Alive, a => Assert.Equal(state, TestCluster.State(a.Process)));
        Assert.All(cluster.Alive, a => Assert.False(a.Process.Store.HasRoomFor(Large.Length + 10)));

        Assert.Equal(KvStatus.Ok, Ask(cluster, KvKind.Get, "k0").Status);
        Assert.Equal(KvStatus.Ok, Ask(cluster, KvKind.Delete, "k0").Status);
        Assert.Equal(KvStatus.Ok, cluster.Put("again", Large));
        Assert.True(Ask(cluster, KvKind.CompareAndSet, "more", Large).IsFull);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Nodes_that_come_back_have_all_of_it_and_refuse_as_before(bool isVolatile)
    {
        var cluster = Cluster(isVolatile);
        var accepted = Fill(cluster);
        cluster.Settle();
        foreach (var node in (int[])[0, 1, 2])
        {
            cluster.Kill(node);
            cluster.Ready().Boot(node).Store.LimitBytes = 10_000;
            cluster.Until(() => cluster[node].Metric("part") == "voter"
                && cluster.LeaderOrNull?.Raft.Changes.IsUnderWay == false, "it votes again");
            cluster.Settle();
            Assert.Equal(accepted, cluster[node].Store.Count);
            Assert.True(Ask(cluster, KvKind.Put, "more", Large).IsFull);
        }
    }

    [Fact]
    public void What_is_under_way_counts_and_who_comes_too_soon_is_asked_to_wait()
    {
        var cluster = Cluster(isVolatile: false);
        cluster.Loses = (_, _, _) => true;
        var leader = cluster.Leader;
        var put = 0UL;
        var answers = new List<KvReply>();
        while (answers.Count == 0)
        {
            Assert.True(put < 20);
            leader.Request(5, ++put, KvKind.Put, $"k{put}", Large);
            answers = leader.TakeAnswers(5);
        }

        Assert.Equal((put, KvStatus.Busy), (answers[0].CorrelationId, answers[0].Status));
        Assert.Equal((0, true), (leader.Store.Count, put > 5));
    }

    private static TestCluster Cluster(bool isVolatile)
    {
        var cluster = new TestCluster(3, isVolatile).Ready();
        foreach (var (_, process) in cluster.Alive)
        {
            process.Store.LimitBytes = 10_000;
        }

        return cluster;
    }

    /// <summary>Writes until the store is full; returns how many records it took.</summary>
    private static int Fill(TestCluster cluster)
    {
        for (var i = 0; i < 100; i++)
        {
            var answer = Ask(cluster, KvKind.Put, $"k{i}", Large);
            if (answer.Status != KvStatus.Ok)
            {
                Assert.True(answer.IsFull);
                return i;
            }
        }

        throw new InvalidOperationException("it took everything");
    }

    private static KvReply Ask(TestCluster cluster, KvKind kind, string key, string value = "")
    {
        var leader = cluster.Ready().Leader;
        leader.Request(5, 1, kind, key, value);
        List<KvReply> answers = [];
        cluster.Until(() => (answers = leader.TakeAnswers(5)).Count > 0, "an answer");
        return Assert.Single(answers);
    }
}
