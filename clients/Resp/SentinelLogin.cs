namespace Testbed.Clients.Resp;

/// <summary>A login to Sentinels. They may have the nodes' login, their own, or none.</summary>
internal sealed class SentinelLogin(string? user, string? password)
{
    /// <summary>The AUTH command, or null if there is no login.</summary>
    public string[]? Command => RespLogin.AuthCommand(user, password);

    /// <summary>The client settings that select this login.</summary>
    public Dictionary<string, string> Settings => new Dictionary<string, string>
    {
        [RespClient.SentinelUserSetting] = user ?? "", [RespClient.SentinelPasswordSetting] = password ?? "",
    }.Where(each => each.Value.Length > 0).ToDictionary();

    public static SentinelLogin Of(IReadOnlyDictionary<string, string> settings) => new(
        settings.GetValueOrDefault(RespClient.SentinelUserSetting),
        settings.GetValueOrDefault(RespClient.SentinelPasswordSetting));

    /// <summary>Returns the logins to try at a possible Sentinel. The nodes' login fills the gaps.</summary>
    public static IEnumerable<SentinelLogin> Candidates(IReadOnlyDictionary<string, string> settings)
    {
        var user = settings.GetValueOrDefault(RespClient.SentinelUserSetting);
        var password = settings.GetValueOrDefault(RespClient.SentinelPasswordSetting);
        if (user is null && password is not null)
        {
            yield return new(null, password);
        }

        user ??= settings.GetValueOrDefault("user");
        if (user is not null || password is null)
        {
            yield return new(user, password ?? settings.GetValueOrDefault("password"));
        }
    }

    public static string Explain(string refusal) => $"a Sentinel replied {refusal}; check the client settings "
        + $"'{RespClient.SentinelUserSetting}' and '{RespClient.SentinelPasswordSetting}'";
}
