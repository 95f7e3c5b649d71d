using MongoDB.Bson;
using Testbed.Operations;

namespace Testbed.Clients.Mongo;

/// <summary>Describes a MongoDB server or router.</summary>
internal static class MongoDescriber
{
    public const string Hello = "{ hello: 1 }";

    /// <summary>Any user may send this, but only after a login if the server requires one.</summary>
    public const string Access = "{ listDatabases: 1, nameOnly: true, authorizedDatabases: true }";

    public const string Shards = "{ listShards: 1 }";

    public const string Options = "{ getCmdLineOpts: 1 }";

    public static async Task<ServerDescription> DescribeAsync(AskServer ask, Detail detail)
    {
        var hello = await ask(Hello);
        if (!hello.IsKnown)
        {
            return ServerDescription.Of(hello.Why);
        }

        var server = new MongoHello(BsonDocument.Parse(hello.Value)).Describe();
        if (detail == Detail.Role || server.Role.Is(NodeRole.Starting))
        {
            return server;
        }

        // An arbiter has no users.
        if (!server.Role.Is(NodeRole.Arbiter) && (await ask(Access)).Why is { Gap: Gap.Denied } denied)
        {
            server = server with { Refusal = denied with { Gap = Gap.LoginRefused } };
        }

        if (server.Role.Is(NodeRole.Router))
        {
            var members = (await ask(Shards)).Then(ServersOfShards);
            return server with { Members = members, Pending = members.Value is [] ? "is a router without a shard" : null };
        }

        return server with { DataDirectory = (await ask(Options)).Then(DirectoryIn) };
    }

    /// <summary>A shard's host is the name of its replica set, a slash, and its servers.</summary>
    private static Fact<string[]> ServersOfShards(string json) => BsonDocument.Parse(json)["shards"].AsBsonArray
        .SelectMany(shard => shard["host"].AsString.Split('/')[^1].Split(',')).ToArray();

    private static Fact<string> DirectoryIn(string json)
    {
        var parsed = BsonDocument.Parse(json).GetValue("parsed", null) as BsonDocument;
        var storage = parsed?.GetValue("storage", null) as BsonDocument;
        return storage?.GetValue("dbPath", null)?.AsString is ['/', ..] path ? path : null;
    }
}
