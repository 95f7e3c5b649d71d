using System.Text.Json.Nodes;
using Testbed.Operations;

namespace Testbed.Clients.Nats;

/// <summary>Describes a NATS server. Its role is that in the harness's bucket, which has its own leader.</summary>
internal static class NatsDescriber
{
    /// <summary>The answer has its id, name, cluster and use of JetStream, and the bucket's members.</summary>
    public const string Server = "SERVER";

    public static async Task<ServerDescription> DescribeAsync(AskServer ask, Detail _)
    {
        var answer = await ask(Server);
        if (!answer.IsKnown)
        {
            return ServerDescription.Of(answer.Why);
        }

        var info = JsonNode.Parse(answer.Value)!;
        var name = (string?)info["name"];
        var cluster = (string?)info["cluster"];
        var server = new ServerDescription { Cluster = cluster, Identity = name, Process = (string?)info["id"] };
        if (cluster is null)
        {
            return server;
        }

        server = server with { Writers = WriterLayout.Forwarded, LacksStorage = (bool?)info["jetstream"] == false };
        if ((string?)info["leader"] is not { } leader)
        {
            return server with { Role = new Unknown(Gap.NotReported, "the bucket is missing, or has no primary") };
        }

        var replicas = info["replicas"]?.AsArray().Select(replica => (string)replica!) ?? [];
        return server with
        {
            Role = leader == name ? NodeRole.Primary : NodeRole.Replica,
            Members = replicas.Append(leader).Where(member => member != name).ToArray(),
        };
    }
}
