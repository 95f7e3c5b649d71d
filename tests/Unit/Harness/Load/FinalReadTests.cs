using Testbed.Client;
using Testbed.Harness.Load;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Load;

/// <summary>
/// The final read against a server with one queue, which also works on the reads that the client has given up.
/// </summary>
public sealed class FinalReadTests
{
    private const long Second = 1_000_000_000;
    private const long Step = Second / 200;

    [Theory]
    [InlineData(40, 50)]
    [InlineData(40, 3_000)]
    [InlineData(60, 1_000)]
    [InlineData(10, 1_000)]
    public void A_server_that_is_too_slow_for_all_reads_at_once_is_read_at_nearly_its_rate(int perSecond, int records)
    {
        var (unanswered, seconds) = Read(records, perSecond);

        Assert.Equal(0, unanswered);
        Assert.InRange(seconds, 0, (1.1 * records / perSecond) + 20);
    }

    [Fact]
    public void The_concurrency_returns_after_an_outage()
    {
        var (unanswered, seconds) = Read(20_000, perSecond: 1e6, silentSeconds: 10);

        // One read at a time would take 100 s.
        Assert.Equal(0, unanswered);
        Assert.InRange(seconds, 10, 15);
    }

    [Fact]
    public void The_concurrency_also_returns_if_the_usual_latency_is_over_half_of_the_timeout()
    {
        var (unanswered, seconds) = Read(5_000, perSecond: 1e6, silentSeconds: 10, travelNanos: Second * 6 / 10);

        // One read at a time would take 3,000 s.
        Assert.Equal(0, unanswered);
        Assert.InRange(seconds, 10, 150);
    }

    [Fact]
    public void A_silent_server_is_given_up_when_a_single_key_would_be()
    {
        var (unanswered, seconds) = Read(50, perSecond: 1e6, silentSeconds: 1_000);

        Assert.Equal(50, unanswered);
        Assert.InRange(seconds, 30, 34);
    }

    private static (long Unanswered, double Seconds) Read(
        int records, double perSecond, int silentSeconds = 0, long travelNanos = 0)
    {
        var bench = new Bench("a", new LoadOptions { Seed = 1 }, $"recordcount={records}");
        bench.LoadAll();
        bench.Client.Manual = true;
        var phase = bench.Begin(bench.Generator.CreateFinalReadPhase());
        var idleFrom = silentSeconds * Second;
        PriorityQueue<(KvOperation Read, bool IsInTime), long> ends = new();
        while (!bench.Engine.IsQuiet())
        {
            var now = bench.Clock.Nanos;
            while (bench.Client.Pending.TryDequeue(out var read))
            {
                idleFrom = Math.Max(idleFrom, now) + (long)(Second / perSecond);
                var answered = idleFrom + travelNanos;
                ends.Enqueue((read, answered < now + Second), Math.Min(answered, now + Second));
            }

            bench.Pass(Step);
            while (ends.TryPeek(out var end, out var at) && at <= bench.Clock.Nanos)
            {
                ends.Dequeue();
                end.Read.CompleteAs(end.IsInTime ? Outcome.NotFound : Outcome.Failed);
            }
        }

        return (phase.Unanswered, (double)bench.Clock.Nanos / Second);
    }
}
