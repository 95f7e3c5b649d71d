using Testbed.Raft;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Raft;

/// <summary>
/// Whom a leader asks whether it still leads (thesis, 6.4), and what it does when they keep silent.
/// </summary>
public sealed class ReadRoundTests
{
    [Theory]
    [InlineData(3, 1)]
    [InlineData(5, 2)]
    public void A_read_asks_no_more_members_than_a_quorum_takes(int nodes, int asked)
    {
        var cluster = new TestCluster(nodes, isVolatile: false).Ready();
        Assert.Equal(asked, Ask(cluster, 1).Count);
        Assert.Single(cluster.Leader.TakeAnswers(9));
    }

    [Fact]
    public void Who_is_asked_and_keeps_silent_is_asked_last_from_then_on()
    {
        var cluster = new TestCluster(3, isVolatile: false).Ready();
        var silent = Assert.Single(Ask(cluster, 1));
        cluster.Leader.TakeAnswers(9);
        cluster.Loses = (from, _, message) => from == silent
            && message.Kind == RaftMessageKind.HeartbeatReply;
        Assert.Equal(silent, Assert.Single(Ask(cluster, 2)));
        Assert.Empty(cluster.Leader.TakeAnswers(9));

        // Late: everybody is asked, and the other one answers.
        cluster.Run(cluster.Leader.Options.ReadTimeoutMicros);
        Assert.Single(cluster.Leader.TakeAnswers(9));
        Assert.NotEqual(silent, Assert.Single(Ask(cluster, 3)));
        Assert.Single(cluster.Leader.TakeAnswers(9));
    }

    [Fact]
    public void Of_those_who_answered_the_same_round_the_quicker_one_is_asked()
    {
        foreach (var quick in new[] { 1, 2 })
        {
            var node = new TestNode(0, 3);
            node.Elect();
            node.Receive(
                1, new RaftMessage { Kind = RaftMessageKind.AppendReply, Term = 1, Index = 1,
                    IsAccepted = true });
            node.Receive(quick, Beat(node));
            node.Receive(3 - quick, Beat(node));
            node.TakeTo(1);
            node.TakeTo(2);
            node.Request(9, 1, KvKind.Get, "k");
            Assert.Single(node.TakeTo(quick), m => m.Kind == RaftMessageKind.Heartbeat);
            Assert.DoesNotContain(node.TakeTo(3 - quick), m => m.Kind == RaftMessageKind.Heartbeat);
        }
    }

    [Fact]
    public void Who_is_cut_off_is_not_asked()
    {
        var cluster = new TestCluster(3, isVolatile: false).Ready();
        var first = Assert.Single(Ask(cluster, 1));
        cluster.Cut(cluster.LeaderNode, first);
        Assert.NotEqual(first, Assert.Single(Ask(cluster, 2)));
        Assert.Equal(2, cluster.Leader.TakeAnswers(9).Count);
    }

    [Fact]
    public void Reads_that_waited_get_their_round_with_the_answer_to_the_last_one_under_way()
    {
        var node = Leader(readRounds: 1);
        AskTogether(node, 1);
        var first = node.Raft.Reads.Latest;
        AskTogether(node, 1);
        Assert.Equal(first, node.Raft.Reads.Latest);

        node.Receive(1, Beat(node));
        Assert.Single(node.TakeAnswers(9));
        Assert.Equal(first + 1, node.Raft.Reads.Latest);
        node.Receive(1, Beat(node));
        Assert.Single(node.TakeAnswers(9));
    }

    [Fact]
    public void A_further_round_begins_for_half_as_many_reads_as_wait_for_others()
    {
        var node = Leader(readRounds: 4);
        AskTogether(node, 10);
        var first = node.Raft.Reads.Latest;
        AskTogether(node, 4);
        Assert.Equal(first, node.Raft.Reads.Latest);
        AskTogether(node, 1);
        Assert.Equal(first + 1, node.Raft.Reads.Latest);

        node.Receive(1, Beat(node));
        Assert.Equal(15, node.TakeAnswers(9).Count);
    }

    [Fact]
    public void Answers_of_one_batch_are_bounded_and_the_rest_needs_no_further_input()
    {
        var node = Leader(readRounds: 1, readBytes: 2 * KvReply.HeaderBytes);
        AskTogether(node, 5);
        node.Receive(1, Beat(node));
        foreach (var expected in new[] { (2, true), (2, true), (1, false) })
        {
            Assert.Equal(expected, (node.TakeAnswers(9).Count, node.Core.HasWorkLeft));
            node.Advance(5_000);
        }
    }

    private static TestNode Leader(int readRounds, long readBytes = long.MaxValue)
    {
        var node = new TestNode(0, 3, options: new RaftOptions
        {
            Self = new NodeId(0), Nodes = 3, Seed = 1, ReadRounds = readRounds, ReadBytes = readBytes,
        });
        node.Elect();
        node.Receive(
            1, new RaftMessage { Kind = RaftMessageKind.AppendReply, Term = 1, Index = 1,
                IsAccepted = true });
        return node;
    }

    // Gets that arrive in one batch.
    private static void AskTogether(TestNode node, int reads)
    {
        for (var number = 0; number < reads; number++)
        {
            var request = new KvRequest((ulong)number, KvKind.Get, "k"u8.ToArray(), default, 0, 0);
            var bytes = new byte[request.MaxBytes];
            Assert.True(node.Core.Receive(
                Endpoint.Client(9), bytes.AsMemory(0, request.Write(bytes)), node));
        }

        node.Core.Flush(node);
    }

    private static RaftMessage Beat(TestNode node) =>
        new() { Kind = RaftMessageKind.HeartbeatReply, Term = 1, Round = node.Raft.Reads.Latest };

    // Nodes that hear a heartbeat on account of one get.
    private static List<int> Ask(TestCluster cluster, ulong number)
    {
        var asked = new List<int>();
        cluster.Sees = (_, to, message) =>
        {
            if (message.Kind == RaftMessageKind.Heartbeat)
            {
                asked.Add(to);
            }
        };
        cluster.Leader.Request(9, number, KvKind.Get, "k");
        cluster.Deliver();
        cluster.Sees = null;
        return asked;
    }
}
