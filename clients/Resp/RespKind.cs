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
            Scheme = RespUrls.Scheme, YcsbBindings = ["redis"], DescribeAsync = RespDescriber.DescribeAsync,
            PlaceOf = setting => $"database {setting(RoutingClient.DatabaseSetting) ?? "0"}",
            Programs = ["redis-server", "valkey-server", "keydb-server"], SendsPasswordFirst = true,
            Sentinels = new(
                RespClient.SentinelsSetting, RespClient.ServiceSetting, RespClient.SentinelPasswordSetting,
                RespClient.AddressMapSetting)
            {
                Programs = ["redis-sentinel", "valkey-sentinel"], ModeWords = ["[sentinel]", "--sentinel"],
                DefaultPort = 26379,
            },
            ReadLoginsAsync = ReadLoginsAsync, Companions = new() { BitnamiImages = ["redis", "valkey"] },
            DirectoryPrefix = " --dir[ =]", CommitsAlone = true,
            DriversStayConnected = true,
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
        logins.Add(null, await logins.VariableAsync("REDIS_REQUIREPASS"));
        if (!logins.Container.IsSentinel && await logins.VariableAsync("REDIS_USER") is { } user)
        {
            logins.Add(user.Text, variable);
        }

        logins.Add(null, variable);
        logins.AddWithoutPassword();
    }

    [GeneratedRegex("""^[ \t]*requirepass[ \t]+(?:"(?<value>[^"]+)"|'(?<value>[^']+)'|(?<value>[^\s"']\S*))""", RegexOptions.Multiline)]
    private static partial Regex RequirePass();
}
