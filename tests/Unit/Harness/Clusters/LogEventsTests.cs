using Microsoft.Extensions.Time.Testing;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Clusters;

public sealed class LogEventsTests
{
    private const string Line = "INFO store: compacting";

    [Theory]
    [InlineData("\e[32mINFO\e[0m \e[2mstore:\e[0m compacting\r")]
    [InlineData("\e[38:5:2mINFO\e(B\e[m \e]8;;file:a\e\\store:\e]8;;\a compacting\e[K")]
    public async Task A_line_is_raised_without_its_colour_codes(string line) =>
        Assert.Equal(Line, (await EventAsync(line, afterMillis: 5)).Subject);

    [Theory]
    [InlineData(5, "")]
    [InlineData(2000, " (noticed up to 2000 ms late)")]
    public async Task A_backlog_is_read_without_a_pause_and_a_late_event_says_so(int afterMillis, string remark)
    {
        var logged = await EventAsync(string.Concat(Enumerable.Repeat("debug\n", 100_000)) + Line, afterMillis);

        Assert.Equal($"when n0 logged '{Line}'{remark}", logged.Describe(0));
    }

    /// <summary>The clock moves only once, after the text was logged.</summary>
    private static async Task<ClusterEvent> EventAsync(string text, int afterMillis)
    {
        using var directory = new ScratchDirectory();
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var time = new FakeTimeProvider();
        var options = new ClusterOptions
        {
            Strategy = "raft", Nodes = 1, LogDirectory = "", DataDirectory = "", Seed = 1, Time = time,
        };
        List<ClusterEvent> events = [];
        var following = LogEvents.FollowAsync(directory.In("n0.log"), 0, options, Take, stop.Token);

        await File.AppendAllTextAsync(directory.In("n0.log"), text + "\n", stop.Token);
        time.Advance(TimeSpan.FromMilliseconds(afterMillis));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => following);
        return Assert.Single(events);

        void Take(ClusterEvent logged)
        {
            if (logged.Subject != "debug")
            {
                events.Add(logged);
                stop.Cancel();
            }
        }
    }
}
