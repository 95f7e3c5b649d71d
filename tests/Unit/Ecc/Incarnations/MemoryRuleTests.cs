using Testbed.Wire;

namespace Testbed.Tests.Unit.Ecc;

/// <summary>The rules of a node that restarts empty, until it is registered and when it is reset.</summary>
public sealed class MemoryRuleTests : EmptyNode
{
    [Fact]
    public void E6_a_starting_node_acknowledges_nothing()
    {
        Boot(Options());
        Assert.Null(PreWrite(V(10)));
        var buffer = new byte[256];
        foreach (var version in new[] { EccVersion.None, V(10) })
        {
            Assert.True(Core.Receive(Endpoint.Client(1),
                buffer.AsMemory(0, EccFetch.Write(buffer, 6, Key, version, 1, false)), Output));
        }

        Assert.Empty(Output.Sent!);
        Assert.Equal(0, Core.Replica.Held.Count);
        Assert.True(Core.Replica.FinOf(Key).IsNone);
        Assert.Equal("starting", StatusProbe.Of(Core.Report).TextOf("standing"));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void A_starting_node_asks_again_as_soon_as_a_registered_peer_has_connected(bool isRegistered, int requests)
    {
        Boot(Options());
        Output.Sent!.Clear();
        var request = new byte[EccRegister.Bytes];
        new EccRegister(new EccProcess(0, 5, 0), HasMemory: isRegistered).Write(request);
        Receive(2, request);
        Assert.Equal(requests, Output.Sent.Count(sent => sent.To.Id == 2 && sent.Message[0] == EccTypes.Register));
    }

    [Fact]
    public void A_node_takes_an_incarnation_above_every_one_that_is_remembered_under_another_nonce()
    {
        Boot(Options());
        Assert.Equal(new EccRegister(new EccProcess(0, Nonce, 0), false), Registers());
        (Known[0], Nonces[0]) = (3, 5);
        Answer(1);
        Answer(2);

        // A process that is killed before q nodes can let it in leaves nothing behind.
        Assert.Equal(0U, Asked().Incarnation);
        Answer(3);
        Assert.Equal(4U, Asked().Incarnation);
        Answer(1);
        Answer(2);
        Assert.Equal(EccStanding.Starting, Core.Readiness.Standing);
        Answer(3);
        Assert.Equal((EccStanding.Recovering, 4U), (Core.Readiness.Standing, Core.Readiness.Incarnation));
    }

    [Fact]
    public void A_node_asks_for_another_incarnation_when_a_peer_has_heard_of_it_elsewhere()
    {
        Boot(Options(amnesia: true));
        Answer(1);
        Answer(2);
        Answer(3);
        Assert.Equal(1U, Asked().Incarnation);
        (Known[0], Nonces[0]) = (1, 0);
        Answer(1, accepts: false);
        Assert.Equal(2U, Asked().Incarnation);
    }

    [Fact]
    public void Only_q_ready_consistent_answers_register()
    {
        Boot(Options(amnesia: true));
        Answer(1);
        Answer(2, EccStanding.Recovering);
        Answer(3);
        Assert.Equal(0U, Asked().Incarnation);
        Answer(4);
        Assert.Equal(1U, Asked().Incarnation);
        Answer(1);
        Answer(2, EccStanding.Recovering);
        Answer(3);
        Assert.Equal(EccStanding.Starting, Core.Readiness.Standing);

        // Node 4 knows that node 1 has restarted since.
        Known[1] = 1;
        Answer(4);
        Assert.Equal(EccStanding.Starting, Core.Readiness.Standing);
        Answer(1);
        Assert.Equal(EccStanding.Recovering, Core.Readiness.Standing);
        Assert.Equal(1U, Ack(V(10)).Head.KnownOf(1));
    }

    [Fact]
    public void A_cluster_is_founded_only_by_nodes_that_are_all_fresh()
    {
        Boot(Options());
        for (byte peer = 1; peer < 4; peer++)
        {
            Answer(peer, EccStanding.Starting, fresh: true);
        }

        Answer(4, EccStanding.Starting, fresh: false);
        Assert.Equal(EccStanding.Starting, Core.Readiness.Standing);
        Answer(4, EccStanding.Starting, fresh: true);
        Assert.True(Core.Readiness.IsReady);
        var ack = Ack(V(10));
        Assert.Equal((EccStoreStatus.Stored, true, 0U, 0), (ack.Status, ack.Head.Ready, ack.Head.Incarnation,
            ack.Head.KnownCount));
    }

    [Fact]
    public void A_founder_lets_in_a_process_that_was_fresh_with_it()
    {
        Boot(Options());
        Answer(1, EccStanding.Starting, fresh: true);
        Answer(2, EccStanding.Starting, fresh: true);
        Answer(3, founded: true);
        Assert.True(Core.Readiness.IsReady);
    }

    [Fact]
    public void A_founder_of_whose_number_another_process_is_remembered_is_let_in_all_the_same()
    {
        Boot(Options());
        (Known[0], Nonces[0]) = (0, 5);
        Answer(1, EccStanding.Starting, accepts: false);

        // Neither are q READY nor all fresh, and never will be.
        Answer(2, founded: true, accepts: false);
        Assert.Equal(1U, Asked().Incarnation);
        Answer(1, EccStanding.Starting, founded: true);
        Answer(2, founded: true);
        Answer(3, founded: true);
        Assert.True(Core.Readiness.IsReady);
    }

    [Fact]
    public void A_cluster_is_not_founded_with_a_process_that_is_gone()
    {
        Boot(Options());
        Answer(1, EccStanding.Starting, fresh: true);
        Core.LinkDown(Endpoint.Peer(new NodeId(1)), Output);
        for (byte peer = 2; peer < 5; peer++)
        {
            Answer(peer, EccStanding.Starting, fresh: true);
        }

        Assert.Equal(EccStanding.Starting, Core.Readiness.Standing);
        Answer(1, EccStanding.Starting, fresh: true);
        Assert.True(Core.Readiness.IsReady);
    }

    [Fact]
    public void Founders_are_the_processes_that_said_so_themselves()
    {
        Boot(Options());
        var buffer = new byte[1024];
        for (byte peer = 1; peer < 5; peer++)
        {
            // What is known of it is a process before; the one that answers has not registered here yet.
            Receive(peer, buffer[..new EccRegister(new EccProcess(0, 50, 0), false).Write(buffer)]);
        }

        var asked = Asked();
        var known = new byte[20];
        var processes = Processes(new uint[5], [asked.Nonce, 0, 0, 0, 0]);
        for (byte peer = 1; peer < 5; peer++)
        {
            var reply = new EccRegisterReply(
                asked, new EccProcess(1, 100UL + peer, 1), EccStanding.Starting, true, known, processes,
                default, default);
            Receive(peer, buffer[..reply.Write(buffer)]);
        }

        Assert.True(Core.Readiness.IsReady);
        Receive(2, buffer[..new EccRegister(new EccProcess(1, 102, 1), true).Write(buffer)]);
        Assert.True(EccRegisterReply.TryRead(Output.Sent![^1].Message, out var told));
        Assert.Equal([asked.Nonce, 101UL, 102, 103, 104], Enumerable.Range(0, 5).Select(told.FounderOf));
        Assert.Equal((1U, new EccProcess(1, 103, 1)), (told.KnownOf(3), told.ProcessOf(3)));
    }

    [Fact]
    public void What_a_rebuild_still_hears_after_a_reset_does_no_harm()
    {
        Boot(Options(amnesia: true));
        Register();
        var (scan, peers) = Scanned();
        Assert.Equal(KvStatus.Ok, Reset(1));
        foreach (var peer in peers)
        {
            Show(peer, scan);
        }

        Assert.Equal((EccStanding.Starting, 0), (Core.Readiness.Standing, Core.Replica.Store.Count));
    }

    [Fact]
    public void A_node_that_one_peer_takes_for_outdated_goes_on_under_a_later_incarnation()
    {
        BootReady();
        PreWrite(V(10));
        Finalize(V(10));

        // Peer 4 remembers incarnation 2, of a process that was killed before q nodes did.
        HearsOfLater(2);
        Tick(200_000);
        var own = new EccProcess(1, Nonce, 1);
        Assert.Equal(new EccRegister(own, true), Registers());
        AnswerAs(4, 2, new EccProcess(2, 66, 2));
        AnswerAs(1, 1, own);
        Assert.Equal(own, Asked());

        // Peer 2 has only heard of it.
        AnswerAs(2, 2, own);
        var wanted = new EccProcess(3, Nonce, 1);
        Assert.Equal(new EccRegister(wanted, true), Registers());
        AnswerAs(1, 3, wanted);
        AnswerAs(3, 2, own);
        Assert.Equal(1U, Core.Readiness.Incarnation);
        AnswerAs(3, 3, wanted);
        Assert.Equal(
            (true, 3U, V(10)), (Core.Readiness.IsReady, Core.Readiness.Incarnation, Core.Replica.FinOf(Key)));
        Assert.True(Ack(V(11)).Head is { Ready: true, Incarnation: 3 });
    }

    [Fact]
    public void A_node_that_was_replaced_stays_void_and_makes_nobody_else_so()
    {
        BootReady();
        HearsOfLater(2);
        Tick(200_000);
        var own = new EccProcess(1, Nonce, 1);
        AnswerAs(4, 1, own);

        // Its successor has taken a later incarnation since, of which this peer has only heard.
        AnswerAs(3, 5, new EccProcess(2, 66, 2));
        AnswerAs(1, 2, new EccProcess(2, 66, 2));
        Assert.Equal(EccStanding.Ready, ShownStanding());
        AnswerAs(2, 2, new EccProcess(2, 66, 2));
        Assert.Equal((own, 1U), (Asked(), Core.Readiness.Incarnation));

        // Those who recover must count it among the empty ones: nobody may adopt what it holds.
        Assert.Equal(EccStanding.Starting, ShownStanding());
    }

    private void BootReady()
    {
        Boot(Options(amnesia: true));
        Register();
        var (scan, peers) = Scanned();
        foreach (var peer in peers)
        {
            Show(peer, scan);
        }

        Assert.True(Core.Readiness.IsReady);
    }

    private EccStanding ShownStanding()
    {
        var buffer = new byte[EccRegister.Bytes];
        Receive(4, buffer[..new EccRegister(new EccProcess(0, 104, 0), false).Write(buffer)]);
        Assert.True(EccRegisterReply.TryRead(Output.Sent![^1].Message, out var reply));
        return reply.Standing;
    }

    private void HearsOfLater(uint incarnation)
    {
        var fence = new EccFence(1, 0, 9, 10, Bytes([incarnation, 0, 0, 0, 0]), default);
        var buffer = new byte[fence.MaxBytes];
        Receive(4, buffer[..fence.Write(buffer)]);
    }

    /// <summary>A READY peer says what it knows of this node.</summary>
    private void AnswerAs(byte peer, uint known, EccProcess process)
    {
        var processes = new byte[5 * EccProcess.Bytes];
        var writer = new WireWriter(processes);
        process.Write(ref writer);
        var reply = new EccRegisterReply(
            Asked(), new EccProcess(0, 100UL + peer, 0), EccStanding.Ready, false,
            Bytes([known, 0, 0, 0, 0]), processes, default, default);
        var buffer = new byte[reply.MaxBytes];
        Receive(peer, buffer[..reply.Write(buffer)]);
    }

    private void Finalize(EccVersion version)
    {
        var buffer = new byte[256];
        var length = EccFetch.Write(buffer, 6, Key, version, 0, false, new EccEvidence(1, Known[1], false));
        Assert.True(Core.Receive(Endpoint.Client(1), buffer.AsMemory(0, length), Output));
    }

    [Fact]
    public void A_node_that_has_voted_before_never_founds_and_says_lost()
    {
        Boot(Options(amnesia: true));
        for (var round = 0; round < 15; round++)
        {
            for (byte peer = 1; peer < 5; peer++)
            {
                Answer(peer, EccStanding.Starting, fresh: true);
            }

            Tick(100_000);
        }

        Assert.Equal(EccStanding.Starting, Core.Readiness.Standing);
        Assert.True(Core.IsLost);
        Assert.True(EccRefusal.TryRead(PreWrite(V(10))!, out var refusal) && refusal.OperationId == 5);
        var status = StatusProbe.Of(Core.Report);
        Assert.Equal(("lost", 1, 0), (status.TextOf("standing"), status["lost"], status["ready"]));
    }

    [Fact]
    public void A_lost_node_goes_on_when_enough_nodes_that_remember_are_back()
    {
        A_node_that_has_voted_before_never_founds_and_says_lost();
        Tick(100_000);
        Register();
        Assert.False(Core.IsLost);
        Assert.Equal("recovering", StatusProbe.Of(Core.Report).TextOf("standing"));
    }

    [Fact]
    public void A_reset_needs_the_incarnation_and_makes_the_node_a_fresh_one()
    {
        A_node_that_has_voted_before_never_founds_and_says_lost();
        Assert.Equal(KvStatus.Rejected, Reset(9));
        Assert.True(Core.IsLost);
        Assert.Equal(KvStatus.Ok, Reset(1));
        Assert.False(Core.IsLost);
        Tick(200_000);
        AllAnswerFresh();

        // Far above, for where all nodes have lost their memory nobody knows which incarnations there were.
        Assert.True(Asked().Incarnation > 1);
        Assert.NotEqual(Nonce, Asked().Nonce);
        AllAnswerFresh();
        Assert.True(Core.Readiness.IsReady);
    }

    private KvStatus Reset(uint incarnation)
    {
        var buffer = new byte[EccReset.Bytes];
        var length = new EccReset(5, incarnation).Write(buffer);
        Assert.True(Core.Receive(Endpoint.Client(1), buffer.AsMemory(0, length), Output));
        var sent = Output.Sent!.Last(s => s.To == Endpoint.Client(1));
        Assert.True(KvReply.TryRead(sent.Message, out var reply) && reply.CorrelationId == 5);
        return reply.Status;
    }

    [Fact]
    public void Processes_of_one_node_that_are_reset_go_on_as_different_ones()
    {
        var nonces = new HashSet<ulong>();
        foreach (var nonce in (ulong[])[Nonce, 78, 79])
        {
            Boot(Options(amnesia: true) with { Nonce = nonce });
            Assert.Equal(KvStatus.Ok, Reset(1));
            Tick(200_000);
            nonces.Add(Asked().Nonce);
        }

        Assert.Equal(3, nonces.Count);
    }

    private void AllAnswerFresh()
    {
        for (byte peer = 1; peer < 5; peer++)
        {
            Answer(peer, EccStanding.Starting, fresh: true);
        }
    }

    [Fact]
    public void A_reset_is_confirmed_once_it_is_durable_and_what_was_held_is_gone()
    {
        Boot(Options(isVolatile: false));
        PreWrite(V(10));
        Assert.Equal(KvStatus.Ok, Reset(0));
        Assert.True(Output.Sent!.Last(s => s.To == Endpoint.Client(1)).AfterDurable);
        Assert.False(Core.Replica.HasElement(Key, Hash, V(10)));
        Boot(Options(isVolatile: false), Output.Records.ToList());
        Assert.Equal(EccStanding.Starting, Core.Readiness.Standing);
        Assert.False(Core.Replica.HasElement(Key, Hash, V(10)));
    }

    [Fact]
    public void Operations_of_a_process_have_other_ids_than_those_of_the_one_before()
    {
        ulong First(ulong nonce)
        {
            Boot(Options(isVolatile: false) with { Nonce = nonce });
            Output.Sent!.Clear();
            var request = new KvRequest(1, KvKind.Get, Key, default, 0, 1_000_000);
            var buffer = new byte[request.MaxBytes];
            Assert.True(Core.Receive(Endpoint.Client(1), buffer.AsMemory(0, request.Write(buffer)), Output));
            Assert.True(EccFetch.TryRead(
                Output.Sent.First(s => s.Message[0] == EccTypes.Read).Message, out var read));
            return read.OperationId;
        }

        Assert.NotEqual(First(1), First(2));
    }
}
