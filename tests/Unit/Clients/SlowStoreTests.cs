using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Clients.Http;
using Testbed.Operations;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Clients;

/// <summary>An open loop through each kind of pool, to a store that is slow or silent for some seconds.</summary>
public sealed class SlowStoreTests
{
    private const int Rate = 100;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan TroubleFrom = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan TroubleUntil = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Quick = TimeSpan.FromMilliseconds(2);

    private readonly VirtualClock _time = new();
    private readonly Random _random = new(1);

    public static MatrixTheoryData<bool, int, int, int> SlowStores =>
        new([false, true], [1, 4, 16], [150, 200, 600, 950], [0, 400]);

    [Theory]
    [MemberData(nameof(SlowStores))]
    public void A_store_that_answers_within_the_timeout_is_never_late_and_every_failure_is_the_pools(
        bool isHttp, int size, int leastMillis, int spreadMillis)
    {
        var (results, waits) = Run(isHttp, size, _ => Slow(leastMillis, Math.Min(leastMillis + spreadMillis, 990)));

        var failed = results.FindAll(result => result.Answer.Outcome != Outcome.Ok);
        Assert.All(failed, result => Assert.True(result.Answer.EndedInQueue, $"{result}"));
        Assert.All(results, result => Assert.True(result.Service < Timeout, $"{result}"));
        Assert.True(waits >= failed.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_waits_of_an_outage_are_the_stores(bool isHttp)
    {
        var (results, waits) = Run(isHttp, size: 16, now => TroubleUntil - now);

        Assert.InRange(results.Count(result => result.Answer.Outcome != Outcome.Ok), 7 * Rate, 9 * Rate);
        Assert.All(results, result => Assert.Equal(TimeSpan.Zero, result.Answer.Queued));
        Assert.Equal(0, waits);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_outage_ends_when_the_store_answers_again_although_it_is_slow(bool isHttp)
    {
        var backAt = TimeSpan.FromSeconds(3);

        var (results, _) = Run(isHttp, size: 16, now => now < backAt ? backAt - now : Slow(200, 600));

        var later = results.FindAll(result => result.BegunAt > backAt + TimeSpan.FromSeconds(2.5));
        Assert.All(later, result => Assert.True(result.Answer.Outcome == Outcome.Ok || result.Answer.EndedInQueue));
    }

    private TimeSpan Slow(int leastMillis, int mostMillis) =>
        TimeSpan.FromMilliseconds(_random.Next(leastMillis, mostMillis + 1));

    /// <param name="trouble">Returns the duration of a request that is sent at a time within the trouble.</param>
    private (List<Result> Results, long PoolWaits) Run(bool isHttp, int size, Func<TimeSpan, TimeSpan> trouble) =>
        _time.Run(async () =>
        {
            var http = new HttpPools(size, spare: 0, _time);
            using var pool = new ConnectionPool<Connection>(
                _ => Task.FromResult(new Connection()), StoreFault.OfConnection, new PoolSize(size, size, size),
                TimeSpan.Zero, _time)
            {
                Use = http.Use,
            };
            await pool.OpenAsync(size);
            List<Task<Result>> operations = [];
            while (_time.Elapsed < TroubleUntil + Timeout)
            {
                operations.Add(OperateAsync(deadline =>
                    isHttp ? SendAsync(http, deadline, ServeAsync) : SendAsync(pool, deadline, ServeAsync)));
                await Task.Delay(TimeSpan.FromSeconds(1.0 / Rate), _time);
            }

            return ((await Task.WhenAll(operations)).ToList(), http.Use.Waits);

            Task ServeAsync()
            {
                var now = _time.Elapsed;
                return Task.Delay(now >= TroubleFrom && now < TroubleUntil ? trouble(now) : Quick, _time);
            }
        });

    private async Task<Result> OperateAsync(Func<Deadline, Task> send)
    {
        var begunAt = _time.Elapsed;
        using var deadline = new Deadline((long)Timeout.TotalMicroseconds, _time, CancellationToken.None);
        var sending = send(deadline);
        await Task.WhenAny(sending);
        var answer = deadline.Report(new ClientAnswer(sending.IsCanceled ? Outcome.Failed : Outcome.Ok));
        Assert.False(sending.IsFaulted);
        return new Result(begunAt, _time.Elapsed - begunAt - answer.Queued, answer);
    }

    private static async Task SendAsync(ConnectionPool<Connection> pool, Deadline deadline, Func<Task> serve)
    {
        var lease = await pool.RentAsync(isRead: false, deadline, deadline.Token);
        try
        {
            deadline.Token.ThrowIfCancellationRequested();
            lease.Connection.Request = serve();
            await lease.Connection.Request.WaitAsync(deadline.Token);
        }
        finally
        {
            pool.Return(lease, deadline.Token.IsCancellationRequested ? Timeout : null);
        }
    }

    private static async Task SendAsync(HttpPools pools, Deadline deadline, Func<Task> serve)
    {
        var lease = await pools.EnterAsync("node", deadline, deadline.Token);
        var request = serve().WaitAsync(deadline.Token);
        await Task.WhenAny(request);
        pools.Leave(lease, request.IsCompletedSuccessfully);
        await request;
    }

    private sealed record Result(TimeSpan BegunAt, TimeSpan Service, ClientAnswer Answer);

    /// <summary>A connection that stays busy until the store has answered, like a SQL session.</summary>
    private sealed class Connection : PooledConnection
    {
        public Task Request { get; set; } = Task.CompletedTask;

        public override async Task<bool> SettleAsync()
        {
            await Request;
            return true;
        }

        public override void Close()
        {
        }

        protected override Task<StoreFault?> AskRoleAsync() => Task.FromResult<StoreFault?>(null);
    }
}
