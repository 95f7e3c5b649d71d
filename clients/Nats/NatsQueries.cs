using NATS.Client.Core;

namespace Testbed.Clients.Nats;

/// <summary>Probes a NATS server through a connection that has negotiated TLS and logged in.</summary>
internal sealed class NatsQueries(ExternalClientOptions options) : INodeQueries
{
    /// <summary>The only query. Its response is the part of the server's greeting that gives the version.</summary>
    public const string Info = "INFO";

    private readonly NatsConnection _connection = NatsClient.Connection(options.Nodes[0], new ClientSecurity(options));

    public async Task<string> QueryAsync(string query, CancellationToken cancel)
    {
        if (query != Info)
        {
            throw new ExternalClientException($"the NATS client supports only the query {Info}");
        }

        if (_connection.ConnectionState == NatsConnectionState.Reconnecting)
        {
            throw new StoreFaultException(NatsFaults.NoConnection);
        }

        await _connection.PingAsync(cancel).ConfigureAwait(false);
        return $$"""{{Info}} {"version":"{{_connection.ServerInfo?.Version}}"}""";
    }

    public StoreFault FaultOf(Exception exception) => NatsFaults.Of(exception);

    public void Dispose() => _ = _connection.DisposeAsync().AsTask();
}
