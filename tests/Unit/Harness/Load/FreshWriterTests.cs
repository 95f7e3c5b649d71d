using Testbed.Client;
using Testbed.Clients;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Load;
using Testbed.Harness.Load.Workloads;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Tests.Unit.Support;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Load;

public sealed class FreshWriterTests
{
    private const int MaxConnections = 3;

    private readonly VirtualClock _time = new();
    private readonly RecordingSink _sink = new();
    private readonly MemoryClient _primary = new();

    [Theory]
    [InlineData(Outcome.Ok)]
    [InlineData(Outcome.Failed)]
    [InlineData(Outcome.Unknown)]
    public void The_check_misses_exactly_the_writes_that_a_second_server_acknowledged(Outcome answer)
    {
        var second = new MemoryClient { Script = _ => answer };
        var turn = 0;

        var metrics = Run(() => turn++ % 2 == 0 ? _primary : second).Metrics;

        var check = HistoryCheck.Run(_sink.Entries);
        Assert.InRange(second.Submitted.Count, 20, 30);
        Assert.Equal(answer == Outcome.Ok ? second.Submitted.Count : 0, check.Result.Counts.LostWrites);
        Assert.Equal(answer == Outcome.Ok, check.HasViolations);
        Assert.Equal(_primary.Records.Count + check.Result.Counts.LostWrites, metrics.Acknowledged);
        Assert.All(_sink.Operations, timed => Assert.Equal(OperationType.Read, timed.Type));
    }

    [Theory]
    [InlineData(2, 7, Outcome.Failed)]
    [InlineData(2, 7, Outcome.Unknown)]
    [InlineData(0, 3, Outcome.Failed)]
    [InlineData(6, 10, Outcome.Failed)]
    public void A_period_in_which_all_writes_fail_is_an_outage(int from, int until, Outcome answer)
    {
        var refusing = new MemoryClient { Script = _ => answer };

        var writer = Run(() => _time.Nanos / 1e9 is var now && now >= from && now < until ? refusing : _primary);

        var outage = Assert.Single(writer.Log.Outages([]));
        Assert.InRange(outage.LengthNs / 1e9, until - from - 0.6, until - from);
        Assert.Equal(refusing.Submitted.Count, outage.Failed);
        Assert.Equal(until < 10, outage.HasEnded);
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(5, 3)]
    public void Writes_that_fail_while_the_relay_stalls_are_no_outage(long stallsFrom, int seen)
    {
        const long Second = 1_000_000_000;
        var refusing = new MemoryClient { Script = _ => Outcome.Unknown };
        var writer = Run(() => _time.Nanos is >= 2 * Second and < 8 * Second ? refusing : _primary);

        var outages = writer.Log.Outages([new Period(stallsFrom * Second, 9 * Second)]);

        Assert.InRange(outages.Sum(outage => outage.LengthNs) / 1e9, seen - 0.6, seen);
        Assert.All(outages, outage => Assert.True(outage.IsLowerBound));
    }

    [Theory]
    [InlineData(9, 9)]
    [InlineData(3, 1)]
    public void Replicas_among_the_addresses_or_behind_a_balancer_make_no_outage(int servers, int addresses)
    {
        var replica = new MemoryClient { Script = _ => Outcome.Failed };
        var turn = 0;

        Assert.Empty(Run(() => turn++ % servers == 0 ? _primary : replica, addresses).Log.Outages([]));
    }

    [Fact]
    public void Writes_that_the_server_holds_beyond_their_timeout_do_not_fill_it() =>
        Assert.Equal(MaxConnections, Run(() => new Holding()).Metrics.Attempted);

    [Theory]
    [InlineData("10.0.0.1:1", 1, null, "10.0.0.1:1")]
    [InlineData("10.0.0.1:1 localhost:2 [::1]:3", 3, null, "")]
    [InlineData("10.0.0.1:1 writer.example:1", null, null, "writer.example:1")]
    [InlineData("10.0.0.1:1 10.0.0.2:1", 3, null, "10.0.0.1:1 10.0.0.2:1")]
    [InlineData("proxy:1 a:1", 2, "a:1 b:1", "proxy:1")]
    [InlineData("pooler:1", 1, "a:1", "")]
    public void New_connections_go_only_to_addresses_that_may_lead_to_several_servers(
        string addresses, int? members, string? containers, string expected) =>
        Assert.Equal(
            expected, string.Join(' ', SideWritePlan.Indirect(addresses.Split(), members, containers?.Split())));

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void New_connections_come_out_of_the_runs_half_of_the_free_ones(int pools)
    {
        var fewest = Distance.FewestConnections(pools) + 1;
        for (var half = fewest; half < 100; half++)
        {
            var plan = ConnectionPlan.Of(new ConnectionNeeds(LoadShape.Of(1000), Clients: 64)
            {
                Distance = new Distance(TimeSpan.Zero, TimeSpan.Zero, 2 * half), Pools = pools, WritesFresh = true,
            });

            Assert.InRange((pools * (plan.Limit + 1)) + 1 + plan.Fresh, fewest, half);
            Assert.Equal(half >= fewest + pools, plan.Fresh > 0);
        }
    }

    /// <summary>Writes for ten seconds, and then makes the final read at the primary.</summary>
    private FreshWriter Run(Func<IKvClient> connect, int addresses = 1) => _time.Run(async () =>
    {
        var clock = new RunClock(_time);
        var spec = WorkloadSpec.Parse(WorkloadFile.Shipped("a")!, []).Spec!;
        var load = new LoadGenerator(_primary, new YcsbWorkload(spec), new LoadOptions { Seed = 1 }, _sink, clock);
        var options = new KvClientOptions
        {
            Strategy = "store", Nodes = [.. Enumerable.Repeat("proxy:1", addresses)], Seed = 1,
        };
        var writes = new SideWrites(spec, e => _sink.Take([e], []), clock);
        var writer = new FreshWriter(writes, options, MaxConnections, _ => connect(), clock);
        await new SideLoad(writes, writer, Kept: null)
            .RunAsync(clock.DelayUntilAsync(10_000_000_000, CancellationToken.None), 0, load.Engine.Written);
        await load.ReadAllAsync(null, CancellationToken.None);
        return writer;
    });

    private sealed class Holding() : ExternalClient(new ExternalClientOptions { Nodes = [], Seed = 1 })
    {
        public override IReadOnlyDictionary<string, long> Counters() => new Dictionary<string, long>();

        internal override Task SettleAsync() => new TaskCompletionSource().Task;

        protected override void Begin(KvOperation operation) => End(operation, new ClientAnswer(Outcome.Unknown));

        protected override ValueTask CloseAsync() => ValueTask.CompletedTask;

        protected override ValueTask ReleaseAsync() => ValueTask.CompletedTask;
    }
}
