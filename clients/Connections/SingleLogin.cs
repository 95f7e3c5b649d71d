namespace Testbed.Clients.Connections;

/// <summary>Takes the place of the pools in a client that is <see cref="ExternalClientOptions.IsSingleUse"/>.</summary>
internal sealed class SingleLogin<T>(Func<CancellationToken, Task<T>> logIn) : IDisposable
    where T : PooledConnection
{
    private Task<T>? _login;

    public async Task<TResult> SendAsync<TResult>(
        Func<T, CancellationToken, Task<TResult>> send, CancellationToken cancel)
    {
        _login ??= logIn(cancel);
        return await send(await _login.WaitAsync(cancel), cancel);
    }

    /// <summary>Waits for the end of the login and of the request, either of which may have timed out.</summary>
    /// <returns>False if there is no working connection.</returns>
    public async Task<bool> SettleAsync() => await OpenedAsync() is { } connection && await connection.SettleAsync();

    public void Dispose() => _ = CloseAsync();

    private async Task CloseAsync() => (await OpenedAsync())?.Close();

    private async Task<T?> OpenedAsync()
    {
        await (_login ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _login is { IsCompletedSuccessfully: true } ? await _login : null;
    }
}
