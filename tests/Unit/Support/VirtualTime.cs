using System.Diagnostics;

namespace Testbed.Tests.Unit.Support;

/// <summary>
/// Runs work on a fake clock, which goes on by a millisecond whenever the thread pool has nothing to do. So
/// no timeout passes because the machine is busy. The pool is the whole process's: tests that use this are in
/// the collection of its name, beside which nothing else runs.
/// </summary>
[CollectionDefinition(nameof(VirtualTime), DisableParallelization = true)]
public static class VirtualTime
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan MaxVirtual = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan MaxReal = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxSettling = TimeSpan.FromSeconds(2);

    public static T Run<T>(this VirtualClock time, Func<Task<T>> start)
    {
        var blocked = BlockedThreads();
        var (begun, real) = (time.GetTimestamp(), Stopwatch.StartNew());
        var threads = new WorkThreads();
        var work = threads.Follow(start);
        for (var spin = default(SpinWait); !work.IsCompleted;)
        {
            Assert.True(time.GetElapsedTime(begun) < MaxVirtual && real.Elapsed < MaxReal, "it never ends");
            blocked = Math.Min(blocked, BusyThreads());
            if (ThreadPool.PendingWorkItemCount == 0 && BusyThreads() <= blocked
                && ThreadPool.PendingWorkItemCount == 0 && threads.AreIdle)
            {
                time.Advance(Step);
                spin.Reset();
            }
            else
            {
                // A step takes microseconds, and a sleep at least a millisecond.
                spin.SpinOnce(sleep1Threshold: -1);
            }
        }

        return work.GetAwaiter().GetResult();
    }

    /// <summary>
    /// Counts the pool threads that stay busy: this one, and any that an earlier test left blocked. Counting a thread
    /// that is about to finish would hide one that has taken work from the queue but has not yet begun it.
    /// </summary>
    private static int BlockedThreads()
    {
        var own = Thread.CurrentThread.IsThreadPoolThread ? 1 : 0;
        var fewest = BusyThreads();
        for (var clock = Stopwatch.StartNew(); fewest > own && clock.Elapsed < MaxSettling; Thread.Yield())
        {
            fewest = Math.Min(fewest, BusyThreads());
        }

        return fewest;
    }

    private static int BusyThreads()
    {
        ThreadPool.GetMaxThreads(out var all, out _);
        ThreadPool.GetAvailableThreads(out var free, out _);
        return all - free;
    }

    /// <summary>
    /// Counts the pool threads that are running the work. The pool's own count is not enough: if a thread of an earlier
    /// test ends while one of these is busy, the pool looks as idle as it was at the start.
    /// </summary>
    private sealed class WorkThreads
    {
        private readonly int _testThread = Environment.CurrentManagedThreadId;
        private int _busy;

        public bool AreIdle => Volatile.Read(ref _busy) == 0;

        public Task<T> Follow<T>(Func<Task<T>> start)
        {
            // The value flows with the work, and its handler runs on each thread that takes up or leaves the work.
            var isWork = new AsyncLocal<bool>(Count) { Value = true };
            var work = start();
            isWork.Value = false;
            return work;
        }

        private void Count(AsyncLocalValueChangedArgs<bool> change)
        {
            if (Thread.CurrentThread.IsThreadPoolThread && Environment.CurrentManagedThreadId != _testThread)
            {
                Interlocked.Add(ref _busy, change.CurrentValue ? 1 : -1);
            }
        }
    }
}
