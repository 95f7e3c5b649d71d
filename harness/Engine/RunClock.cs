namespace Testbed.Harness;

/// <summary>The clock of one run: nanoseconds since it began. All that a run waits for waits on it.</summary>
internal class RunClock
{
    private readonly long _origin;
    private readonly double _nanosPerTick;

    /// <param name="time">Null for the machine's.</param>
    public RunClock(TimeProvider? time = null)
    {
        Time = time ?? TimeProvider.System;
        StartedUtc = Time.GetUtcNow();
        _origin = Time.GetTimestamp();
        _nanosPerTick = 1e9 / Time.TimestampFrequency;
    }

    public TimeProvider Time { get; }

    public DateTimeOffset StartedUtc { get; }

    public virtual long NowNanos => WallNanos;

    /// <summary>All time since the run began, also that in which a clock of slices stood still.</summary>
    public long WallNanos => (long)((Time.GetTimestamp() - _origin) * _nanosPerTick);

    /// <summary>Waits until a time of this clock, rounded up to the milliseconds that timers know.</summary>
    public virtual Task DelayUntilAsync(long nanos, CancellationToken cancel) => Task.Delay(
        TimeSpan.FromMilliseconds(Math.Ceiling(Math.Max(0, nanos - NowNanos) / 1e6)), Time, cancel);

    /// <summary>Does some work at once, and then in every interval, until cancelled.</summary>
    public async Task RepeatAsync(TimeSpan interval, Func<Task> work, CancellationToken cancel)
    {
        var dueNanos = NowNanos;
        try
        {
            while (true)
            {
                await work().ConfigureAwait(false);
                dueNanos = Math.Max(dueNanos + (long)interval.TotalNanoseconds, NowNanos);
                await DelayUntilAsync(dueNanos, cancel).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // The run is over.
        }
    }
}
