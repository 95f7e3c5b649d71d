using Testbed.Client;
using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Operations;
using Testbed.Tests.Unit.Load;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>
/// Serves a store's operations through the real pool of connections, and lets known incidents happen to them. An
/// incident's times count from <see cref="Begin"/>. A request that times out has no effect.
/// Outside incidents a write takes 3 ms. A read takes 2 ms before the first incident, and 5 ms afterwards.
/// </summary>
internal sealed class PooledStore(MemoryClient data, ModelIncident[] incidents, int poolSize, TimeProvider time)
    : IDisposable
{
    private const double QuickSeconds = 0.002;

    private readonly Random _random = new(poolSize);
    private ConnectionPool<Session>? _pool;
    private long? _begunAt;
    private long _writes;

    /// <summary>The number of acknowledged writes that the store has forgotten.</summary>
    public long Undone { get; private set; }

    public void Begin()
    {
        _begunAt = time.GetTimestamp();
        foreach (var incident in incidents.Where(each => each.Forgets > 0))
        {
            _ = ForgetAsync(incident);
        }
    }

    public async Task ServeAsync(KvOperation operation)
    {
        using var deadline = new Deadline(operation.TimeoutMicros, time, CancellationToken.None);
        var sending = SendAsync(operation.IsRead, deadline);
        await Task.WhenAny(sending);
        var outcome = sending.IsCompletedSuccessfully ? await sending : Outcome.Unknown;
        var answer = deadline.Report(new ClientAnswer(outcome));
        operation.QueuedNanos = (long)answer.Queued.TotalNanoseconds;
        operation.EndedInQueue = answer.EndedInQueue;
        if (outcome != Outcome.Ok)
        {
            operation.CompleteAs(operation.IsRead ? Outcome.Failed : outcome, reason: answer.Reason ?? "no service");
            return;
        }

        _writes += operation.IsRead ? 0 : 1;
        data.Submit(operation);
    }

    public void Dispose() => _pool?.Dispose();

    private async Task ForgetAsync(ModelIncident incident)
    {
        await Task.Delay(TimeSpan.FromSeconds(incident.From - incident.Forgets), time);
        var kept = data.Records.ToList();
        var writes = _writes;
        await Task.Delay(TimeSpan.FromSeconds(incident.Forgets), time);
        kept.ForEach(record => data.Records[record.Key] = record.Value);
        Undone += _writes - writes;
    }

    private async Task<Outcome> SendAsync(bool isRead, Deadline deadline)
    {
        _pool ??= new ConnectionPool<Session>(
            _ => Task.FromResult(new Session()), StoreFault.OfConnection, new PoolSize(poolSize, poolSize, poolSize),
            TimeSpan.Zero, time);
        var lease = await _pool.RentAsync(isRead, deadline, deadline.Token);
        try
        {
            deadline.Token.ThrowIfCancellationRequested();
            var (seconds, outcome) = Reply(isRead);
            lease.Connection.Request = Task.Delay(TimeSpan.FromSeconds(seconds), time);
            await lease.Connection.Request.WaitAsync(deadline.Token);
            return outcome;
        }
        finally
        {
            _pool.Return(lease, deadline.Token.IsCancellationRequested ? deadline.Timeout : null);
        }
    }

    private (double Seconds, Outcome Outcome) Reply(bool isRead)
    {
        var now = _begunAt is { } begun ? time.GetElapsedTime(begun).TotalSeconds : 0;
        return Array.Find(incidents, each => each.DownUntil(now) is not null) switch
        {
            null when !isRead => (0.003, Outcome.Ok),
            null => (now < incidents[0].From ? QuickSeconds : 0.005, Outcome.Ok),
            { Latency: { } slowest } => (slowest * (0.7 + (0.3 * _random.NextDouble())), Outcome.Ok),
            { Manner: Manner.Refuse } => (QuickSeconds, Outcome.Failed),
            var incident => (incident.Until - now + QuickSeconds, Outcome.Ok),
        };
    }

    /// <summary>A connection that stays busy until the store has answered, like a SQL session.</summary>
    private sealed class Session : PooledConnection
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
