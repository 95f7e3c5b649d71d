namespace Testbed.Tests.Unit.Support;

[Collection(nameof(VirtualTime))]
public sealed class VirtualTimeTests
{
    [Fact]
    public void A_thread_that_only_reads_the_clock_never_runs_its_timers()
    {
        var time = new VirtualClock();
        var step = TimeSpan.FromMilliseconds(1);
        var end = time.Start + (200_000 * step);
        HashSet<int> threads = [];
        using var timer = time.CreateTimer(_ => threads.Add(Environment.CurrentManagedThreadId), null, step, step);
        var reader = new Thread(Read);

        reader.Start();
        while (time.GetUtcNow() < end)
        {
            time.Advance(step);
        }

        reader.Join();
        Assert.Equal([Environment.CurrentManagedThreadId], threads);

        void Read()
        {
            while (time.GetTimestamp() < end.Ticks)
            {
                Thread.SpinWait(1);
            }
        }
    }

    [Fact]
    public void Time_stands_still_while_work_runs_even_if_a_thread_of_an_earlier_test_ends()
    {
        var cancel = TestContext.Current.CancellationToken;
        var time = new VirtualClock();
        using var isBlocked = new ManualResetEventSlim();
        using var mayEnd = new ManualResetEventSlim();
        _ = Task.Run(Block, cancel);
        isBlocked.Wait(cancel);

        var elapsed = time.Run(() => Task.Run(Work, cancel));

        // One step may already be under way when the work begins.
        Assert.InRange(elapsed.TotalMilliseconds, 0, 1);

        void Block()
        {
            isBlocked.Set();
            mayEnd.Wait(cancel);
        }

        TimeSpan Work()
        {
            var begun = time.GetTimestamp();
            mayEnd.Set();
            Thread.SpinWait(2_000_000);
            return time.GetElapsedTime(begun);
        }
    }

    [Fact]
    public async Task Time_stands_still_for_work_that_has_left_the_queue_even_if_the_pool_was_busy_at_the_start()
    {
        var time = new VirtualClock();
        var elapsed = new TaskCompletionSource<TimeSpan>();
        var earlier = Task.Run(() => Thread.SpinWait(200_000), TestContext.Current.CancellationToken);

        // Without an execution context, the work looks as if its thread had not yet begun it.
        var seen = time.Run(() =>
        {
            ThreadPool.UnsafeQueueUserWorkItem(_ => Work(), null);
            return elapsed.Task;
        });

        await earlier;
        Assert.InRange(seen.TotalMilliseconds, 0, 1);

        void Work()
        {
            var begun = time.GetTimestamp();
            Thread.SpinWait(2_000_000);
            elapsed.SetResult(time.GetElapsedTime(begun));
        }
    }
}
