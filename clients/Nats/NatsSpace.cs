using System.Text.Json.Nodes;

namespace Testbed.Clients.Nats;

/// <summary>The file storage that JetStream grants an account. All streams of the account share it.</summary>
internal static class NatsSpace
{
    public const string AccountInfo = "$JS.API.INFO";

    /// <summary>The header and checksum of a stored message, and the start of its subject.</summary>
    private const int MessageOverheadBytes = 48;

    /// <param name="account">The response to <see cref="AccountInfo"/>, or null if there was none.</param>
    /// <param name="replicas">The number of copies of a record.</param>
    public static StoreSpace Of(JsonNode? account, int replicas)
    {
        // An account has either one limit, or one for each number of replicas.
        var ownTier = account?["tiers"]?[FormattableString.Invariant($"R{replicas}")];
        var tier = ownTier ?? account;

        // The bucket keeps one message for each key, so an update frees as much as it takes.
        var space = new StoreSpace(record => new SpaceCost(replicas * (record.Bytes + MessageOverheadBytes)));
        if ((long?)tier?["limits"]?["max_storage"] is not (> 0 and var limit))
        {
            return space with { Doubt = "the account reports no limit, and only the system account may read the server's" };
        }

        // The limit of a tier is for one copy of the data, but its usage counts all copies.
        limit *= ownTier is null ? 1 : replicas;
        return space with
        {
            Limit = new SpaceLimit("account's max_file", limit, WhenFull.RefusesWrites), UsedBytes = (long?)tier!["storage"] ?? 0,
        };
    }
}
