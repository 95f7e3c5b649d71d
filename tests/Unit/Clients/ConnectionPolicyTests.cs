using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;
using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Clients.Http;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Clients;

/// <summary>The shared rules for pools and lines, with logins and responses that the test ends by hand.</summary>
public sealed class ConnectionPolicyTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly Channel<TaskCompletionSource<Scripted>> _logins =
        Channel.CreateUnbounded<TaskCompletionSource<Scripted>>();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_login_outlives_the_request_that_caused_it()
    {
        using var pool = Pool(2);
        using var timeout = new CancellationTokenSource();
        var first = pool.RentAsync(isRead: true, null, timeout.Token).AsTask();
        var login = await NextLoginAsync();

        await timeout.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        var connection = new Scripted();
        login.SetResult(connection);

        Assert.Same(connection, (await pool.RentAsync(isRead: true, null, Cancel)).Connection);
    }

    [Fact]
    public async Task Writes_that_hang_leave_a_connection_to_the_reads()
    {
        using var pool = Pool(3, open: 3);

        var writes = Enumerable.Range(0, 3).Select(_ => pool.RentAsync(isRead: false, null, Cancel).AsTask()).ToList();
        await pool.RentAsync(isRead: true, null, Cancel);

        Assert.Equal([true, true, false], writes.Select(write => write.IsCompleted));
    }

    [Theory]
    [InlineData(true, 30, true)]
    [InlineData(false, 30, true)]
    [InlineData(true, 400, false)]
    [InlineData(false, 400, false)]
    public async Task A_wait_is_the_clients_own_only_while_the_store_answers(bool isRead, int millis, bool isOwn)
    {
        using var pool = Pool(1, open: 1);
        using var deadline = new Deadline(60_000_000, _time, Cancel);
        var holder = await pool.RentAsync(isRead: true, null, Cancel);
        var waiting = pool.RentAsync(isRead, deadline, Cancel);

        Pass(millis);
        pool.Return(holder);
        await waiting;

        Assert.Equal(isOwn ? millis : 0, deadline.Queued.TotalMilliseconds);
    }

    [Theory]
    [InlineData(20, 0)]
    [InlineData(31, 30)]
    [InlineData(1000, 30)]
    public async Task A_request_that_timed_out_counts_as_served_only_if_the_store_was_quick(int timeout, int ownMillis)
    {
        using var pool = Pool(1, open: 1);
        using var deadline = new Deadline(60_000_000, _time, Cancel);
        var holder = await pool.RentAsync(isRead: true, null, Cancel);
        var waiting = pool.RentAsync(isRead: true, deadline, Cancel);

        Pass(30);
        pool.Return(holder, expired: TimeSpan.FromMilliseconds(timeout));
        await waiting;

        Assert.Equal(ownMillis, deadline.Queued.TotalMilliseconds);
    }

    [Theory]
    [InlineData(300)]
    [InlineData(3000)]
    public async Task A_queue_that_is_older_than_a_stall_stays_the_clients_own(int stallMillis)
    {
        const int queueLength = 10;
        const int serviceMillis = 30;
        using var pool = Pool(1, open: 1);
        var holder = await pool.RentAsync(isRead: true, null, Cancel);
        Queue<(Deadline Deadline, Task<ConnectionPool<Scripted>.Lease> Lease)> queue = [];
        List<double> ownWaits = [];
        for (var request = 0; request < 5 * queueLength; request++)
        {
            while (queue.Count < queueLength)
            {
                var next = new Deadline(60_000_000, _time, Cancel);
                queue.Enqueue((next, pool.RentAsync(isRead: true, next, Cancel).AsTask()));
            }

            Pass(request == 2 * queueLength ? stallMillis : serviceMillis);
            pool.Return(holder);
            using var deadline = queue.Peek().Deadline;
            holder = await queue.Dequeue().Lease;
            ownWaits.Add(deadline.Queued.TotalMilliseconds);
        }

        const int wait = queueLength * serviceMillis;
        Assert.All(ownWaits.Skip(queueLength), own => Assert.InRange(own, wait - serviceMillis, wait));
    }

    [Theory]
    [InlineData(300, false, 0)]
    [InlineData(900, false, 900)]
    [InlineData(900, true, 0)]
    public void A_long_wait_after_a_stall_is_the_clients_own_unless_the_pool_must_log_in_again(
        int waitMillis, bool reconnects, int ownMillis)
    {
        var watch = new ServiceWatch(TimeSpan.Zero, _time);
        Serve(2000);
        if (reconnects)
        {
            watch.Reconnected();
        }

        Serve(30);
        var queuedAt = _time.GetTimestamp();
        for (var waited = 0; waited < waitMillis; waited += 30)
        {
            Serve(30);
        }

        Assert.Equal(TimeSpan.FromMilliseconds(ownMillis), watch.EndWait(queuedAt, TimeSpan.FromMinutes(1))?.Own);

        void Serve(int millis)
        {
            var sentAt = _time.GetTimestamp();
            watch.Sent();
            Pass(millis);
            watch.Ended(sentAt, isAnswered: true);
        }
    }

    [Fact]
    public async Task An_HTTP_handshake_that_hangs_does_not_delay_another_and_still_serves_a_later_request()
    {
        var handshakes = Channel.CreateUnbounded<TaskCompletionSource<Stream>>();
        using var logins = new HttpLogins(_ =>
        {
            var handshake = new TaskCompletionSource<Stream>();
            handshakes.Writer.TryWrite(handshake);
            return handshake.Task;
        }, _time);
        using Stream quick = new MemoryStream(), slow = new MemoryStream();
        var first = logins.OpenAsync(Cancel);
        var hanging = await handshakes.Reader.ReadAsync(Cancel);

        Pass(250);
        (await handshakes.Reader.ReadAsync(Cancel)).SetResult(quick);
        Assert.Same(quick, await first);

        var later = logins.OpenAsync(Cancel);
        hanging.SetResult(slow);
        Assert.Same(slow, await later);
    }

    [Fact]
    public void A_deadline_follows_its_clock_and_is_postponed_by_the_clients_own_queue()
    {
        using var deadline = new Deadline(100_000, _time, Cancel);

        Pass(60);
        deadline.AddWait(new ConnectionWait(TimeSpan.FromMilliseconds(60)));
        Pass(99);
        Assert.False(deadline.Token.IsCancellationRequested);

        Pass(1);
        Assert.True(deadline.Token.IsCancellationRequested);
    }

    [Fact]
    public async Task A_probe_goes_before_the_operations_that_wait()
    {
        using var pool = Pool(1, open: 1);
        using var deadline = new Deadline(60_000_000, _time, Cancel);
        var holder = await pool.RentAsync(isRead: true, deadline, Cancel);
        var operation = pool.RentAsync(isRead: true, deadline, Cancel).AsTask();
        var probe = pool.RentAsync(isRead: true, null, Cancel).AsTask();

        pool.Return(holder);

        Assert.Same(probe, await Task.WhenAny(operation, probe));
    }

    [Fact]
    public async Task Writes_that_queue_behind_hanging_writes_wait_for_the_store_although_reads_are_answered()
    {
        using var pool = Pool(2, open: 2);
        using var deadline = new Deadline(60_000_000, _time, Cancel);
        var hanging = await pool.RentAsync(isRead: false, null, Cancel);
        var waiting = pool.RentAsync(isRead: false, deadline, Cancel);

        for (var i = 0; i < 20; i++)
        {
            var read = await pool.RentAsync(isRead: true, null, Cancel);
            Pass(20);
            pool.Return(read);
        }

        pool.Return(hanging);
        await waiting;
        Assert.Equal(TimeSpan.Zero, deadline.Queued);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_silent_connection_is_given_up_only_if_a_new_one_overtakes_its_ping(bool answersPing)
    {
        var time = new VirtualClock();
        time.Run(async () =>
        {
            var surplus = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var line = new NodeLine<Scripted>(LogInAsync, TimeSpan.Zero, time)
            {
                Surplus = _ => surplus.TrySetResult(),
            };
            var old = new Scripted();
            var connecting = line.ConnectAsync();
            (await NextLoginAsync()).SetResult(old);
            await connecting;

            line.Asked();
            await old.Pinged.Task;
            var dialled = await NextLoginAsync();
            if (answersPing)
            {
                line.Heard();
            }

            dialled.SetResult(new Scripted());
            await Task.WhenAny(surplus.Task, old.Closed.Task);

            Assert.Equal(answersPing, line.Current == old);
        });
    }

    [Theory]
    [InlineData(10)]
    [InlineData(150)]
    [InlineData(290)]
    public void A_late_response_protects_a_connection_for_a_while_whether_it_comes_before_or_after_the_ping(int millis)
    {
        var time = new VirtualClock();
        time.Run(async () =>
        {
            using var line = new NodeLine<Backlogged>(_ => Task.FromResult(new Backlogged()), TimeSpan.Zero, time);
            var old = await line.ConnectAsync();

            line.Asked();
            await Task.Delay(TimeSpan.FromMilliseconds(millis), time, Cancel);
            old.HeardAt = time.GetTimestamp();
            await old.Closed.Task;

            Assert.InRange(time.GetElapsedTime(old.HeardAt).TotalMilliseconds, 1000, 1200);
        });
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 250)]
    public void After_a_failover_an_empty_pool_does_not_wait_for_logins_that_hang(int hanging, int maxMillis)
    {
        var time = new VirtualClock();
        time.Run(async () =>
        {
            using var pool = new ConnectionPool<Scripted>(
                LogInAsync, StoreFault.OfConnection, PoolSize.Of(4), TimeSpan.Zero, time);
            pool.Add(new Scripted());
            await pool.RentAsync(isRead: true, null, Cancel);
            pool.DropOlderThan(long.MaxValue);
            pool.Redial();

            var waiting = pool.RentAsync(isRead: true, null, Cancel);
            for (var login = 0; login < hanging; login++)
            {
                await NextLoginAsync();
            }

            (await NextLoginAsync()).SetResult(new Scripted());
            await waiting;
        });

        Assert.InRange(time.Elapsed.TotalMilliseconds, 0, maxMillis);
    }

    [Fact]
    public void Logins_that_hang_are_repeated_at_intervals_that_are_short_beside_the_outage_but_few()
    {
        var waited = TimeSpan.Zero;
        var logins = 0;
        for (; waited < TimeSpan.FromSeconds(15); logins++)
        {
            var patience = ConnectionPolicy.LoginPatience(waited);
            Assert.True(patience.TotalSeconds <= Math.Max(0.3, 0.06 * waited.TotalSeconds));
            waited += patience;
        }

        Assert.InRange(logins, 20, 50);
    }

    private async Task<Scripted> LogInAsync(CancellationToken cancel)
    {
        var login = new TaskCompletionSource<Scripted>();
        _logins.Writer.TryWrite(login);
        return await login.Task;
    }

    // With AsTask, the channel would continue on the thread pool, for which a virtual clock does not wait.
    private async Task<TaskCompletionSource<Scripted>> NextLoginAsync() => await _logins.Reader.ReadAsync(Cancel);

    private ConnectionPool<Scripted> Pool(int size, int open = 0)
    {
        var pool = new ConnectionPool<Scripted>(
            LogInAsync, StoreFault.OfConnection, PoolSize.Of(size), TimeSpan.Zero, _time);
        for (var i = 0; i < open; i++)
        {
            pool.Add(new Scripted());
        }

        return pool;
    }

    private void Pass(int millis) => _time.Advance(TimeSpan.FromMilliseconds(millis));

    /// <summary>A connection whose ping waits behind other requests for ever.</summary>
    private sealed class Backlogged : IConnection
    {
        public long HeardAt { get; set; } = long.MinValue;

        public TaskCompletionSource Closed { get; } = new();

        public Task PingAsync() => new TaskCompletionSource().Task;

        public void Close() => Closed.TrySetResult();
    }

    /// <summary>A connection whose requests end at once, but which never answers a ping.</summary>
    private sealed class Scripted : PooledConnection
    {
        public TaskCompletionSource Pinged { get; } = new();

        public TaskCompletionSource Closed { get; } = new();

        public override Task<bool> SettleAsync() => Task.FromResult(true);

        public override void Close() => Closed.TrySetResult();

        protected override Task<StoreFault?> AskRoleAsync()
        {
            Pinged.TrySetResult();
            return new TaskCompletionSource<StoreFault?>().Task;
        }
    }
}
