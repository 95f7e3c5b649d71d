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
            YcsbBindings = [], Programs = ["nats-server"], DescribeAsync = NatsDescriber.DescribeAsync,
            PlaceOf = _ => "the bucket 'testbed'",
            ClientsFollowMembers = true, PollsDescription = false, NamesPrimaries = false,
            ReadLoginsAsync = ReadLoginsAsync, Companions = new() { BitnamiImages = ["nats"] },
            PortPrefix = " --port[ =]| -p ", DirectoryPrefix = " -sd | --store_dir[ =]",
        },
    };

    private static async Task ReadLoginsAsync(ContainerLogins logins)
    {
        // Bitnami's image has a default for the user.
        var user = await logins.ArgumentAsync("--user") ?? await logins.VariableAsync("NATS_USERNAME");
        var password = await logins.ArgumentAsync("--pass") ?? await logins.VariableAsync("NATS_PASSWORD");
        logins.Add(user?.Text ?? "nats", password);
        logins.Add(null, await logins.ArgumentAsync("--auth") ?? await logins.VariableAsync("NATS_TOKEN"));
        logins.AddWithoutPassword();
    }
}
