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
            YcsbBindings = [], Programs = ["etcd"], Primary = null,
            PlaceOf = setting => setting(EtcdKeys.PrefixSetting) is { } prefix ? $"the prefix '{prefix}'" : "the key space",
            Self = Status("member_id"), Groups = [Status("cluster_id")], ClientsFollowMembers = true,
            Writer =
            [
                Status("leader") with { Matches = @"""leader"":\s*""(?<id>(?<name>[1-9]\d*))" },
                new(null, @"""lead"":""(?<id>(?<name>[1-9a-f]\w*))", Http: "/debug/vars"),
            ],
            ReadLoginsAsync = ReadLoginsAsync,
            PortPrefix = @"(?:-listen-client-urls[ =]|^ETCD_LISTEN_CLIENT_URLS=)\S+:",
            DirectoryPrefix = " --data-dir[ =]|^ETCD_DATA_DIR=",
        },
    };

    private static async Task ReadLoginsAsync(ContainerLogins logins)
    {
        logins.Add("root", await logins.VariableAsync("ETCD_ROOT_PASSWORD"));
        logins.AddWithoutPassword();
    }

    private static ServerRequest Status(string name) =>
        new(null, ServerRequest.JsonField(name), Http: "/v3/maintenance/status", Post: "{}");
}
