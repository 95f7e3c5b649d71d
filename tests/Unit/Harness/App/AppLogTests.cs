using Testbed.Results;

namespace Testbed.Tests.Unit.App;

public sealed class AppLogTests
{
    private const long Milli = 1_000_000;
    private const long IntervalNanos = 50 * Milli;

    [Theory]
    [InlineData(400)]
    [InlineData(800)]
    [InlineData(3000)]
    public void Requests_that_wait_and_then_fail_are_down_from_when_their_answers_were_due(int millis)
    {
        const long Start = 10_000 * Milli;
        var until = Start + (millis * Milli);
        List<AppCall> calls = [];
        for (var sent = 0L; sent < 2 * Start; sent += IntervalNanos)
        {
            calls.Add(sent >= Start && sent < until
                ? new AppCall(sent, until - sent, AppReply.Failed) : new AppCall(sent, 5 * Milli, AppReply.Ok));
        }

        var outage = Assert.Single(new AppLog(calls, Start, 2 * Start, rate: 20).Outages());

        Assert.InRange(outage.StartNs, Start, Start + IntervalNanos);
        Assert.InRange(outage.EndNs, until, until + IntervalNanos);
    }

    /// <summary>The requests that are sent from second 10 to second 16 fail.</summary>
    [Theory]
    [InlineData(9_900, 16_100, 0, AppOutcome.WithDatabase)]
    [InlineData(13_000, 16_100, 3, AppOutcome.Unknown)]
    [InlineData(2_000, 4_000, 6, AppOutcome.Later)]
    public void A_stall_of_the_relay_excuses_only_the_time_that_it_covers(
        long fromMillis, long untilMillis, int seconds, AppOutcome outcome)
    {
        const long Second = 1000 * Milli;
        var calls = Enumerable.Range(0, 600).Select(i => new AppCall(
            i * IntervalNanos, 5 * Milli, i is >= 200 and < 320 ? AppReply.Failed : AppReply.Ok));
        AppliedFault fault = new(1, 10 * Second, 16 * Second, RejoinedNs: null);
        List<Period> stalls = [new(fromMillis * Milli, untilMillis * Milli)];

        var app = AppJudge.Of("GET /", [.. calls], 20, 30 * Second, [fault], [], plansFaults: true, stalls);

        var recovery = Assert.Single(app.Recoveries);
        Assert.Equal((seconds, outcome), (Math.Round(recovery.DownNs / 1e9), recovery.Outcome));
    }

    /// <summary>The requests that are sent from second 10 to second 12 fail.</summary>
    [Theory]
    [InlineData(9_900, 10_700)]
    [InlineData(11_400, 12_100)]
    public void A_brief_stall_of_the_relay_that_shortens_an_outage_makes_it_a_lower_bound(
        long fromMillis, long untilMillis)
    {
        const long Second = 1000 * Milli;
        var calls = Enumerable.Range(0, 600).Select(i => new AppCall(
            i * IntervalNanos, 5 * Milli, i is >= 200 and < 240 ? AppReply.Failed : AppReply.Ok));
        AppliedFault fault = new(1, 10 * Second, 12 * Second, RejoinedNs: null);
        List<Period> stalls = [new(fromMillis * Milli, untilMillis * Milli)];

        var app = AppJudge.Of("GET /", [.. calls], 20, 30 * Second, [fault], [], plansFaults: true, stalls);

        var recovery = Assert.Single(app.Recoveries);
        Assert.InRange(recovery.DownNs, 1_200 * Milli, 1_500 * Milli);
        Assert.False(recovery.IsBack);
    }
}
