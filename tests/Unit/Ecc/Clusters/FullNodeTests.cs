using Testbed.Checker;
using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Ecc;

/// <summary>
/// Clusters whose nodes have no room for more pre-writes, or whose stores are full, in virtual time.
/// </summary>
public sealed class FullNodeTests(ITestOutputHelper output)
{
    [Fact]
    public void A_put_that_no_node_has_room_for_is_answered_busy_leaves_nothing_behind_and_suspects_nobody()
    {
        var pump = new EccPump(new PumpSettings
        {
            Seed = 13, Faults = false, DelayMicros = 300, Clients = 1, PendingBytesLimit = 300,
        });
        pump.Boot();
        pump.RunFor(50_000);
        var key = PumpClient.KeyBytes(0);
        var small = FailureTableTests.MakeValue(100);
        var large = FailureTableTests.MakeValue(2_000);
        var client = pump.Clients[0];
        Assert.Equal(Outcome.Ok, client.Execute(KvKind.Put, key, small).Outcome);
        for (var i = 0; i < 10; i++)
        {
            var started = pump.Now;
            Assert.Equal(Outcome.Failed, client.Execute(KvKind.Put, key, large).Outcome);
            Assert.InRange(pump.Now - started, 0, 5_000);
        }

        // Without a text: the host says that a limit is reached.
        var busy = new ThinClient(pump.Nodes[1]).Ask(pump, KvKind.Put, key, large);
        Assert.Equal((KvStatus.Busy, 0), (busy.Status, busy.Value.Length));
        pump.RunFor(20_000);
        Assert.All(pump.Nodes, node => Assert.Equal(0, node.Core!.Replica.Held.Count));
        Assert.All(
            pump.Nodes, node => Assert.Equal(11, StatusProbe.Of(node.Core!.Report)["pre_writes_refused"]));
        Assert.Equal(small, client.Execute(KvKind.Get, key).Value.ToArray());
        Assert.Equal((Outcome.Ok, 2, false), Short(client.Execute(KvKind.Put, key, small)));
        Assert.Equal(3, client.Core.Engine.LastVersion.Width);
    }

    [Fact]
    public void A_put_that_no_store_has_room_for_fails_with_the_limit_and_reads_and_deletes_go_on()
    {
        var pump = Cluster();
        Array.ForEach(pump.Nodes.ToArray(), node => node.Store.LimitBytes = 1_500);
        var value = FailureTableTests.MakeValue(3_000);
        var (first, second) = (PumpClient.KeyBytes(0), PumpClient.KeyBytes(1));
        var client = pump.Clients[0];
        Assert.Equal(Outcome.Ok, client.Execute(KvKind.Put, first, value).Outcome);
        pump.RunFor(20_000);
        var refused = client.Execute(KvKind.Put, second, value);
        Assert.Equal((Outcome.Failed, KvReply.StoreFull), (refused.Outcome, refused.Reason));
        var thin = new ThinClient(pump.Nodes[1]);
        Assert.True(thin.Ask(pump, KvKind.Put, second, value).IsFull);
        pump.RunFor(20_000);
        Assert.All(
            pump.Nodes, node => Assert.Equal((1, 0), (node.Store.Count, node.Core!.Replica.Held.Count)));
        Assert.Equal(value, client.Execute(KvKind.Get, first).Value.ToArray());
        Assert.Equal(Outcome.Ok, client.Execute(KvKind.Delete, first).Outcome);
        pump.RunFor(20_000);
        Assert.Equal(Outcome.Ok, client.Execute(KvKind.Put, second, value).Outcome);
    }

    [Fact]
    public void One_full_store_is_left_out_and_gets_what_it_lacks_once_there_is_room()
    {
        var pump = Cluster();
        var full = pump.Nodes[2];
        full.Store.LimitBytes = 0;
        var value = FailureTableTests.MakeValue(3_000);
        var put = pump.Clients[0].Execute(KvKind.Put, PumpClient.KeyBytes(0), value);
        Assert.Equal((Outcome.Ok, true), (put.Outcome, put.Degraded));
        pump.RunFor(3_000_000);
        Assert.Equal((1, 0), (Metric("missing_elements"), Metric("fills")));
        full.Store.LimitBytes = 1_000_000;
        pump.RunUntilQuiet();
        Assert.Equal(0, Metric("missing_elements"));
        Assert.Equal(value, pump.Clients[0].Execute(KvKind.Get, PumpClient.KeyBytes(0)).Value.ToArray());

        long Metric(string name) => StatusProbe.Of(full.Core!.Report)[name];
    }

    [Fact]
    public void Full_stores_win_room_by_widening_what_was_written_while_a_node_was_away()
    {
        var pump = Cluster();
        var key = PumpClient.KeyBytes(0);
        pump.Crash(pump.Nodes[4]);
        pump.RunFor(20_000);
        Assert.True(pump.Clients[0].Execute(KvKind.Put, key, FailureTableTests.MakeValue(3_000)).Degraded);
        pump.RunFor(20_000);
        foreach (var node in pump.Nodes.Where(node => node.Alive))
        {
            node.Store.LimitBytes = node.Store.OccupiedBytes;
            Assert.False(node.Store.HasRoomFor(1));
        }

        pump.Start(pump.Nodes[4]);
        pump.RunUntilQuiet();
        Assert.All(pump.Nodes, node => Assert.Equal(3, node.Core!.Replica.FinOf(key).Width));
        Assert.True(pump.Nodes[0].Store.HasRoomFor(1));
    }

    private static EccPump Cluster()
    {
        var pump = new EccPump(new PumpSettings
        {
            Seed = 14, Faults = false, DelayMicros = 300, Clients = 1,
        });
        pump.Boot();
        pump.RunFor(50_000);
        return pump;
    }

    private static (Outcome Outcome, int Rounds, bool Degraded) Short(in ClientResult result) =>
        (result.Outcome, result.Rounds, result.Degraded);

    [Fact]
    public void Puts_that_failed_for_want_of_room_are_never_seen_whatever_else_fails()
    {
        var (failed, refused) = (0, 0L);
        for (var seed = 1UL; seed <= 60; seed++)
        {
            // Room for about three elements; what dead clients leave there goes after two seconds.
            var pump = new EccPump(new PumpSettings
            {
                Seed = seed, PendingBytesLimit = 400, OrphanAgeMicros = 2_000_000, Volatile = seed % 2 == 0,
            });
            pump.Run();
            Assert.Equal(Verdict.Valid, LinearizabilityChecker.Check(pump.History).Verdict);
            failed += pump.History.Count(
                o => o.Kind == HistoryKind.Write && o.Outcome == Outcome.Failed);
            refused += pump.Nodes.Sum(node => StatusProbe.Of(node.Core!.Report)["pre_writes_refused"]);
        }

        output.WriteLine($"seeds 1..60: {refused} pre-writes refused, {failed} writes failed");
        Assert.True(failed > 20);
    }
}
