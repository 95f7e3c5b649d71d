using System.Text.Json.Nodes;
using static System.FormattableString;

namespace Testbed.Clients.Nats;

/// <summary>Interprets the configuration of an existing bucket, which somebody else may have made.</summary>
internal static class NatsBucket
{
    /// <summary>Returns the settings with which the server drops values on purpose.</summary>
    /// <param name="config">The configuration of the bucket's stream, or null if there is none.</param>
    public static IEnumerable<Caveat> Caveats(JsonNode? config)
    {
        if ((long?)config?["max_age"] is > 0 and var nanos)
        {
            yield return Loses(Invariant($"with the bucket's max_age of {nanos / 1e9} s, values expire"));
        }

        // With the other policy, a full bucket refuses new values instead.
        var limits = (string?)config?["discard"] == "old" ? (string[])["max_msgs", "max_bytes"] : [];
        foreach (var limit in limits.Where(limit => (long?)config![limit] > 0))
        {
            yield return Loses($"with the bucket's {limit} and discard=old, new values evict old ones");
        }

        if ((string?)config?["retention"] is not (null or "limits") and var retention)
        {
            yield return Loses($"with the bucket's retention={retention}, values are kept only for consumers");
        }

        if ((string?)config?["storage"] == "memory")
        {
            yield return Loses("with the bucket's storage=memory, a restart may lose writes");
        }
    }

    /// <summary>
    /// Returns the setting for direct gets, which the official clients use if the bucket allows them (NATS ADR-8).
    /// Returns null if it does not. A new bucket does.
    /// </summary>
    public static UsualSetting? DirectGets(JsonNode? config, bool isCluster)
    {
        if (config is not null && (bool?)config["allow_direct"] != true)
        {
            return null;
        }

        const string name = ExternalClientOptions.ReplicaReadsSetting;
        var mayHaveReplicas = isCluster && (int?)config?["num_replicas"] != 1;
        return new UsualSetting(name, "true",
            $"reads are direct gets, as in NATS's own clients; --client-setting {name}=false sends them to the primary",
            mayHaveReplicas ? new Caveat(Weakness.UnsafeReads, "any replica may answer a direct get, so it can be stale") : null);
    }

    private static Caveat Loses(string why) => new(Weakness.LosesWrites, why);
}
