using System.Collections.Concurrent;

namespace Testbed.Tests.Unit.Support;

/// <summary>
/// A clock with a scheduler. <see cref="Run"/> executes asynchronous work on one thread, and moves to the next timer
/// only when nothing is queued. So no timeout passes because the machine is busy, and tests may run in parallel.
/// Any thread may read the clock, but it does not wait for threads that the work starts, nor for sockets or processes.
/// </summary>
public sealed class VirtualClock : TimeProvider
{
    private static readonly DateTimeOffset Start = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan MaxVirtual = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan MaxReal = TimeSpan.FromMinutes(2);

    private readonly BlockingCollection<Action> _queue = [];

    // Sorted by due time. Timers that are due together fire in the order in which they were set.
    private readonly List<Timer> _timers = [];
    private long _ticks;

    public TimeSpan Elapsed => TimeSpan.FromTicks(Volatile.Read(ref _ticks));

    public long Nanos => Elapsed.Ticks * TimeSpan.NanosecondsPerTick;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    public override DateTimeOffset GetUtcNow() => Start + Elapsed;

    public override long GetTimestamp() => GetUtcNow().Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Moves the clock, and fires the timers that become due on the calling thread.</summary>
    public void Advance(TimeSpan delta)
    {
        var end = Elapsed + delta;
        while (TakeTimer(end) is { } fire)
        {
            fire();
        }

        Volatile.Write(ref _ticks, Math.Max(_ticks, end.Ticks));
    }

    /// <summary>Moves the clock without firing timers, as when the machine stands still. They fire late.</summary>
    public void Freeze(TimeSpan length) => Volatile.Write(ref _ticks, _ticks + length.Ticks);

    /// <summary>Starts the work on a new thread, and blocks until it has ended.</summary>
    public T Run<T>(Func<Task<T>> start)
    {
        var result = default(T)!;
        Run(async () => { result = await start(); });
        return result;
    }

    /// <inheritdoc cref="Run{T}"/>
    public void Run(Func<Task> start)
    {
        using var stop = new CancellationTokenSource();
        var serving = new Task(() => Serve(start, stop.Token));
        var thread = new Thread(() => serving.RunSynchronously(TaskScheduler.Default)) { IsBackground = true };
        thread.Start();
        var hasEnded = thread.Join(MaxReal);
        stop.Cancel();
        Assert.True(hasEnded, $"the work hangs at {Elapsed}");
        serving.GetAwaiter().GetResult();
    }

    private void Serve(Func<Task> start, CancellationToken stop)
    {
        var (context, pool, end) = (new Context(_queue), new PoolDiversion(), Elapsed + MaxVirtual);
        Task? work = null;
        for (Action step = () => work = WorkAsync(); ; step = Next())
        {
            SynchronizationContext.SetSynchronizationContext(context);
            step();
            pool.MoveTo(_queue);
            if (work!.IsCompleted)
            {
                work.GetAwaiter().GetResult();
                return;
            }

            Assert.True(Elapsed < end, "the work never ends");
        }

        async Task WorkAsync() => await start();

        // If there is no timer either, only another thread can continue the work.
        Action Next() => _queue.TryTake(out var queued, 0, stop) ? queued
            : TakeTimer(TimeSpan.MaxValue) ?? _queue.Take(stop);
    }

    /// <summary>Moves to the next timer and returns its callback. Returns null if none is due by the limit.</summary>
    private Action? TakeTimer(TimeSpan limit)
    {
        lock (_timers)
        {
            if (_timers is not [var timer, ..] || timer.Due > limit)
            {
                return null;
            }

            Volatile.Write(ref _ticks, Math.Max(_ticks, timer.Due.Ticks));
            timer.Change(timer.Period > TimeSpan.Zero ? timer.Period : Timeout.InfiniteTimeSpan, timer.Period);
            return timer.Fire;
        }
    }

    private sealed class Context(BlockingCollection<Action> queue) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => queue.Add(() => d(state));
    }

    private sealed class Timer(VirtualClock clock, Action fire) : ITimer
    {
        private bool _isDisposed;

        public Action Fire => fire;

        public TimeSpan Due { get; private set; }

        public TimeSpan Period { get; private set; }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (clock._timers)
            {
                clock._timers.Remove(this);
                (Due, Period) = (clock.Elapsed + dueTime, period);
                if (dueTime != Timeout.InfiniteTimeSpan && !_isDisposed)
                {
                    clock._timers.Insert(clock._timers.FindLastIndex(other => other.Due <= Due) + 1, this);
                }

                return !_isDisposed;
            }
        }

        public void Dispose()
        {
            _isDisposed = true;
            Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
