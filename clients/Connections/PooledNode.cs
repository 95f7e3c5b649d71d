namespace Testbed.Clients.Connections;

/// <summary>
/// A pool of connections to one node, and one more that only asks for the node's role. That one never waits behind a
/// request, so it distinguishes a server that holds requests back from connections that lead nowhere. Thread-safe.
/// </summary>
internal sealed class PooledNode<T> : IDisposable
    where T : PooledConnection
{
    /// <summary>
    /// The number of logins at once after an only address has led to a standby. MongoDB's driver makes two connections
    /// for a login, so single logins through a round-robin balancer could reach the standby every time.
    /// </summary>
    private const int LoginsPastStandby = 2;

    private readonly bool _isOnly;
    private readonly int _tries;
    private readonly NodeLine<T> _line;
    private readonly Func<Exception, StoreFault> _faultOf;
    private readonly TimeProvider _time;
    private readonly IDisposable _share;

    // The last answer from a standby on a connection that had never reached a primary.
    private volatile Answer? _metStandby;

    // The last answer about the role, if the node said that it is the primary.
    private volatile Answer? _claim;
    private long _renewedAt;

    public PooledNode(
        string address, Func<CancellationToken, Task<T>> logIn, Func<Exception, StoreFault> faultOf,
        ExternalClientOptions options, ConnectionUse use, TimeProvider time)
    {
        _faultOf = faultOf;
        _time = time;
        _isOnly = options.Nodes.Count == 1;
        _tries = _isOnly ? LoginsPastStandby : 1;
        _renewedAt = time.GetTimestamp();
        var size = PoolSize.Chosen(options) ?? PoolSize.Of(options.MaxConnections ?? PoolSize.DefaultTotal);
        Pool = new ConnectionPool<T>(
            FullServers.Asking(address, logIn, faultOf, () => Pool!.Count == 0), faultOf, size, options.RoundTrip, time)
        {
            Use = use, AnsweredLate = lease => _line!.Heard(lease.OpenedAt),
        };
        _share = FullServers.Share(address, () => Pool.Shrink(1));
        _line = new NodeLine<T>(FullServers.Asking(address, logIn, faultOf, () => true), options.RoundTrip, time)
        {
            Changed = Reconnected, Surplus = Pool.Add,
        };
    }

    public ConnectionPool<T> Pool { get; }

    /// <summary>True if an only address has led to a standby while other connections reached the primary.</summary>
    public bool IsMixed { get; private set; }

    /// <summary>True if the node has just said that it is the primary.</summary>
    public bool Leads => _claim is { } claim && _time.GetElapsedTime(claim.HeardAt) < ConnectionPolicy.ClaimLifetime;

    /// <summary>Returns true if another address of the client <see cref="Leads"/>.</summary>
    public required Func<bool> IsPrimaryKnown { get; init; }

    /// <summary>Returns null if the node accepts writes, and otherwise the reason why not.</summary>
    public async Task<StoreFault?> RoleAsync(CancellationToken cancel)
    {
        Answer? claim = null;
        try
        {
            var askedAt = _time.GetTimestamp();
            var refusal = await _line.UseAsync(AskRoleAsync, cancel);
            claim = refusal is null ? new Answer(askedAt, _time.GetTimestamp()) : null;
            return refusal;
        }
        finally
        {
            _claim = claim;
        }
    }

    /// <summary>Makes one attempt on a pooled connection, and returns either a result or an error.</summary>
    /// <param name="needsPrimary">False if a standby may serve the request.</param>
    /// <param name="deadline">The operation's deadline, or null for a probe.</param>
    public async Task<(ClientAnswer? Answer, StoreFault? Fault)> SendAsync(
        bool isRead, bool needsPrimary, Deadline? deadline,
        Func<T, CancellationToken, Task<(ClientAnswer? Answer, StoreFault? Fault)>> send, CancellationToken cancel)
    {
        _line.Asked();
        var lease = await Pool.RentAsync(isRead, deadline, cancel);
        try
        {
            cancel.ThrowIfCancellationRequested();
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, lease.Lost.Token);
            _line.Asked();
            var result = await AttemptAsync(send, lease.Connection, either.Token);
            _line.Heard(lease.OpenedAt);
            if (needsPrimary && result.Fault is null or { IsStandby: true })
            {
                NoteRole(lease.Connection, isPrimary: result.Fault is null, lease.RentedAt);
            }

            if (needsPrimary && result.Fault is { IsStandby: true })
            {
                lease.Connection.IsRetired = true;
                Pool.OpenSpare(_tries);
            }

            return result;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return (null, StoreFault.Broken);
        }
        finally
        {
            Pool.Return(lease, cancel.IsCancellationRequested ? deadline?.Timeout : null);
        }
    }

    public void Dispose()
    {
        _share.Dispose();
        _line.Dispose();
        Pool.Dispose();
    }

    private static async Task<bool> IsPrimaryAsync(T connection) => await connection.RoleAsync() is null;

    private async Task<StoreFault?> AskRoleAsync(T connection, CancellationToken lost)
    {
        try
        {
            var askedAt = _time.GetTimestamp();
            var refusal = await connection.RoleAsync().WaitAsync(lost);
            NoteRole(connection, isPrimary: refusal is null, askedAt);
            if (refusal is not null)
            {
                Renew();
            }

            return refusal;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            _line.Discard(connection);
            return _faultOf(e);
        }
    }

    /// <summary>
    /// Dials a standby's address again, in case a proxy has moved it. That is done rarely while the primary is known,
    /// since the logins would add to the load of a cluster that is already slow.
    /// </summary>
    private void Renew()
    {
        var isDue = _time.GetElapsedTime(Volatile.Read(ref _renewedAt)) >= ConnectionPolicy.ClaimLifetime;
        if (isDue || !IsPrimaryKnown())
        {
            Volatile.Write(ref _renewedAt, _time.GetTimestamp());
            _line.Renew(IsPrimaryAsync, _tries);
        }
    }

    private async Task<(ClientAnswer? Answer, StoreFault? Fault)> AttemptAsync(
        Func<T, CancellationToken, Task<(ClientAnswer? Answer, StoreFault? Fault)>> send, T connection,
        CancellationToken cancel)
    {
        try
        {
            return await send(connection, cancel);
        }
        catch (Exception e) when (e is not (OperationCanceledException or OutOfMemoryException))
        {
            return (null, _faultOf(e));
        }
    }

    private void NoteRole(T connection, bool isPrimary, long askedAt)
    {
        if (isPrimary)
        {
            // Requests that overlap may have come before and after a change of the role.
            IsMixed |= _isOnly && _metStandby is { } met
                && connection.PrimarySince < met.AskedAt && met.HeardAt < askedAt;
            connection.PrimarySince ??= _time.GetTimestamp();
        }
        else if (connection.PrimarySince is null)
        {
            _metStandby = new Answer(askedAt, _time.GetTimestamp());
        }
        else
        {
            // The server was demoted, so the other connections probably lead to a standby too.
            connection.PrimarySince = null;
            _ = Pool.TestIdleAsync(IsPrimaryAsync);
        }
    }

    private void Reconnected(long? silentSince)
    {
        if (silentSince is { } since)
        {
            Pool.DropOlderThan(since);
        }

        Pool.Redial();
    }

    private sealed record Answer(long AskedAt, long HeardAt);
}
