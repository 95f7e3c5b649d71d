using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Results;

public sealed class StageMeterTests
{
    private const long Milli = 1_000_000;

    /// <summary>In the second stage, half of the operations end like this. Before, each took a millisecond.</summary>
    [Theory]
    [InlineData(Outcome.Ok, 0, 0, 1, StageLimits.None)]
    [InlineData(Outcome.Ok, 0, 0, 900, StageLimits.Store)]
    [InlineData(Outcome.Failed, 0, 0, 1, StageLimits.Store)]
    [InlineData(Outcome.Ok, 900, 0, 1, StageLimits.Harness)]
    [InlineData(Outcome.Shed, 0, 0, 0, StageLimits.Harness)]
    [InlineData(Outcome.Ok, 0, 900, 1, StageLimits.Pool)]
    [InlineData(Outcome.Ok, 0, 900, 50, StageLimits.Store)]
    public void The_limit_is_where_the_operations_waited(
        Outcome outcome, int lag, int queued, int service, string limit)
    {
        var meter = new StageMeter([new LoadStage(100, 100, 1000 * Milli), new LoadStage(100, 100, 1000 * Milli)])
        {
            OriginNanos = 0,
        };
        var window = new Window();
        for (var i = 0; i < 200; i++)
        {
            var isPlain = i < 100 || i % 2 == 0;
            var offset = (int)(i * 10 * Milli);
            var sample = isPlain ? new WindowSample(offset, false, false, false, Milli, Milli)
                : new WindowSample(offset, false, false, false, (lag + queued + service) * Milli, service * Milli)
                {
                    QueuedNanos = queued * Milli,
                };
            window.Add(Window.CellOf(OperationType.Read, isPlain ? Outcome.Ok : outcome), sample);
        }

        meter.Add(window);

        Assert.Equal([StageLimits.None, limit], meter.Rows(2000 * Milli, []).Select(row => row.LimitedBy));
    }

    [Fact]
    public void Responses_to_a_backlog_do_not_hide_the_failures_of_a_stage()
    {
        var meter = new StageMeter([new LoadStage(100, 100, 1000 * Milli), new LoadStage(100, 100, 1000 * Milli)])
        {
            OriginNanos = 0,
        };
        var window = new Window();
        for (var i = 0; i < 200; i++)
        {
            var sample = new WindowSample((int)(i * 10 * Milli), false, false, false, 1000 * Milli, 1000 * Milli);
            window.Add(Window.CellOf(OperationType.Read, i < 100 ? Outcome.Ok : Outcome.Failed), sample);
        }

        meter.Add(window);

        var second = meter.Rows(2000 * Milli, [])[1];
        Assert.Equal((100, StageLimits.Store), (second.GoodputPerSecond, second.LimitedBy));
    }

    /// <summary>Each step of the ramp has 100 quick reads and this many writes, which all end like this.</summary>
    [Theory]
    [InlineData(2, Outcome.Failed, 1)]
    [InlineData(3, Outcome.Unknown, 400)]
    [InlineData(4, Outcome.Ok, 60_000)]
    public void A_rare_kind_cannot_fall_behind_a_little_in_every_step(int writes, Outcome outcome, long millis)
    {
        var meter = new StageMeter([new LoadStage(200, 201, 10_000 * Milli)], writeShare: 0.03) { OriginNanos = 0 };
        for (var index = 0; index < 100; index += 5)
        {
            var window = new Window { Index = index };
            for (var i = 0; i < 100 + writes; i++)
            {
                var nanos = (i < 100 ? 1 : millis) * Milli;
                var cell = i < 100
                    ? Window.CellOf(OperationType.Read, Outcome.Ok) : Window.CellOf(OperationType.Update, outcome);
                window.Add(cell, new WindowSample(i, false, false, false, nanos, nanos));
            }

            meter.Add(window);
        }

        Assert.All(meter.Rows(10_000 * Milli, [])[5..], row => Assert.Equal(StageLimits.Store, row.LimitedBy));
    }

    [Fact]
    public void A_distant_store_keeps_up_with_a_rise_although_its_responses_lag()
    {
        var meter = new StageMeter([new LoadStage(20, 20, 1000 * Milli), new LoadStage(100, 100, 1000 * Milli)])
        {
            OriginNanos = 0,
        };
        var window = new Window();
        for (var millis = 0; millis < 2000; millis += millis < 1000 ? 50 : 10)
        {
            var sample = new WindowSample((int)(millis * Milli), false, false, false, 600 * Milli, 600 * Milli)
            {
                NormalNanos = 600 * Milli,
            };
            window.Add(Window.CellOf(OperationType.Read, Outcome.Ok), sample);
        }

        meter.Add(window);

        Assert.All(meter.Rows(2000 * Milli, []), row => Assert.True(row.KeptUp));
    }

    [Fact]
    public void A_run_that_ends_early_has_only_the_steps_that_began()
    {
        var meter = new StageMeter([new LoadStage(100, 300, 2000 * Milli), new LoadStage(5, 5, Milli)]);

        Assert.Equal(
            [(0, 700 * Milli, 135.0), (1, 500 * Milli, 125.0), (2, 700 * Milli, 160.0)],
            meter.Rows(700 * Milli, []).Select(row => (row.Step, row.EndNs, row.PlannedPerSecond)));
        Assert.Empty(meter.Rows(0, []));
    }
}
