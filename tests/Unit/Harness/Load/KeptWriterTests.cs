using Testbed.Client;
using Testbed.Clients;
using Testbed.Harness.Load;
using Testbed.Harness.Machine.Timing;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Tests.Unit.Support;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Load;

/// <summary>The load lasts 20 s, and the first connection's server is deposed after 5 s.</summary>
public sealed class KeptWriterTests
{
    private const long Second = 1_000_000_000;
    private const long Deposed = 5 * Second;

    private readonly VirtualClock _time = new();

    public enum Manner
    {
        Refuses,
        Holds,
        Acknowledges,
        Disconnects,
    }

    [Theory]
    [InlineData(Manner.Refuses, 12, 7)]
    [InlineData(Manner.Holds, 12, 7)]
    [InlineData(Manner.Refuses, 99, 15)]
    [InlineData(Manner.Holds, 99, 16)]
    public void A_deposed_primary_that_keeps_the_connection_causes_an_outage_until_it_ends_it(
        Manner manner, long endsAt, double seconds)
    {
        var writer = Run(manner, endsAt * Second);

        var outage = Assert.Single(writer.Log.Outages([]));
        Assert.InRange(outage.LengthNs / 1e9, seconds - 0.5, seconds + 0.3);
        Assert.Equal((manner == Manner.Refuses, endsAt > 20), (outage.Failed > 0, outage.IsLowerBound));
        Assert.Equal(manner == Manner.Refuses ? "NOREPLICAS" : null, writer.Log.UsualRefusal);
    }

    [Theory]
    [InlineData(Manner.Acknowledges)]
    [InlineData(Manner.Disconnects)]
    public void The_time_without_a_connection_is_no_outage_of_the_kept_one(Manner manner)
    {
        var writer = Run(manner, 12 * Second);

        Assert.Empty(writer.Log.Outages([]));
        Assert.Contains(
            writer.Log.Writes, each => each is { Fate: KeptFate.Acknowledged, Write.SentNanos: > 13 * Second });
    }

    [Fact]
    public void A_write_that_waits_while_the_relay_stalls_is_no_outage() =>
        Assert.Empty(Run(Manner.Holds, 12 * Second).Log.Outages([new Period(Deposed, 12 * Second)]));

    [Theory]
    [InlineData(Manner.Holds, 10, true)]
    [InlineData(Manner.Refuses, 10, true)]
    [InlineData(Manner.Holds, 15, false)]
    public void An_outage_that_lasted_until_its_fault_was_undone_is_a_lower_bound(
        Manner manner, long healedAt, bool isBound)
    {
        var log = Run(manner, 12 * Second).Log with { Healings = [healedAt * Second] };

        Assert.Equal(isBound, Assert.Single(log.Outages([])).IsLowerBound);
    }

    private KeptWriter Run(Manner manner, long endsAt) => _time.Run(async () =>
    {
        var clock = new RunClock(_time);
        var writes = new SideWrites(WorkloadSpec.Parse(WorkloadFile.Shipped("a")!, []).Spec!, _ => { }, clock);
        var options = new KvClientOptions { Strategy = "store", Nodes = ["proxy:1"], Seed = 1 };
        var writer = new KeptWriter(writes, [options], _ => new Connection(manner, endsAt, clock), clock);
        await writer.RunAsync(clock.DelayUntilAsync(20 * Second, CancellationToken.None), 0);
        return writer;
    });

    /// <summary>No new connection comes about between the deposition and <paramref name="endsAt"/>.</summary>
    private sealed class Connection(Manner manner, long endsAt, RunClock clock)
        : ExternalClient(new ExternalClientOptions { Nodes = [], Seed = 1 })
    {
        private readonly long _openedAt = clock.NowNanos;
        private readonly TaskCompletionSource _closed = new();
        private bool _hasRefused;

        public override IReadOnlyDictionary<string, long> Counters() => new Dictionary<string, long>();

        internal override Task<bool> StaysConnectedAsync() => Task.FromResult(_hasRefused);

        protected override void Begin(KvOperation operation) => _ = AnswerAsync(operation);

        protected override ValueTask CloseAsync()
        {
            _closed.SetResult();
            return ValueTask.CompletedTask;
        }

        protected override ValueTask ReleaseAsync() => ValueTask.CompletedTask;

        private async Task AnswerAsync(KvOperation operation)
        {
            var isOpen = _openedAt < Deposed && clock.NowNanos < endsAt;
            var isServed = clock.NowNanos < Deposed || _openedAt >= endsAt || (isOpen && manner == Manner.Acknowledges);
            _hasRefused = !isServed && isOpen && manner == Manner.Refuses;
            if (!isServed && isOpen && manner == Manner.Holds)
            {
                await Task.WhenAny(clock.DelayUntilAsync(endsAt, CancellationToken.None), _closed.Task);
            }

            var failure = _hasRefused ? new ClientAnswer(Outcome.Failed, "NOREPLICAS") : new(Outcome.Unknown, "broken");
            End(operation, isServed ? new ClientAnswer(Outcome.Ok) : failure);
        }
    }
}
