namespace Testbed.Clients;

/// <summary>The names of the client settings for servers that direct clients to the primary.</summary>
/// <param name="Addresses">Lists these servers. A client that has the setting follows them.</param>
/// <param name="Service">Chooses among the stores that they monitor.</param>
/// <param name="AddressMap">Translates the addresses that they announce into reachable ones.</param>
internal sealed record SentinelSettings(string Addresses, string Service, string Password, string AddressMap);
