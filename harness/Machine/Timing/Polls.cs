using System.Runtime.CompilerServices;

namespace Testbed.Harness.Machine.Timing;

/// <summary>
/// Waits for a condition by checking it repeatedly. The first check is made at once, even without time left. The last
/// one is the first that ends at or after the timeout, so a check is never interrupted. A cancellation throws from the
/// pause between two checks.
/// </summary>
internal static class Polls
{
    /// <summary>Runs the body of an <c>await foreach</c> as the check. The loop ends when the time is up.</summary>
    /// <returns>The time since the first check began.</returns>
    public static IAsyncEnumerable<TimeSpan> PollAsync(
        this TimeProvider time, TimeSpan interval, TimeSpan timeout, CancellationToken cancel) =>
        new RunClock(time).PollAsync((long)interval.TotalNanoseconds, (long)timeout.TotalNanoseconds, cancel);

    /// <summary>Polls by the clock of a run, which stands still during the time slices of other runs.</summary>
    public static async IAsyncEnumerable<TimeSpan> PollAsync(
        this RunClock clock, long intervalNanos, long timeoutNanos, [EnumeratorCancellation] CancellationToken cancel)
    {
        var begun = clock.NowNanos;
        while (true)
        {
            yield return TimeSpan.FromTicks((clock.NowNanos - begun) / TimeSpan.NanosecondsPerTick);
            if (clock.NowNanos - begun >= timeoutNanos)
            {
                yield break;
            }

            await clock.DelayUntilAsync(clock.NowNanos + intervalNanos, cancel);
        }
    }

    /// <summary>Returns the first reading that is accepted, or the last one if the time is up.</summary>
    public static async Task<T> UntilAsync<T>(
        this IAsyncEnumerable<TimeSpan> poll, Func<Task<T>> read, Func<T, bool> isAccepted)
    {
        T reading = default!;
        await foreach (var _ in poll)
        {
            reading = await read();
            if (isAccepted(reading))
            {
                break;
            }
        }

        return reading;
    }

    /// <summary>Returns true as soon as the condition holds, or false if the time is up.</summary>
    public static Task<bool> UntilAsync(this IAsyncEnumerable<TimeSpan> poll, Func<bool> condition) =>
        poll.UntilAsync(() => Task.FromResult(condition()), holds => holds);
}
