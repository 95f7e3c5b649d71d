using Testbed.Clients.Urls;

namespace Testbed.Clients.Etcd;

/// <summary>The client for etcd's v3 API.</summary>
internal static class EtcdKind
{
    public static ClientKind Describe() => new("etcd", options => new EtcdClient(options))
    {
        CanScan = true, CanTransact = true, NeedsNodes = true, SharedConnections = 1,
        Settings = [.. ClientSecurity.Settings, ExternalClientOptions.ReplicaReadsSetting, EtcdKeys.PrefixSetting],
        OpenQueries = options => new EtcdQueries(options),
        Server = new()
        {
            Scheme = new("etcd", "etcd", CommonOptions.None with { Renamed = new() { ["prefix"] = "prefix" } }),
            YcsbBindings = [], Programs = ["etcd"], DescribeAsync = EtcdDescriber.DescribeAsync,
            PlaceOf = setting => setting(EtcdKeys.PrefixSetting) is { } prefix ? $"the prefix '{prefix}'" : "the key space",
            ClientsFollowMembers = true,
            ReadLoginsAsync = ReadLoginsAsync,
            Companions = new() { Coordinators = ["etcd"], BitnamiImages = ["etcd"] },
            PortPrefix = @"-listen-client-urls[ =]\S+:", PortVariables = ["ETCD_LISTEN_CLIENT_URLS"],
            DirectoryPrefix = " --data-dir[ =]", DirectoryVariable = "ETCD_DATA_DIR",
        },
    };

    private static async Task ReadLoginsAsync(ContainerLogins logins)
    {
        logins.Add("root", await logins.VariableAsync("ETCD_ROOT_PASSWORD"));
        logins.AddWithoutPassword();
    }
}
