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
}
