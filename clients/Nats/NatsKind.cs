using Testbed.Clients.Urls;

namespace Testbed.Clients.Nats;

/// <summary>
/// The NATS key-value client. It cannot read a specific replica, because the server chooses which one serves a
/// direct get.
/// </summary>
internal static class NatsKind
{
    public static ClientKind Describe() => new("nats", options => new NatsClient(options))
    {
        CanScan = false, CanTransact = false, NeedsNodes = true, ReadsSingleNodes = false, SharedConnections = 1,
        Settings = NatsClient.Settings, OpenQueries = options => new NatsQueries(options),
        ReadyQuery = NatsQueries.Info,
        Server = new()
        {
            Scheme = new("nats", "NATS", CommonOptions.None),
            YcsbBindings = [], Programs = ["nats-server"], Primary = null,
            PlaceOf = _ => "the bucket 'testbed'",
            Self = Greeting("server_id"), ClientsFollowMembers = true,
            Groups = [Greeting("cluster") with { Writers = WriterLayout.Forwarded }],
            Writer = [],
            ReadLoginsAsync = ReadLoginsAsync,
            PortPrefix = " --port[ =]| -p ", DirectoryPrefix = " -sd | --store_dir[ =]",
            Leader = new(NatsQueries.Role, "leader"),
        },
    };

    private static async Task ReadLoginsAsync(ContainerLogins logins)
    {
        if ((await logins.ArgumentAsync("--user") ?? await logins.VariableAsync("NATS_USERNAME")) is { } user)
        {
            logins.Add(user.Text, await logins.ArgumentAsync("--pass") ?? await logins.VariableAsync("NATS_PASSWORD"));
        }

        logins.Add(null, await logins.ArgumentAsync("--auth") ?? await logins.VariableAsync("NATS_TOKEN"));
        logins.AddWithoutPassword();
    }

    // An unknown command makes the server close the connection after its greeting.
    private static ServerRequest Greeting(string name) =>
        new(null, ServerRequest.JsonField(name), Send: "QUIT\r\n");
}
