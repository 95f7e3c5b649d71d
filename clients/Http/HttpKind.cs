namespace Testbed.Clients.Http;

/// <summary>Sends the HTTP requests defined in a store description. See docs/reference/clients.md.</summary>
internal static class HttpKind
{
    public static ClientKind Describe() => new("http", options => new HttpStoreClient(options))
    {
        CanScan = false, CanTransact = false, NeedsNodes = true, Settings = HttpStoreClient.Settings,
        HasDescribedRequests = true, OpenQueries = null, Server = null,
    };
}
