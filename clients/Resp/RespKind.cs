using System.Text.RegularExpressions;

namespace Testbed.Clients.Resp;

/// <summary>The client for Redis and the servers that speak its protocol.</summary>
internal static partial class RespKind
{
    public static ClientKind Describe() => new("resp", options => new RespClient(options))
    {
        CanScan = false, CanTransact = false, NeedsNodes = true, SharedConnections = 2,
        Settings = RespClient.Settings,
        OpenQueries = options => new RespQueries(options), LoginText = RespLogin.TextOf,
        Server = new()
        {
            Scheme = RespUrls.Scheme, YcsbBindings = ["redis"], Primary = null,
            Greeting = new(null, @"^(\+PONG|-NOAUTH)", Send: "*1\r\n$4\r\nPING\r\n*1\r\n$4\r\nQUIT\r\n"),
            PlaceOf = setting => $"database {setting(RoutingClient.DatabaseSetting) ?? "0"}",
            Programs = ["redis-server", "valkey-server", "keydb-server"], Self = new("INFO server", @"run_id:(\w+)"),

            // Each shard of a Redis Cluster has its own replication id, so the owner of slot 0 stands for the cluster.
            Groups =
            [
                new("CLUSTER NODES", @"^(\w+) .*connected 0\b") { Writers = WriterLayout.Sharded },
                new("INFO replication", @"master_replid:(\w+)"),
            ],
            DataDirectory = new("CONFIG GET dir", "^(/.*)"),
            Writer =
            [
                new("CLUSTER NODES", @"^(?<id>\w+) (?<name>[^@ ]+)\S* (myself,)?master - .*connected \d"),
                new("INFO", @"^run_id:(?<process>(?<name>\w\w\w\w\w\w)\w*)[\s\S]*^tcp_port:(?<name>\d+)[\s\S]*"
                    + @"^uptime_in_seconds:(?<uptime>\d+)[\s\S]*^role:master"),
            ],
            ReadLoginsAsync = ReadLoginsAsync,
            DirectoryPrefix = " --dir[ =]", HasSentinels = true, CommitsAlone = true,
            IsCache = arguments => !arguments.Contains("appendonly yes", StringComparison.Ordinal),

            // Redis replaces its command line with "redis-server *:6379".
            PortPrefix = @" --port[ =]|^\S+-(?:server|sentinel) \S+:",
        },
    };

    private static async Task ReadLoginsAsync(ContainerLogins logins)
    {
        var file = await logins.ConfigurationAsync(".conf");
        var variable = logins.Container.IsSentinel
            ? await logins.VariableAsync("REDIS_SENTINEL_PASSWORD", "VALKEY_SENTINEL_PASSWORD")
            : await logins.VariableAsync("REDIS_PASSWORD", "VALKEY_PASSWORD", "KEYDB_PASSWORD");
        logins.Add(null, await logins.ArgumentAsync("--requirepass") ?? file?.Part(RequirePass().Match(file.Text)));
        logins.Add(null, variable);
        logins.AddWithoutPassword();
    }

    [GeneratedRegex("""^[ \t]*requirepass[ \t]+(?:"(?<value>[^"]+)"|'(?<value>[^']+)'|(?<value>[^\s"']\S*))""", RegexOptions.Multiline)]
    private static partial Regex RequirePass();
}
