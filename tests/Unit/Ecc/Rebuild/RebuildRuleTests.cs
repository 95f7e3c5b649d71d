using Testbed.Ecc;
using Testbed.Erasure;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Ecc;

/// <summary>The rules of a registered node that regains its state.</summary>
public sealed class RebuildRuleTests : EmptyNode
{
    [Fact]
    public void What_is_left_of_a_rebuild_follows_from_the_slots_of_this_life()
    {
        Boot(Options(amnesia: true, isVolatile: false));
        Register();
        var (scan, peers) = Scanned();
        foreach (var peer in peers)
        {
            Show(peer, scan, next: 192 * EccSlotScan.GroupsPerSlot);
        }

        Boot(Options(amnesia: true, isVolatile: false), Output.Records.ToList());
        Tick(1_000_000);
        var status = StatusProbe.Of(Core.Report);
        Assert.Equal(
            (1, 192, 0), (status["came_back_empty"], status["slots_ready"], status["rebuild_left_ms"]));
        (scan, peers) = Scanned();
        foreach (var peer in peers)
        {
            Show(peer, scan, next: 224 * EccSlotScan.GroupsPerSlot);
        }

        status = StatusProbe.Of(Core.Report);
        Assert.Equal(
            (224, 1_000, 1_000), (status["slots_ready"], status["rebuild_ms"], status["rebuild_left_ms"]));
        (scan, peers) = Scanned();
        foreach (var peer in peers)
        {
            Show(peer, scan);
        }

        Tick(1_000_000);
        status = StatusProbe.Of(Core.Report);
        Assert.Equal(
            (256, 1_000, 0), (status["slots_ready"], status["rebuild_ms"], status["rebuild_left_ms"]));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void A_rebuild_counts_as_the_comparison_of_all_keys_unless_it_resumed_from_a_log(bool resumes, int caughtUp)
    {
        Boot(Options(amnesia: true, isVolatile: false));
        Register();
        ShowAll(next: 192 * EccSlotScan.GroupsPerSlot);
        if (resumes)
        {
            Boot(Options(amnesia: true, isVolatile: false), Output.Records.ToList());
        }

        ShowAll(next: null);
        Tick(1_000);
        var status = StatusProbe.Of(Core.Report);
        Assert.Equal((1, caughtUp), (status["ready"], status["caught_up"]));

        void ShowAll(uint? next)
        {
            Tick(100_000);
            var (scan, peers) = Scanned();
            peers.ForEach(peer => Show(peer, scan, next: next));
        }
    }

    [Fact]
    public void Comparisons_in_the_background_wait_while_a_peer_rebuilds()
    {
        Boot(Options(amnesia: true));
        Register();
        var (scan, peers) = Scanned();
        peers.ForEach(peer => Show(peer, scan));
        Tick(1_000);
        var request = new byte[EccSlotScan.Bytes];
        (scan with { Incarnation = Known[4] }).Write(request);
        Receive(4, request);
        Core.Repair();
        Output.Sent!.Clear();

        Tick(10_000);
        Assert.DoesNotContain(Output.Sent, sent => sent.Message[0] == EccTypes.Digest);
        Tick(100_000);
        Assert.Contains(Output.Sent, sent => sent.Message[0] == EccTypes.Digest);
    }

    [Fact]
    public void A_recovering_node_stores_and_finalises_but_does_not_vote()
    {
        Boot(Options(amnesia: true));
        Register();
        var ack = Ack(V(10));
        Assert.Equal((EccStoreStatus.Stored, false, 1U), (ack.Status, ack.Head.Ready, ack.Head.Incarnation));
        var buffer = new byte[256];
        Assert.True(Core.Receive(Endpoint.Client(1),
            buffer.AsMemory(0, EccFetch.Write(buffer, 6, Key, V(10), 0, false, new EccEvidence(3, 0, true))),
            Output));
        Assert.True(EccFetchReply.TryRead(Output.Sent![^1].Message, out var reply));
        Assert.Equal((V(10), false), (reply.Head.Fin, reply.Head.Ready));
    }

    [Fact]
    public void A_slot_votes_once_q_ready_nodes_have_shown_it()
    {
        Boot(Options(amnesia: true));
        Register();
        var (scan, peers) = Scanned();
        Assert.Equal(3, peers.Count);
        Show(peers[0], scan);
        Show(peers[1], scan, ready: false);
        Assert.Equal(4, Scanned().Peers.Count);
        Show(peers[2], scan, incarnation: 0);
        Assert.False(Ack(V(10)).Head.Ready);
        Output.Sent!.Clear();
        Show(4, scan);
        Assert.True(Ack(V(20)).Head.Ready);
        Assert.True(Core.HasPart);
        Assert.Equal(256, StatusProbe.Of(Core.Report)["slots_ready"]);
    }

    [Fact]
    public void A_scan_that_reaches_into_a_slot_does_not_make_it_vote()
    {
        Boot(Options(amnesia: true));
        Register();
        var (scan, peers) = Scanned();
        var group = EccSlotScan.GroupOf(Hash);
        Show(peers[0], scan);
        Show(peers[1], scan);
        Show(peers[2], scan, next: group);
        Assert.InRange(Core.Readiness.ReadySlots, 0, EccSlotScan.SlotOf(Hash));
        Assert.False(Core.Readiness.Votes(Hash));
    }

    [Fact]
    public void A_request_moves_its_slot_to_the_front()
    {
        Boot(Options(amnesia: true) with { RebuildBytesPerSecond = 1_000 });
        Register();
        var (scan, peers) = Scanned();
        PreWrite(V(10));
        foreach (var peer in peers)
        {
            Show(peer, scan, next: EccSlotScan.GroupsPerSlot);
        }

        Assert.Equal(1, Core.Readiness.ReadySlots);
        Tick(1_000_000);
        var slot = (uint)EccSlotScan.SlotOf(Hash) * EccSlotScan.GroupsPerSlot;
        Assert.Equal((slot, EccSlotScan.Slots * EccSlotScan.GroupsPerSlot),
            (Scanned().Scan.First, Scanned().Scan.End));
    }

    [Fact]
    public void A_slot_that_is_asked_for_waits_for_the_rest_of_the_present_one_and_no_longer()
    {
        Boot(Options(amnesia: true) with { RebuildBytesPerSecond = 1_000 });
        Register();
        var (scan, peers) = Scanned();
        PreWrite(V(10));
        foreach (var peer in peers)
        {
            Show(peer, scan, next: EccSlotScan.GroupsPerSlot / 2);
        }

        Tick(1_000_000);
        var rest = Scanned().Scan;
        Assert.Equal((EccSlotScan.GroupsPerSlot / 2, EccSlotScan.GroupsPerSlot), (rest.First, rest.End));
    }

    [Fact]
    public void Every_version_from_fin_on_with_enough_holders_is_rebuilt_before_the_slot_votes()
    {
        Boot(Options(amnesia: true));
        Register();
        var (scan, peers) = Scanned();
        (EccVersion, bool, bool)[] all = [(V(10), true, true), (V(20), false, true), (V(5), false, true)];
        Output.Sent!.Clear();
        Show(peers[0], scan, entries: [.. all, (V(30), false, true)]);
        Show(peers[1], scan, entries: all);
        Show(peers[2], scan, entries: all);
        Assert.False(Core.Readiness.Votes(Hash));
        GiveElements();
        Assert.True(Core.Readiness.Votes(Hash));
        Assert.Equal(V(10), Core.Replica.FinOf(Key));
        Assert.Equal(0, Core.Replica.MissingElements);
        Assert.True(Core.Replica.HasElement(Key, Hash, V(10)));
        Assert.True(Core.Replica.HasElement(Key, Hash, V(20)));
        Assert.Equal(1, Core.Replica.Held.Count);
        var value = FailureTableTests.MakeValue(30);
        var blob = new byte[EccElement.BlobBytes(3, 30)];
        Code.Encode(value, Checksum.Of(value), 3, Code.ElementIndex(0, Hash), blob);
        Assert.True(Core.Replica.TryGetElement(Key, Hash, V(20), out _, out _, out var own));
        Assert.Equal(blob, own.ToArray());
        var status = StatusProbe.Of(Core.Report);
        Assert.Equal((2, 2 * blob.Length), (status["rebuild_keys"], status["rebuilt_bytes"]));
        Assert.True(status["rebuild_read_bytes"] > status["rebuilt_bytes"]);
    }

    [Fact]
    public void Listings_in_different_orders_count_their_holders_together()
    {
        Boot(Options(amnesia: true));
        Register();
        var (scan, peers) = Scanned();
        Show(peers[0], scan, entries: [(V(10), true, true), (V(20), false, true), (V(30), false, true)]);
        Show(peers[1], scan, entries: [(V(10), true, true), (V(30), false, true), (V(20), false, true)]);
        Show(peers[2], scan, entries: [(V(20), false, true), (V(10), false, true), (V(30), false, false)]);
        GiveElements();
        Assert.Equal(
            (true, true, false),
            (Core.Replica.HasElement(Key, Hash, V(10)), Core.Replica.HasElement(Key, Hash, V(20)),
                Core.Replica.HasElement(Key, Hash, V(30))));
    }

    [Fact]
    public void A_corrupt_element_is_not_rebuilt_from_and_its_slot_does_not_vote()
    {
        Boot(Options(amnesia: true));
        Register();
        var (scan, peers) = Scanned();
        peers.ForEach(peer => Show(peer, scan, entries: (V(10), true, true)));
        GiveElements(corrupts: peers[1]);
        Assert.False(Core.Replica.HasElement(Key, Hash, V(10)));
        Assert.False(Core.Readiness.Votes(Hash));
    }

    [Fact]
    public void A_version_that_is_superseded_while_it_is_rebuilt_is_no_longer_needed()
    {
        Boot(Options(amnesia: true));
        Register();
        var (scan, peers) = Scanned();
        Output.Sent!.Clear();
        foreach (var peer in peers)
        {
            Show(peer, scan, entries: [(V(10), true, true)]);
        }

        GiveElements(fin: V(40));
        Assert.True(Core.Readiness.Votes(Hash));
        Assert.Equal(V(40), Core.Replica.FinOf(Key));
    }

    [Fact]
    public void A_tombstone_is_recovered_like_a_value()
    {
        Boot(Options(amnesia: true) with { PendingBytesLimit = 0 });
        Register();
        var (scan, peers) = Scanned();
        Show(peers[0], scan, entries: [(V(10), true, true)]);
        Show(peers[1], scan, entries: [(V(20, width: 0), true, true)]);
        Show(peers[2], scan, entries: [(V(30, width: 0), false, true)]);
        Assert.Equal(V(20, width: 0), Core.Replica.FinOf(Key));
        var status = StatusProbe.Of(Core.Report);
        Assert.Equal((0, 1), (status["store_keys"], status["tombstone_keys"]));
        Assert.True(Core.Replica.HasElement(Key, Hash, V(30, width: 0)));
        Assert.Equal(0, Core.Replica.MissingElements);
    }

    [Fact]
    public void A_source_remembers_the_incarnation_before_it_answers_and_ignores_earlier_ones()
    {
        Boot(Options(isVolatile: false));
        PreWrite(V(10));
        Assert.Equal(0, Ack(V(20)).Head.KnownCount);
        var buffer = new byte[EccSlotScan.Bytes];
        void Scan(uint incarnation)
        {
            Output.Sent!.Clear();
            Receive(2, buffer[..new EccSlotScan(1, incarnation, 0, 1 << 24, 10).Write(buffer)]);
        }

        Scan(2);
        var sent = Assert.Single(Output.Sent!);
        Assert.True(sent.AfterDurable);
        Assert.True(EccSlotScanReply.TryRead(sent.Message, out var reply));
        Assert.Equal((true, 2U, 1U << 24), (reply.Head.Ready, reply.Head.KnownOf(2), reply.Next));
        Assert.Equal(2U, Ack(V(30)).Head.KnownOf(2));
        Assert.Contains(Output.Records, r => r.Type == ReplicaRecords.Known);

        // An earlier one learns nothing but that it is over.
        Scan(1);
        Assert.True(EccSlotScanReply.TryRead(Assert.Single(Output.Sent!).Message, out reply));
        Assert.Equal(
            (false, 2U, 0, 0U), (reply.Head.Ready, reply.Head.KnownOf(2), reply.Entries.Length, reply.Next));

        // E7: it is still known after a restart.
        var log = Output.Records.ToList();
        Boot(Options(isVolatile: false), log);
        Assert.Equal(2U, Ack(V(40)).Head.KnownOf(2));
    }

    [Fact]
    public void A_recovering_node_is_no_source()
    {
        Boot(Options(amnesia: true));
        Register();
        var buffer = new byte[EccSlotScan.Bytes];
        Output.Sent!.Clear();
        Receive(2, buffer[..new EccSlotScan(1, 0, 0, 1 << 24, 10).Write(buffer)]);
        Assert.True(EccSlotScanReply.TryRead(Assert.Single(Output.Sent!).Message, out var reply));
        Assert.False(reply.Head.Ready);
    }

    [Fact]
    public void A_replaced_disk_registers_and_keeps_incarnation_and_slots_over_restarts()
    {
        Boot(Options(amnesia: true, isVolatile: false));
        Assert.Null(PreWrite(V(10)));
        Boot(Options(amnesia: true, isVolatile: false), Output.Records.ToList());
        Assert.Equal(EccStanding.Starting, Core.Readiness.Standing);
        Tick(200_000);
        Register();
        var (scan, peers) = Scanned();
        foreach (var peer in peers)
        {
            Show(peer, scan, next: 10 * EccSlotScan.GroupsPerSlot);
        }

        Boot(Options(amnesia: true, isVolatile: false), Output.Records.ToList());
        Assert.Equal((EccStanding.Recovering, 1U, 10),
            (Core.Readiness.Standing, Core.Readiness.Incarnation, Core.Readiness.ReadySlots));
        Assert.Equal(10 * EccSlotScan.GroupsPerSlot, Scanned().Scan.First);
    }

    [Fact]
    public void A_log_whose_first_records_are_gone_tells_the_same_wherever_it_begins()
    {
        Boot(Options(amnesia: true, isVolatile: false));
        Register();
        var (scan, peers) = Scanned();
        foreach (var peer in peers)
        {
            Show(peer, scan, next: 10 * EccSlotScan.GroupsPerSlot);
        }

        // The log is written anew, the registration first: what lies before it may go, in part or whole.
        var before = Output.Records.Count;
        Boot(Options(amnesia: true, isVolatile: false) with { CheckpointBytes = 0 }, Output.Records.ToList());
        Tick(1_000);
        var log = Output.Records.ToList();
        var anew = log.FindIndex(before, r => r.Type == ReplicaRecords.Identity);
        Assert.True(anew > before, "a registration after this life began");
        for (var gone = 0; gone <= anew; gone++)
        {
            Boot(Options(amnesia: true, isVolatile: false), log.Skip(gone));
            Assert.Equal((EccStanding.Recovering, 1U, 10),
                (Core.Readiness.Standing, Core.Readiness.Incarnation, Core.Readiness.ReadySlots));
        }
    }

    [Fact]
    public void Peers_that_seem_slow_are_asked_where_the_others_are_too_few()
    {
        Boot(Options(amnesia: true));
        Register();
        var (scan, peers) = Scanned();

        // Requests that this node carries out for others, and nobody answers.
        for (var i = 0; i < 40; i++)
        {
            var request = new KvRequest((ulong)i, KvKind.Put, Key, new byte[100], 0, 1_000_000);
            var buffer = new byte[request.MaxBytes];
            var length = request.Write(buffer);
            Assert.True(Core.Receive(Endpoint.Client(1), buffer.AsMemory(0, length), Output));
            Tick(10_000);
        }

        Assert.InRange(StatusProbe.Of(Core.Report)["live_nodes"], 0, 1);
        foreach (var peer in peers)
        {
            Show(peer, scan, next: 10 * EccSlotScan.GroupsPerSlot);
        }

        Assert.NotEqual(scan.First, Scanned().Scan.First);
        Assert.Equal(3, Scanned().Peers.Count);
    }

    [Fact]
    public void A_peer_that_does_not_answer_costs_one_short_wait_and_not_one_per_page()
    {
        Boot(Options(amnesia: true));
        Register();
        var (scan, peers) = Scanned();
        var mute = peers[1];
        Show(peers[0], scan, next: EccSlotScan.GroupsPerSlot);
        Show(peers[2], scan, next: EccSlotScan.GroupsPerSlot);
        Tick(50_000);
        Assert.Equal(4, Scanned().Peers.Count);
        Show(Scanned().Peers[3], scan, next: EccSlotScan.GroupsPerSlot);
        for (uint slots = 1; slots < 100; slots++)
        {
            (scan, peers) = Scanned();
            Assert.Equal((slots * EccSlotScan.GroupsPerSlot, 3), (scan.First, peers.Count));
            Assert.DoesNotContain(mute, peers);
            foreach (var peer in peers)
            {
                Show(peer, scan, next: (slots + 1) * EccSlotScan.GroupsPerSlot);
            }
        }
    }

    [Fact]
    public void Another_peer_is_asked_at_once_for_one_whose_answer_is_void_or_whose_link_is_down()
    {
        Boot(Options(amnesia: true));
        Register();
        var (scan, peers) = Scanned();
        Known[peers[0]] = 2;
        Show(peers[1], scan);
        Show(peers[0], scan, incarnation: 1);
        Assert.Equal(4, Scanned().Peers.Count);

        Output.Sent!.Clear();
        Boot(Options(amnesia: true));
        Register();
        (scan, peers) = Scanned();
        Core.LinkDown(Endpoint.Peer(new NodeId(peers[0])), Output);
        Tick(1_000);
        Assert.Equal(4, Scanned().Peers.Count);
    }

    [Fact]
    public void Elements_that_do_not_come_in_time_are_asked_for_again_and_of_others()
    {
        Boot(Options(amnesia: true) with { RebuildBytesPerPull = 1 });
        Register();
        var (scan, peers) = Scanned();
        Output.Sent!.Clear();
        (EccVersion, bool, bool)[] entries = [(V(10), true, true), (V(20), false, true)];
        foreach (var peer in peers)
        {
            Show(peer, scan, entries: entries);
        }

        // The first of two fetches is lost.
        Assert.Equal(3, Output.Sent.Count(s => s.Message[0] == EccTypes.Pull));
        Output.Sent.Clear();
        Tick(500_000);
        GiveElements();
        Assert.False(Core.Readiness.Votes(Hash));
        (scan, peers) = Scanned();
        Assert.Equal(4, peers.Count);
        foreach (var peer in peers.Take(3))
        {
            Show(peer, scan, entries: entries);
        }

        GiveElements();
        GiveElements();
        Assert.True(Core.Readiness.Votes(Hash));
        Assert.True(Core.Replica.HasElement(Key, Hash, V(10)));
        Assert.True(Core.Replica.HasElement(Key, Hash, V(20)));
    }

    [Fact]
    public void Stretches_that_are_recovered_at_the_same_time_are_different_and_one_that_waits_holds_up_no_other()
    {
        Boot(Options(amnesia: true) with { RebuildPagesAtOnce = 4 });
        Register();
        var recovered = 0;
        var waiting = AllScans()[0];
        while (AllScans().Find(s => s != waiting) is { End: > 0 } scan)
        {
            var scans = AllScans().OrderBy(s => s.First).ToList();
            Assert.All(scans.Zip(scans.Skip(1)), pair => Assert.True(pair.First.End <= pair.Second.First));
            Output.Sent!.RemoveAll(s => EccSlotScan.TryRead(s.Message, out var each) && each == scan);
            for (byte peer = 1; peer <= 3; peer++)
            {
                Show(peer, scan);
            }

            recovered += (int)((scan.End - scan.First) / EccSlotScan.GroupsPerSlot);
            Tick(10);
        }

        Assert.Equal(256 - (int)((waiting.End - waiting.First) / EccSlotScan.GroupsPerSlot), recovered);
        Assert.Equal(recovered, Core.Readiness.ReadySlots);
        for (byte peer = 1; peer <= 3; peer++)
        {
            Show(peer, waiting);
        }

        Assert.True(Core.Readiness.IsReady);
    }

    private List<EccSlotScan> AllScans() => [.. Output.Sent!
        .Select(s => EccSlotScan.TryRead(s.Message, out var scan) ? scan : default)
        .Where(s => s.End > 0).Distinct()];

    [Fact]
    public void What_is_rebuilt_is_held_beyond_the_limit_of_pre_writes()
    {
        // Room for no element: what is finalised leaves the pre-writes at once.
        Boot(Options(amnesia: true) with { PendingBytesLimit = 1 });
        Register();
        var (scan, peers) = Scanned();
        foreach (var peer in peers)
        {
            Show(peer, scan, entries: [(V(10), true, true), (V(20), false, true)]);
        }

        GiveElements();
        Assert.True(Core.Readiness.Votes(Hash));
        Assert.True(Core.Replica.HasElement(Key, Hash, V(20)));
    }

    [Fact]
    public void Elements_may_take_long_where_links_are_slow()
    {
        Boot(Options(amnesia: true));
        Register();
        for (var look = 0; look < 10 && !Core.Readiness.Votes(Hash); look++)
        {
            var (scan, peers) = Scanned();
            foreach (var peer in peers)
            {
                Show(peer, scan, entries: [(V(10), true, true)]);
            }

            for (var tick = 0; tick < 450; tick++)
            {
                Tick(10_000);
            }

            GiveElements();
        }

        Assert.True(Core.Readiness.Votes(Hash));
    }

    [Fact]
    public void A_peer_that_recovers_itself_does_not_cost_a_round_per_page()
    {
        Boot(Options(amnesia: true));
        Register();
        var more = 0;
        for (uint slots = 0; slots < 100; slots++)
        {
            var (scan, peers) = Scanned();
            foreach (var peer in peers)
            {
                Show(peer, scan, ready: peer != 1, next: (slots + 1) * EccSlotScan.GroupsPerSlot);
            }

            if (Scanned().Scan.First == scan.First)
            {
                more++;
                Show(Scanned().Peers[^1], scan, next: (slots + 1) * EccSlotScan.GroupsPerSlot);
            }
        }

        Assert.Equal((100, 1), (Core.Readiness.ReadySlots, more));
    }

    [Fact]
    public void An_answer_to_an_earlier_process_counts_for_nothing()
    {
        Boot(Options(amnesia: true) with { Nonce = 70 });
        Register();
        var (earlier, _) = Scanned();
        Output.Sent!.Clear();
        Boot(Options(amnesia: true));
        Register();
        var (scan, peers) = Scanned();
        Assert.NotEqual(earlier.ExchangeId, scan.ExchangeId);
        Show(peers[0], earlier);
        Show(peers[1], scan);
        Show(peers[2], scan);
        Assert.Equal(0, Core.Readiness.ReadySlots);
    }

    [Fact]
    public void A_node_that_its_peers_take_for_over_hears_so_and_registers_again()
    {
        Boot(Options(amnesia: true));
        Register();
        var (scan, peers) = Scanned();
        Known[0] = 9;
        Show(peers[0], scan, ready: false, next: scan.First);
        Output.Sent!.Clear();
        Tick(1_500_000);
        Assert.Equal(4, Output.Sent.Count(s => s.Message[0] == EccTypes.Register));
        Assert.False(Core.IsLost);
    }

    [Fact]
    public void Peers_that_take_long_to_look_get_the_time()
    {
        Boot(Options(amnesia: true));
        Register();
        for (var look = 0; look < 5 && !Core.Readiness.Votes(Hash); look++)
        {
            var (scan, peers) = Scanned();
            for (var tick = 0; tick < 60; tick++)
            {
                Tick(10_000);
            }

            foreach (var peer in peers)
            {
                Show(peer, scan);
            }
        }

        Assert.True(Core.Readiness.Votes(Hash));
    }
}
