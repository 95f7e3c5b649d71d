using System.Text.RegularExpressions;

namespace Testbed.Clients.Mongo;

/// <summary>The client for MongoDB.</summary>
internal static partial class MongoKind
{
    public static ClientKind Describe() => new("mongodb", options => new MongoStoreClient(options))
    {
        CanScan = true, CanTransact = false, NeedsNodes = true, Settings = MongoStoreClient.Settings,
        OpenQueries = options => new MongoNode(options.Nodes[0], options),
        CaveatsOf = (settings, nodes) => new MongoConcerns(settings).Caveats(nodes),
        Server = new()
        {
            Scheme = MongoUrls.Scheme, YcsbBindings = ["mongodb"], Programs = ["mongod"], Routers = ["mongos"],

            // Flow control sets in once the majority's commit point lags. This is flowControlMinTicketsPerSecond.
            WritesBesideArbiter = 100,

            // A write holds its connection until a majority has synced it, which takes long on one small machine.
            FailoverRate = 50,
            PlaceOf = setting => KnownServer.PlaceIn("collection", setting, MongoStoreClient.DefaultDatabase),
            DescribeAsync = MongoDescriber.DescribeAsync, ClientsFollowMembers = true,
            ReadLoginsAsync = ReadLoginsAsync, Companions = new() { BitnamiImages = ["mongodb"] },
            PortPrefix = " --port[ =]", PortVariables = ["MONGODB_PORT_NUMBER"], DirectoryPrefix = " --dbpath[ =]",
            DefaultDirectoryOf = command => PlainCommand().IsMatch(command) ? "/data/db" : null,
            DirectSetting = MongoNode.DirectSetting,
        },
    };

    private static async Task ReadLoginsAsync(ContainerLogins logins)
    {
        var root = await logins.VariableAsync("MONGO_INITDB_ROOT_USERNAME", "MONGODB_INITDB_ROOT_USERNAME", "MONGODB_ROOT_USER");
        var password = await logins.VariableAsync(
            "MONGO_INITDB_ROOT_PASSWORD", "MONGODB_INITDB_ROOT_PASSWORD", "MONGODB_ROOT_PASSWORD",
            "MONGODB_INITIAL_PRIMARY_ROOT_PASSWORD");
        logins.Add(root?.Text ?? "root", password, userDatabase: "admin");
        if (await logins.VariableAsync("MONGODB_DATABASE_ADMIN_USER") is { } percona)
        {
            logins.Add(percona.Text, await logins.VariableAsync("MONGODB_DATABASE_ADMIN_PASSWORD"), userDatabase: "admin");
        }

        if (await logins.VariableAsync("MONGODB_USERNAME") is { } user && await logins.VariableAsync("MONGODB_DATABASE") is { } own)
        {
            logins.Add(user.Text, await logins.VariableAsync("MONGODB_PASSWORD"), own.Text, own.Text);
        }

        logins.AddWithoutPassword();
    }

    [GeneratedRegex(@"^\S*mongod(?!.* (?:-f|--config|--dbpath)\b)")]
    private static partial Regex PlainCommand();
}
