namespace Testbed.Harness.Machine.Timing;

/// <summary>The clock of a run, in nanoseconds since the run began. All of the run's delays use this clock.</summary>
internal class RunClock
{
    private readonly long _origin;
    private readonly double _nanosPerTick;

    public RunClock(TimeProvider time)
    {
        Time = time;
        StartedUtc = Time.GetUtcNow();
        _origin = Time.GetTimestamp();
        _nanosPerTick = 1e9 / Time.TimestampFrequency;
    }

    public TimeProvider Time { get; }

    /// <summary>True if threads that sleep in the kernel can follow this clock.</summary>
    public bool IsReal => Time == TimeProvider.System;

    public DateTimeOffset StartedUtc { get; }

    public virtual long NowNanos => WallNanos;

    /// <summary>The real time since the run began, including periods when a time-sliced clock was paused.</summary>
    public long WallNanos => (long)((Time.GetTimestamp() - _origin) * _nanosPerTick);

    /// <summary>Waits until the given time. The delay is rounded up to the timer resolution of 1 ms.</summary>
    public virtual Task DelayUntilAsync(long nanos, CancellationToken cancel) => Task.Delay(
        TimeSpan.FromMilliseconds(Math.Ceiling(Math.Max(0, nanos - NowNanos) / 1e6)), Time, cancel);

    /// <summary>Runs the work immediately and then once per interval, until cancelled.</summary>
    public async Task RepeatAsync(TimeSpan interval, Func<Task> work, CancellationToken cancel)
    {
        var dueNanos = NowNanos;
        try
        {
            while (true)
            {
                await work();
                dueNanos = Math.Max(dueNanos + (long)interval.TotalNanoseconds, NowNanos);
                await DelayUntilAsync(dueNanos, cancel);
            }
        }
        catch (OperationCanceledException)
        {
            // The run is over.
        }
    }
}
