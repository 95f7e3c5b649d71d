namespace Testbed.Clients.Connections;

/// <summary>
/// Lets the clients of this process share a server's limit of connections. The load could otherwise lock out the probes
/// and the comparison of replicas. The state is static because the limit is the server's, whichever run meets it.
/// </summary>
internal static class FullServers
{
    private static event Action<string>? Refused;

    /// <summary>Registers a pool that closes a connection when another client cannot get any.</summary>
    public static IDisposable Share(string address, Action shrink) => new Registration(address, shrink);

    /// <summary>Returns a login that asks the other pools to shrink if the server is full.</summary>
    /// <param name="isStarved">Returns true if the caller has no connection to use instead.</param>
    public static Func<CancellationToken, Task<T>> Asking<T>(
        string address, Func<CancellationToken, Task<T>> logIn, Func<Exception, StoreFault> faultOf,
        Func<bool> isStarved) => async cancel =>
    {
        try
        {
            return await logIn(cancel);
        }
        catch (Exception e) when (faultOf(e).IsFull && isStarved())
        {
            Refused?.Invoke(address);
            throw;
        }
    };

    private sealed class Registration : IDisposable
    {
        private readonly Action<string> _handler;

        public Registration(string address, Action shrink)
        {
            _handler = full =>
            {
                if (full == address)
                {
                    shrink();
                }
            };
            Refused += _handler;
        }

        public void Dispose() => Refused -= _handler;
    }
}
