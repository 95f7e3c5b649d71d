using Testbed.Client;

namespace Testbed.Clients;

/// <summary>
/// Replaces every socket through which clients and probes reach attached servers, so that tests can run the engine
/// against a model in virtual time. Real runs have none.
/// </summary>
internal interface IServerAccess
{
    /// <inheritdoc cref="ClientKind.Connect"/>
    IKvClient Connect(ClientKind kind, ExternalClientOptions options);

    /// <inheritdoc cref="ClientKind.OpenQueries"/>
    INodeQueries OpenQueries(ClientKind kind, ExternalClientOptions options);

    /// <summary>Returns the response to a probe that needs no driver. Throws as a socket does.</summary>
    /// <param name="request">A path for HTTP, text for TCP, or null to only connect.</param>
    Task<string> SendAsync(ClientKind kind, ExternalClientOptions options, string? request, CancellationToken cancel);

    /// <inheritdoc cref="ClientSecurity.TlsMismatchAsync(string, CancellationToken)"/>
    string? TlsMismatch(string address, ClientSecurity security);
}
