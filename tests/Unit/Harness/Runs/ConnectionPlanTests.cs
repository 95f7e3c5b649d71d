using CsCheck;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Planning;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Runs;

public sealed class ConnectionPlanTests
{
    private static readonly Gen<ConnectionNeeds> Loads = Gen.Select(
        Gen.Double[1, 20_000].Nullable(), Gen.Int[1, 500], Gen.Int[0, 400], Gen.Int[40, 2000], Gen.Int[1, 4],
        Gen.Int[0, 100],
        (rate, clients, millis, free, pools, reads) => new ConnectionNeeds(
            LoadShape.Of(rate ?? double.PositiveInfinity), clients)
        {
            Distance = At(millis, free), Pools = pools, ReadShare = reads / 100.0,
        });

    [Fact]
    public void A_run_leaves_half_of_the_free_connections_unless_the_user_asks_for_more() => Loads.Sample(needs =>
    {
        var plan = ConnectionPlan.Of(needs);

        // Each pool watches its node on one more connection, and the probes have one.
        Assert.InRange((needs.Pools * (plan.Limit + 1)) + 1, 1, needs.Distance!.FreeConnections!.Value / 2);
        Assert.InRange(plan.Open, 1, plan.Limit);
        Assert.InRange(plan.ForReads, 1, plan.Limit - 1);
    });

    [Fact]
    public void Behind_a_pooler_only_the_pool_size_takes_more_than_five_connections() => Loads.Sample(any =>
    {
        var pooler = any.Distance! with { LimitedBy = Testbed.Clients.EntranceKind.Pooler };
        var needs = any with { Distance = pooler, Pools = 1, AreClientsChosen = true };
        var plan = ConnectionPlan.Of(needs);

        Assert.InRange(plan.Limit + 2, 4, 5);
        Assert.Contains("pool_size=", plan.Shortage ?? "pool_size=", StringComparison.Ordinal);
        Assert.Equal(30, ConnectionPlan.Of(needs with { PoolSize = 30 }).Limit);
    });

    [Fact]
    public void A_rate_that_fits_has_enough_connections_for_its_reads_and_for_its_writes() => Loads.Sample(needs =>
    {
        var highest = ConnectionPlan.Of(needs with { Shape = LoadShape.Of(20_000) }).MaxRate;
        var rate = 0.999 * Math.Min(needs.Peak ?? 2000, highest);
        var plan = ConnectionPlan.Of(needs with { Shape = LoadShape.Of(rate) });
        var busy = rate * needs.Distance!.RoundTrip.TotalSeconds / needs.Pools;

        Assert.Null(plan.Shortage);
        Assert.True(plan.Open > busy);
        Assert.True(plan.ForReads >= Math.Min(busy * needs.ReadShare, plan.Limit - 1));
        Assert.True(plan.Limit - plan.ForReads >= Math.Floor(busy * (1 - needs.ReadShare)));
    });

    [Theory]
    [InlineData(64, false, 200, 64)]
    [InlineData(64, false, 96, 46)]
    [InlineData(64, true, 96, 64)]
    [InlineData(64, true, 40, 18)]
    public void A_closed_loop_gets_a_connection_for_each_client_if_the_server_can_spare_them(
        int clients, bool isTyped, int free, int open)
    {
        var needs = new ConnectionNeeds(LoadShape.Max, clients) { AreClientsChosen = isTyped, Distance = At(30, free) };

        var plan = ConnectionPlan.Of(needs);

        Assert.Equal(open, plan.Open);
        Assert.Equal(open < clients, plan.Shortage is not null);
    }

    [Fact]
    public void The_pool_size_that_a_warning_advises_is_enough()
    {
        var needs = new ConnectionNeeds(LoadShape.Of(2000), 64) { Distance = At(30, 96), ReadShare = 0.95 };
        Assert.Contains("pool_size=86", ConnectionPlan.Of(needs).Shortage, StringComparison.Ordinal);

        Assert.Null(ConnectionPlan.Of(needs with { PoolSize = 86 }).Shortage);
    }

    private static Distance At(int millis, int free) =>
        new(TimeSpan.FromMilliseconds(millis), TimeSpan.FromMilliseconds(millis), free);
}
