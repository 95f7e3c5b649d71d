namespace Testbed.Clients.Embedded;

/// <summary>Sends requests as JSON lines directly to the store's only node, an embedded store.</summary>
internal static class EmbeddedKind
{
    public static ClientKind Describe() => new("embedded", options => new EmbeddedClient(options))
    {
        CanScan = false, CanTransact = true, NeedsNodes = true, IsEmbedded = true, Settings = [],
        OpenQueries = null, Server = null,
    };
}
