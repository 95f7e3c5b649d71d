using System.Diagnostics;
using Microsoft.Extensions.Time.Testing;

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

    public static T Run<T>(this FakeTimeProvider time, Func<Task<T>> start)
    {
        // This thread may be one of the pool, and earlier tests may have left some blocked.
        var blocked = BusyThreads();
        var (begun, real) = (time.GetTimestamp(), Stopwatch.StartNew());
        var work = start();
        for (var spin = default(SpinWait); !work.IsCompleted;)
        {
            Assert.True(time.GetElapsedTime(begun) < MaxVirtual && real.Elapsed < MaxReal, "it never ends");
            blocked = Math.Min(blocked, BusyThreads());
            if (ThreadPool.PendingWorkItemCount == 0 && BusyThreads() <= blocked
                && ThreadPool.PendingWorkItemCount == 0)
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

    private static int BusyThreads()
    {
        ThreadPool.GetMaxThreads(out var all, out _);
        ThreadPool.GetAvailableThreads(out var free, out _);
        return all - free;
    }
}
