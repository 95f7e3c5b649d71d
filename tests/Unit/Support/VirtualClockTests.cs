namespace Testbed.Tests.Unit.Support;

public sealed class VirtualClockTests
{
    private static readonly TimeSpan Milli = TimeSpan.FromMilliseconds(1);

    private static readonly Dictionary<string, Func<Action, Task>> Detours = new()
    {
        ["Task.Run"] = work => Task.Run(work),
        ["Task.Yield"] = async work =>
        {
            await Task.Yield();
            work();
        },
        ["ForceYielding"] = async work =>
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            work();
        },
        ["SuppressThrowing"] = async work =>
        {
            await Task.Run(() => throw new IOException()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            work();
        },
        ["CancelAsync"] = async work =>
        {
            using var source = new CancellationTokenSource();
            source.Token.Register(work);
            await source.CancelAsync();
        },
        ["WhenAny"] = work =>
        {
            var source = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var any = Task.WhenAny(source.Task, new TaskCompletionSource().Task);
            var done = any.ContinueWith(_ => work(), TaskContinuationOptions.ExecuteSynchronously);
            source.SetResult();
            return done;
        },
        ["SemaphoreSlim"] = async work =>
        {
            using var semaphore = new SemaphoreSlim(0);
            var entered = semaphore.WaitAsync(Cancel);
            semaphore.Release();
            await entered.ConfigureAwait(ConfigureAwaitOptions.None);
            work();
        },
    };

    private readonly VirtualClock _time = new();

    public static TheoryData<string> DetourNames => [.. Detours.Keys];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(DetourNames))]
    public void Work_for_the_thread_pool_stays_on_the_clocks_thread_and_takes_no_time(string detour) =>
        _time.Run(async () =>
        {
            using var ticking = _time.CreateTimer(_ => { }, null, Milli, Milli);
            var own = Environment.CurrentManagedThreadId;
            List<int> threads = [];

            for (var i = 0; i < 100; i++)
            {
                await Detours[detour](() => threads.Add(Environment.CurrentManagedThreadId));
            }

            Assert.Equal(Enumerable.Repeat(own, 100), threads);
            Assert.Equal(TimeSpan.Zero, _time.Elapsed);
        });

    [Fact]
    public void Timers_fire_at_their_times_and_in_the_order_in_which_they_were_set()
    {
        List<string> fired = [];
        using var late = Set("late", 3, 0);
        using var periodic = Set("periodic", 1, 2);
        Set("disposed", 2, 0).Dispose();

        _time.Run(() => Task.Delay(4 * Milli, _time, Cancel));
        _time.Advance(2 * Milli);

        Assert.Equal(["periodic 1", "late 3", "periodic 3", "periodic 5"], fired);
        Assert.Equal(6 * Milli, _time.Elapsed);

        ITimer Set(string name, int due, int period) => _time.CreateTimer(
            _ => fired.Add($"{name} {_time.Elapsed.Milliseconds}"), null, due * Milli, period * Milli);
    }

    [Fact]
    public void A_thread_that_only_reads_the_clock_never_runs_its_timers()
    {
        var hasFired = false;
        using var timer = _time.CreateTimer(_ => hasFired = true, null, TimeSpan.Zero, TimeSpan.Zero);

        _ = (_time.GetUtcNow(), _time.GetTimestamp());

        Assert.False(hasFired);
    }

    [Fact]
    public void Work_that_throws_or_never_ends_fails_the_test()
    {
        Assert.Throws<IOException>(() => _time.Run(() => Task.FromException(new IOException())));
        Assert.Throws<Xunit.Sdk.TrueException>(() => _time.Run(async () =>
        {
            while (true)
            {
                await Task.Delay(TimeSpan.FromMinutes(1), _time, Cancel);
            }
        }));
    }
}
