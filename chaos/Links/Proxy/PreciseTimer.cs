using System.Diagnostics;

namespace Testbed.Links;

/// <summary>
/// A timer accurate to tens of microseconds. .NET's timers use the kernel's coarse clock and fire up to 4 ms late. A
/// dedicated thread sleeps until the next wait is due and runs its continuation inline.
/// </summary>
internal sealed class PreciseTimer
{
    private static readonly TimeSpan Idle = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly PriorityQueue<TaskCompletionSource, long> _waits = new();
    private readonly WakeSignal _signal = new();

    /// <summary>The timestamp at which the thread will wake up, or 0 while it is awake.</summary>
    private long _sleepsUntil;

    private PreciseTimer() => new Thread(Run) { IsBackground = true, Name = "testbed timer" }.Start();

    /// <summary>The process-wide instance. It is never disposed.</summary>
    public static PreciseTimer Shared { get; } = new();

    /// <summary>Returns a task that completes at a <see cref="Stopwatch"/> timestamp, and never earlier.</summary>
    public Task UntilAsync(long timestamp)
    {
        var wait = new TaskCompletionSource();
        bool isSooner;
        lock (_lock)
        {
            _waits.Enqueue(wait, timestamp);
            isSooner = timestamp < _sleepsUntil;
            _sleepsUntil = Math.Min(_sleepsUntil, timestamp);
        }

        if (isSooner)
        {
            _signal.Set();
        }

        return wait.Task;
    }

    private void Run()
    {
        WakeSignal.LowerTimerSlack();
        while (true)
        {
            if (TakeDue(out var untilNext) is { } due)
            {
                due.SetResult();
            }
            else
            {
                _signal.Wait(untilNext);
            }
        }
    }

    private TaskCompletionSource? TakeDue(out TimeSpan untilNext)
    {
        lock (_lock)
        {
            if (!_waits.TryPeek(out _, out var next))
            {
                _sleepsUntil = long.MaxValue;
                untilNext = Idle;
                return null;
            }

            var now = Stopwatch.GetTimestamp();
            untilNext = Stopwatch.GetElapsedTime(now, next);
            _sleepsUntil = next > now ? next : 0;
            return next > now ? null : _waits.Dequeue();
        }
    }
}
