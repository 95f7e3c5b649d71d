using System.Data.Common;
using System.Threading.Channels;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Sql;

/// <summary>
/// The connections to one node. Unlike the drivers' pools, it keeps each connection's commands, and shares the open
/// connections if the server refuses to add one. Reads and writes have separate limits, because writes that are waiting
/// for a standby could exhaust a common one.
/// </summary>
internal sealed class SqlPool : IDisposable
{
    public const string PrepareSetting = "prepare";

    private const int RefusalPauseMillis = 1000;

    private readonly Channel<SqlSession> _idle = Channel.CreateUnbounded<SqlSession>();
    private readonly SqlDialect _dialect;
    private readonly string _node;
    private readonly ExternalClientOptions _options;
    private readonly ConnectionUse? _use;
    private readonly DbDataSource _source;
    private readonly SemaphoreSlim _reads;
    private readonly SemaphoreSlim _writes;
    private readonly bool? _prepares;
    private int _open;
    private long _retiredAt;

    // The time before which no connection is added. Zero unless the last attempt was refused.
    private long _fullUntilMillis;

    public SqlPool(SqlDialect dialect, string node, ExternalClientOptions options, ConnectionUse? use = null)
    {
        _dialect = dialect;
        _node = node;
        _options = options;
        _use = use;
        if (options.Settings.TryGetValue(PrepareSetting, out var text))
        {
            _prepares = bool.TryParse(text, out var isOn) ? isOn : throw new ExternalClientException(
                $"the client setting '{PrepareSetting}' must be 'true' or 'false'; got '{text}'");
        }

        var size = RoutingClient.CountOf(options, RoutingClient.PoolSetting) ?? 16;
        _reads = new SemaphoreSlim(size);
        _writes = new SemaphoreSlim(size);
        _source = dialect.CreateSource(node, options, new ClientSecurity(options, canNegotiate: true));
        Starved += Yield;
    }

    /// <summary>
    /// Raised with a node's address when a pool cannot get even one connection. The other pools of this process count
    /// against the same limit, so the load could otherwise lock out the probes and the comparison of replicas.
    /// </summary>
    private static event Action<string>? Starved;

    /// <summary>The error with which the server last refused an additional connection, or null.</summary>
    public StoreFault? Refusal { get; private set; }

    /// <summary>True if statements are not prepared because the node turned out to be a pooler.</summary>
    public bool AvoidsPreparing { get; private set; }

    public async ValueTask<SqlSession> RentAsync(bool isRead, CancellationToken cancel)
    {
        var permits = isRead ? _reads : _writes;
        await permits.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            SqlSession? session = null;
            while (session is null || CloseIfRetired(session))
            {
                if (!_idle.Reader.TryRead(out session))
                {
                    session = await (MayOpen() ? TryOpenAsync(cancel) : AwaitIdleAsync(cancel)).ConfigureAwait(false);
                }
            }

            _use?.Enter();
            session.Permits = permits;
            return session;
        }
        catch
        {
            permits.Release();
            throw;
        }
    }

    public void Return(SqlSession session)
    {
        var permits = session.Permits!;
        _use?.Leave();
        if (!CloseIfRetired(session) && !_idle.Writer.TryWrite(session))
        {
            _ = session.CloseAsync();
        }

        permits.Release();
    }

    /// <summary>Replaces all connections because one has failed, unless that one was already retired.</summary>
    public void RetireAll(SqlSession failed)
    {
        if (failed.OpenedAt > Volatile.Read(ref _retiredAt))
        {
            Volatile.Write(ref _retiredAt, TimeProvider.System.GetTimestamp());
        }
    }

    public void Dispose()
    {
        Starved -= Yield;
        _idle.Writer.TryComplete();
        while (_idle.Reader.TryRead(out var session))
        {
            _ = session.CloseAsync();
        }

        _source.Dispose();
    }

    private void Yield(string node)
    {
        if (node == _node && Volatile.Read(ref _open) > 1 && _idle.Reader.TryRead(out var session))
        {
            session.IsRetired = true;
            CloseIfRetired(session);
        }
    }

    private bool CloseIfRetired(SqlSession session)
    {
        if (!session.IsRetired && session.OpenedAt > Volatile.Read(ref _retiredAt))
        {
            return false;
        }

        Interlocked.Decrement(ref _open);
        _ = session.CloseAsync();
        return true;
    }

    /// <summary>Returns true if the caller may connect. After a refusal, only one caller per pause may.</summary>
    private bool MayOpen()
    {
        var until = Volatile.Read(ref _fullUntilMillis);
        if (until == 0 || Volatile.Read(ref _open) == 0)
        {
            return true;
        }

        var now = Environment.TickCount64;
        return now >= until
            && Interlocked.CompareExchange(ref _fullUntilMillis, now + RefusalPauseMillis, until) == until;
    }

    /// <summary>Waits for a session to be returned. Returns null when it is time to try connecting again.</summary>
    private async Task<SqlSession?> AwaitIdleAsync(CancellationToken cancel)
    {
        using var pause = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        pause.CancelAfter(RefusalPauseMillis);
        try
        {
            return await _idle.Reader.ReadAsync(pause.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Opens a session. Returns null if the server refuses it although it has accepted others.</summary>
    private async Task<SqlSession?> TryOpenAsync(CancellationToken cancel)
    {
        SqlSession? session = null;
        try
        {
            session = new SqlSession(this, await _source.OpenConnectionAsync(cancel).ConfigureAwait(false));
            var keepsStatements = await _dialect.SetUpAsync(session, _options, cancel).ConfigureAwait(false);
            session.Prepares = _prepares ?? keepsStatements;
            AvoidsPreparing = _prepares is null && !keepsStatements;
            Interlocked.Increment(ref _open);
            Volatile.Write(ref _fullUntilMillis, 0);
            return session;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            _ = session?.CloseAsync();
            cancel.ThrowIfCancellationRequested();
            var fault = _dialect.FaultOf(e);
            var isEmpty = Volatile.Read(ref _open) == 0;
            if (isEmpty && fault.IsFull)
            {
                Starved?.Invoke(_node);
            }

            // PgBouncer reports its limit of connections with the same code as a failed login.
            if (isEmpty || fault is { IsFull: false, Mistake: null })
            {
                throw;
            }

            Refusal = fault;
            Volatile.Write(ref _fullUntilMillis, Environment.TickCount64 + RefusalPauseMillis);
            return null;
        }
    }
}
