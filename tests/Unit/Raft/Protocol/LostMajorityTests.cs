using Testbed.Raft;
using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Raft;

/// <summary>
/// R16: that a cluster is lost is said when it is certain, and only then. Silence is never a proof.
/// </summary>
public sealed class LostMajorityTests
{
    private readonly Dictionary<int, byte[]> _notes = [];

    [Fact]
    public void When_most_voters_come_back_empty_every_node_says_so_and_refuses_with_the_reason()
    {
        var cluster = Forgetful(3, 0, 1);
        cluster.Until(() => cluster.Alive.All(a => a.Process.Core.IsLost), "LOST");
        Assert.Equal("lost", cluster[0].Metric("standing"));
        Assert.Equal("1", cluster[2].Metric("lost"));
        cluster[2].Request(9, 1, KvKind.Put, "key", "v");
        var answer = Assert.Single(cluster[2].TakeAnswers(9));
        Assert.Equal(KvStatus.Busy, answer.Status);
        Assert.StartsWith("LOST", System.Text.Encoding.ASCII.GetString(answer.Value.Span),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(5, 2)]
    [InlineData(5, 1)]
    public void Nobody_says_so_while_voters_are_only_silent(int nodes, int restarted)
    {
        var cluster = Cluster(nodes);
        Kill(cluster, [.. Enumerable.Range(0, nodes - 1)]);
        for (var node = 0; node < restarted; node++)
        {
            cluster.Boot(node);
        }

        cluster.Run(20_000_000);
        Assert.DoesNotContain(cluster.Alive, a => a.Process.Core.IsLost);
    }

    [Fact]
    public void When_all_come_back_empty_what_they_had_noted_tells_them()
    {
        var cluster = Forgetful(3, 0, 1, 2);
        cluster.Until(() => cluster.Alive.All(a => a.Process.Core.IsLost), "LOST");
    }

    [Fact]
    public void A_minority_that_comes_back_empty_is_taken_in_again_and_nothing_is_lost()
    {
        var cluster = Forgetful(5, 0, 3);
        for (var round = 0; round < 1_000; round++)
        {
            cluster.Run(5_000);
            Assert.DoesNotContain(cluster.Alive, a => a.Process.Core.IsLost);
        }

        Assert.Equal("0.2 1.1 2.1 3.2 4.1", TestCluster.Members(cluster.Leader));
    }

    [Fact]
    public void An_impatient_restart_of_one_after_the_other_is_a_loss_too()
    {
        // The first has its part again, but not yet its vote, when the second forgets.
        var cluster = Cluster(3);
        var first = cluster.Alive.First(a => a.Node != cluster.LeaderNode).Node;
        Kill(cluster, first);
        cluster.Boot(first);
        cluster.UntilStep(() => cluster[first].Raft.Incarnation == 2, "a learner");
        var second = cluster.LeaderNode;
        Kill(cluster, second);
        cluster.Boot(second);
        cluster.Until(() => cluster.Alive.All(a => a.Process.Core.IsLost), "LOST");
    }

    [Fact]
    public void An_answer_counts_only_if_it_was_asked_for_when_the_voters_were_known()
    {
        var watch = new LossWatch(0);
        var voters = Note(5, Life(0, 2), Life(1, 1), Life(2, 1));
        var early = watch.Ask();
        watch.Hear(2, early, 1, voters);
        watch.Hear(0, early, 0, Note(0, Life(0, 1), Life(1, 1), Life(2, 1)));
        watch.Hear(1, early, 0, voters);
        Assert.False(watch.IsLost);
        var late = watch.Ask();
        watch.Hear(1, late, 0, voters);
        Assert.False(watch.IsLost);
        watch.Hear(0, late, 0, voters);
        Assert.True(watch.IsLost);
    }

    [Fact]
    public void Newer_voters_make_old_answers_void()
    {
        var watch = new LossWatch(0);
        var old = Note(5, Life(0, 1), Life(1, 1), Life(2, 1));
        watch.Hear(2, watch.Ask(), 1, old);
        var question = watch.Ask();
        watch.Hear(0, question, 0, old);
        watch.Hear(3, question, 1, Note(9, Life(2, 1), Life(3, 1), Life(4, 1)));
        watch.Hear(1, question, 0, old);
        Assert.False(watch.IsLost);
    }

    [Theory]
    [InlineData(5UL, true)]
    [InlineData(6UL, false)]
    public void Half_of_an_even_number_is_enough_when_the_others_know_of_no_later_change(
        ulong logged, bool isLost)
    {
        var watch = new LossWatch(0);
        var voters = Note(5, Life(0, 1), Life(1, 1), Life(2, 1), Life(3, 1));
        for (var round = 0; round < 4; round++)
        {
            var question = watch.Ask();
            watch.Hear(0, question, 0, null);
            watch.Hear(1, question, 0, null);
            watch.Hear(2, question, 1, voters);
        }

        Assert.False(watch.IsLost);
        watch.Hear(3, watch.Ask(), 1, voters with { Logged = logged });

        Assert.Equal(isLost, watch.IsLost);
    }

    [Theory]
    [InlineData(5UL, true)]
    [InlineData(6UL, false)]
    public void Voters_that_are_to_go_are_no_loss_when_they_may_have_gone_already(ulong logged, bool isLost)
    {
        // 0 was replaced; then 1 died, perhaps after it had helped to commit that its half goes. Node 2,
        // which would know, is silent, and can lead with 0.
        var watch = new LossWatch(0);
        var joint = new VoterNote(
            5, 5, [Life(0, 2), Life(1, 1), Life(2, 1)], [Life(0, 1), Life(1, 1), Life(2, 1)]);
        for (var round = 0; round < 4; round++)
        {
            var question = watch.Ask();
            watch.Hear(0, question, 2, joint with { Logged = 6 });
            watch.Hear(1, question, 0, joint with { Logged = logged });
        }

        Assert.Equal(isLost, watch.IsLost);
    }

    [Fact]
    public void A_node_without_a_note_of_its_earlier_process_proves_nothing_in_an_odd_number()
    {
        // It may have voted for members that nobody else who answers knows of.
        var watch = new LossWatch(0);
        var voters = Note(5, Life(0, 1), Life(1, 1), Life(2, 1));
        for (var round = 0; round < 4; round++)
        {
            var question = watch.Ask();
            watch.Hear(0, question, 0, null);
            watch.Hear(1, question, 0, null);
            watch.Hear(2, question, 1, voters);
        }

        Assert.False(watch.IsLost);
    }

    [Theory]
    [InlineData(false, false, false)]
    [InlineData(true, false, true)]
    [InlineData(false, true, true)]
    public void Founders_that_never_knew_a_term_lose_nothing(bool first, bool second, bool isLost)
    {
        var watch = new LossWatch(0);
        var founders = VoterNote.OfFounders(3);
        for (var round = 0; round < 4; round++)
        {
            var question = watch.Ask();
            watch.Hear(0, question, 0, founders with { HasBegun = first });
            watch.Hear(1, question, 0, founders with { HasBegun = second });
        }

        Assert.Equal((isLost, !isLost), (watch.IsLost, watch.HasNeverBegun));
    }

    [Fact]
    public void A_note_survives_its_bytes_and_what_is_none_reads_as_nothing()
    {
        var note = new VoterNote(7, 9, [Life(0, 1), Life(3, 12)], [Life(1, 4)], HasBegun: false);
        var read = VoterNote.Read(note.ToBytes())!;
        Assert.True(read.HasVotersOf(note));
        Assert.Equal((7UL, 9UL, false), (read.AsOf, read.Logged, read.HasBegun));
        Assert.Null(VoterNote.Read(default));
        Assert.Null(VoterNote.Read(note.ToBytes().AsMemory(1)));
        Assert.Null(VoterNote.Read((byte[])[2, .. note.ToBytes().AsSpan(1)]));
    }

    private static MemberId Life(byte node, uint incarnation) => new(new NodeId(node), incarnation);

    private static VoterNote Note(ulong asOf, params MemberId[] voters) => new(asOf, asOf, voters, []);

    private TestCluster Cluster(int nodes)
    {
        var cluster = new TestCluster(
            nodes, isVolatile: true, options => _notes.TryGetValue(options.Self.Index, out var note)
                ? options with { Amnesia = true, FormerNote = note } : options).Ready();
        cluster.Put("key");
        cluster.Settle();
        return cluster;
    }

    private TestCluster Forgetful(int nodes, params int[] forget)
    {
        var cluster = Cluster(nodes);
        Kill(cluster, forget);
        foreach (var node in forget)
        {
            cluster.Boot(node);
        }

        return cluster;
    }

    private void Kill(TestCluster cluster, params int[] nodes)
    {
        foreach (var node in nodes)
        {
            _notes[node] = cluster[node].Core.PartNote.ToArray();
            cluster.Kill(node);
        }
    }
}
