namespace Testbed.Clients.Connections;

/// <summary>The connections on which probes query one node. A probe's timeout never cancels a login.</summary>
internal sealed class ProbePool<T> : IDisposable
    where T : PooledConnection
{
    private const int MaxConnections = 16;

    private readonly ConnectionPool<T> _pool;

    public ProbePool(
        string address, Func<CancellationToken, Task<T>> logIn, Func<Exception, StoreFault> faultOf,
        TimeProvider time) =>
        _pool = new ConnectionPool<T>(
            FullServers.Asking(address, logIn, faultOf, () => _pool!.Count == 0), faultOf, PoolSize.Of(MaxConnections),
            TimeSpan.Zero, time);

    public async Task<TResult> UseAsync<TResult>(Func<T, Task<TResult>> query, CancellationToken cancel)
    {
        var lease = await _pool.RentAsync(isRead: true, deadline: null, cancel);
        try
        {
            return await query(lease.Connection);
        }
        finally
        {
            _pool.Return(lease);
        }
    }

    public void Dispose() => _pool.Dispose();
}
