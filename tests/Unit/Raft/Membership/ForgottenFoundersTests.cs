using Testbed.Raft;
using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Raft.Membership;

/// <summary>
/// Level memory: founders whose directories were emptied, too, so that nothing tells their next processes what
/// they did. These found a cluster only if none can have had a leader.
/// </summary>
public sealed class ForgottenFoundersTests
{
    private const int First = 0;
    private const int Voter = 1;
    private const int Idle = 2;
    private const int Second = 3;
    private const int Third = 4;

    [Theory]
    [InlineData(0, true)]
    [InlineData(77, false)]
    public void Only_who_has_promised_nothing_proves_that_no_leader_was_elected(ulong promise, bool may)
    {
        var founding = new Founding(First, 5, 1, FoundingRight.Unknown, 100);
        for (var other = 1; other < 5; other++)
        {
            Assert.False(founding.MayFound);
            founding.Hear(other, new RaftMessage
            {
                Kind = RaftMessageKind.Join, Nonce = 10 + (ulong)other, MayFound = true, Promise = promise,
            }, 5);
            if (founding.MayFound)
            {
                break;
            }
        }

        Assert.Equal(may, founding.MayFound);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void When_a_founder_is_gone_before_it_promised_the_others_give_up_theirs_and_all_found(int nodes)
    {
        var cluster = new TestCluster(nodes, isVolatile: true) { Loses = (from, _, m) =>
            from == 1 && m.Promise != 0 };
        cluster.Until(() => cluster.Alive.All(a => a.Process.Raft.FoundersPromise != 0), "promises");
        cluster.Kill(1);
        cluster.Loses = (_, _, _) => false;
        cluster.Boot(1, amnesia: true);
        cluster.Ready();
        Assert.Equal(KvStatus.Ok, cluster.Put("k"));
    }

    /// <summary>
    /// A leader is elected by the votes of three founders and acknowledges a write that three hold, but never
    /// are three of them there at once: one after the other is emptied, and its next process hears those that
    /// have not voted yet. In the end nothing is left of the write.
    /// </summary>
    [Fact]
    public void Founders_that_have_not_voted_yet_do_not_prove_that_nobody_ever_will()
    {
        var cluster = new TestCluster(5, isVolatile: true);
        var stalled = new Queue<(int To, RaftMessage Message)>();
        var campaigns = false;

        // Nodes to which news take long; and those that came back, whom only these reach.
        HashSet<int> slow = [Second, Third];
        HashSet<int> apart = [];
        cluster.Loses = (from, to, m) =>
        {
            if (slow.Contains(to))
            {
                // It has promised, and learns late what came of it.
                var isNews = m.Kind != RaftMessageKind.Join || m.Promise != 0;
                if (isNews && from == First)
                {
                    stalled.Enqueue((to, m));
                }

                return isNews || apart.Contains(from);
            }

            return apart.Contains(from) != apart.Contains(to)
                ? !slow.Contains(from)
                : (m.Kind == RaftMessageKind.PreVote && (from != First || !campaigns))
                    || (m.Kind == RaftMessageKind.Vote && to == Idle);
        };
        cluster.Until(() => ((int[])[Second, Third]).All(node => stalled.Any(s =>
            s.To == node && s.Message.Kind == RaftMessageKind.Welcome)), "the last two are welcomed");
        campaigns = true;
        cluster.UntilStep(() => cluster[Voter].Raft.Term == 1, "a vote");
        cluster.Deliver();
        Assert.Equal(RaftRole.Candidate, cluster[First].Raft.Role);

        Replace(Idle, emptied: false);
        Replace(Voter, emptied: true);
        Wake(Second);
        Assert.Equal(RaftRole.Leader, cluster[First].Raft.Role);
        cluster[First].Request(9, 1, KvKind.Put, "k", "v");
        cluster.Deliver();
        Replace(Second, emptied: true);
        Wake(Third);
        cluster.Until(() => cluster[First].TakeAnswers(9) is [{ Status: KvStatus.Ok }], "the write");

        cluster.Kill(First);
        cluster.Kill(Third);
        cluster.Loses = (_, _, _) => false;
        cluster.Boot(First, amnesia: true);
        cluster.Boot(Third, amnesia: true);
        cluster.Run(20_000_000);
        Assert.All(cluster.Alive, a => Assert.Equal(0U, a.Process.Raft.Incarnation));

        void Replace(int node, bool emptied)
        {
            cluster.Kill(node);
            apart.Add(node);
            cluster.Boot(node, amnesia: emptied);
            cluster.Deliver();
        }

        void Wake(int node)
        {
            slow.Remove(node);
            foreach (var (_, message) in stalled.Where(s => s.To == node))
            {
                cluster[node].Receive(First, message);
            }

            cluster.Deliver();
        }
    }
}
