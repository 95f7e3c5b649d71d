using Testbed.Harness.Machine.Timing;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Runs;

public sealed class PollTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    private readonly VirtualClock _time = new();

    [Theory]
    [InlineData(100, 25, 0, "0 10 20 30")]
    [InlineData(25, 100, 0, "0 10 20 30")]
    [InlineData(20, 100, 0, "0 10 20")]
    [InlineData(20, 100, 15, "15 40")]
    [InlineData(0, 100, 0, "0")]
    [InlineData(-5, 100, 0, "0")]
    [InlineData(null, 35, 0, "0 10 20 30 40")]
    public void A_poll_reads_at_once_and_returns_the_accepted_reading_or_the_first_after_its_timeout(
        int? timeoutMillis, int acceptedFrom, int readMillis, string expected) => _time.Run(async () =>
    {
        var begun = _time.GetTimestamp();
        var timeout = timeoutMillis is { } millis ? TimeSpan.FromMilliseconds(millis) : TimeSpan.MaxValue;
        List<int> readings = [];

        var last = await _time.PollAsync(Interval, timeout, CancellationToken.None).UntilAsync(
            async () =>
            {
                await Task.Delay(TimeSpan.FromMilliseconds(readMillis), _time);
                readings.Add((int)_time.GetElapsedTime(begun).TotalMilliseconds);
                return readings[^1];
            },
            reading => reading >= acceptedFrom);

        Assert.Equal(expected, string.Join(' ', readings));
        Assert.Equal(readings[^1], last);
    });

    [Fact]
    public void A_cancelled_poll_still_checks_once() => _time.Run(async () =>
    {
        var poll = _time.PollAsync(Interval, TimeSpan.MaxValue, new CancellationToken(canceled: true));

        Assert.True(await poll.UntilAsync(() => true));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => poll.UntilAsync(() => false));
    });
}
