namespace Testbed.Clients;

/// <summary>Describes servers that direct clients to the primary. The parameters name client settings.</summary>
/// <param name="Addresses">Lists these servers. A client that has the setting follows them.</param>
/// <param name="Service">Chooses among the stores that they monitor.</param>
/// <param name="AddressMap">Translates the addresses that they announce into reachable ones.</param>
internal sealed record SentinelSettings(string Addresses, string Service, string Password, string AddressMap)
{
    public required string[] Programs { get; init; }

    /// <summary>The words in a command line that make the store's own program such a server.</summary>
    public required string[] ModeWords { get; init; }

    public required int DefaultPort { get; init; }
}
