using Testbed.Client;
using Testbed.Harness.Load;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Load;

public sealed class OpenLoopTests
{
    private const long Milli = 1_000_000;
    private const long Second = 1000 * Milli;

    private static readonly LoadOptions Options = new()
    {
        Shape = LoadShape.Of(1000),
        Arrival = ArrivalKind.Constant,
        MaxInFlight = 8,
        Seed = 1,
    };

    [Fact]
    public void Operations_start_when_the_schedule_says()
    {
        var bench = new Bench("a", Options);
        bench.LoadAll();
        var begin = bench.Clock.Nanos;
        var before = bench.Sink.Operations.Count;
        var phase = bench.Begin(bench.Generator.CreateOpenPhase(10 * Milli));
        for (var i = 0; i < 20; i++)
        {
            bench.Pass(Milli / 2);
        }

        Assert.True(phase.IsExhausted);
        Assert.True(bench.Engine.IsQuiet());
        var intended = bench.Sink.Operations.Skip(before).Select(o => o.IntendedNanos - begin);
        Assert.Equal(Enumerable.Range(0, 10).Select(i => i * Milli), intended);
        Assert.Equal((10, 10), (bench.Counters.Offered, bench.Counters.Attempted));
    }

    [Fact]
    public void Latency_counts_from_the_intended_start_when_the_generator_was_late()
    {
        var bench = new Bench("c", Options);
        bench.LoadAll();
        var begin = bench.Clock.Nanos;
        var before = bench.Sink.Operations.Count;
        bench.Begin(bench.Generator.CreateOpenPhase(6 * Milli));
        bench.Pass(5 * Milli);
        var late = bench.Sink.Operations.Skip(before + 1).ToList();
        Assert.Equal(5, late.Count);
        Assert.All(late, o => Assert.Equal(begin + (5 * Milli), o.StartNanos));
        Assert.Equal([1, 2, 3, 4, 5], late.Select(o => (o.IntendedNanos - begin) / Milli));
        Assert.Equal(4 * Milli, late.Max(o => o.StartNanos - o.IntendedNanos));
    }

    [Fact]
    public void What_finds_no_slot_is_shed_at_once_and_not_replayed()
    {
        var bench = new Bench("c", Options);
        bench.LoadAll();
        bench.Client.Manual = true;
        var before = bench.Sink.Operations.Count;
        bench.Begin(bench.Generator.CreateOpenPhase(30 * Milli));
        for (var i = 0; i < 20; i++)
        {
            bench.Pass(Milli);
        }

        var shed = bench.Sink.Operations.Skip(before).ToList();
        Assert.Equal(13, shed.Count);
        Assert.All(shed, o => Assert.Equal(Outcome.Shed, o.Outcome));
        Assert.Equal(
            (21, 8, 8), (bench.Counters.Offered, bench.Counters.Attempted, bench.Client.Pending.Count));

        bench.Client.EndAll();
        Assert.Equal(8, bench.Counters.Attempted);
        bench.Pass(Milli);
        Assert.Equal(9, bench.Counters.Attempted);
    }

    [Fact]
    public void A_completion_dispatches_what_is_due()
    {
        var bench = new Bench("c", Options);
        bench.LoadAll();
        bench.Client.Manual = true;
        bench.Begin(bench.Generator.CreateOpenPhase(30 * Milli));
        Assert.Single(bench.Client.Pending);
        bench.Clock.Nanos += Milli;
        bench.Client.EndOne();
        Assert.Single(bench.Client.Pending);
        Assert.Equal(2, bench.Counters.Attempted);
    }

    [Fact]
    public void Every_operation_that_was_due_before_the_end_is_offered_however_late()
    {
        var bench = new Bench("c", Options with { Shape = LoadShape.Of(100_000), MaxInFlight = 4 });
        bench.LoadAll();
        bench.Begin(bench.Generator.CreateOpenPhase(10 * Milli));
        bench.Pass(Second);
        Assert.True(bench.Engine.IsQuiet());
        Assert.Equal((1000, 1000), (bench.Counters.Offered, bench.Counters.Attempted));
    }

    [Fact]
    public void A_stopped_phase_begins_nothing_more()
    {
        var bench = new Bench("c", Options);
        bench.LoadAll();
        var phase = bench.Begin(bench.Generator.CreateOpenPhase(Second));
        phase.Stop();
        bench.Pass(Second / 2);
        Assert.Equal(1, bench.Counters.Attempted);
        Assert.True(bench.Engine.IsQuiet());
    }

    [Fact]
    public void Lateness_is_told()
    {
        var bench = new Bench("c", Options);
        bench.LoadAll();
        bench.Begin(bench.Generator.CreateOpenPhase(100 * Milli));
        bench.Pass(100 * Milli);
        var lags = bench.Sink.Operations.TakeLast(100).Select(o => (o.StartNanos - o.IntendedNanos) / Milli);
        Assert.Equal([0, .. Enumerable.Range(1, 99).Reverse().Select(i => (long)i)], lags);
    }

    [Fact]
    public void What_was_not_attempted_is_shed()
    {
        var bench = new Bench("c", Options);
        bench.LoadAll();
        bench.Client.Manual = true;
        bench.Begin(bench.Generator.CreateOpenPhase(10 * Milli));
        for (var i = 0; i < 10; i++)
        {
            bench.Pass(Milli);
        }

        Assert.Equal(8, bench.Client.Pending.Count);
        bench.Client.EndAll();
        Assert.Equal((10, 8, 2), (bench.Counters.Offered, bench.Counters.Attempted, bench.Count(Outcome.Shed)));
    }

    [Fact]
    public void A_run_on_time_has_no_lag()
    {
        var bench = new Bench("c", Options);
        bench.LoadAll();
        bench.Begin(bench.Generator.CreateOpenPhase(10 * Milli));
        for (var i = 0; i < 100; i++)
        {
            bench.Pass(Milli / 10);
        }

        Assert.Equal(bench.Counters.Offered, bench.Counters.Attempted);
        Assert.All(bench.Sink.Operations, o => Assert.Equal(o.IntendedNanos, o.StartNanos));
    }

    [Fact]
    public void The_operations_are_those_of_the_dump_whatever_the_cluster_does()
    {
        var bench = new Bench("a", Options);
        bench.LoadAll();
        bench.Client.Submitted.Clear();
        bench.Client.Script = o => o.Kind == RequestKind.Get ? Outcome.Failed : Outcome.Unknown;
        bench.Begin(bench.Generator.CreateOpenPhase(50 * Milli));
        bench.Pass(50 * Milli);
        var stream = new OperationStream(bench.Spec, seed: 1);
        var keys = bench.Spec.CreateKeyFormat();
        Assert.Equal(
            Enumerable.Range(0, 50).Select(_ => keys.Text(stream.Next().Key)),
            bench.Client.Submitted.Select(s => s.Key));
    }
}
