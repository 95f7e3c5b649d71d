using System.Security.Authentication;

namespace Testbed.Clients;

/// <summary>Reads the client settings that limit the version of TLS.</summary>
internal static class TlsVersions
{
    public const string MinSetting = "tls_min_version";
    public const string MaxSetting = "tls_max_version";

    public static IReadOnlyList<string> Settings { get; } = [MinSetting, MaxSetting];

    /// <summary>Returns the permitted versions, or None if the settings do not limit them.</summary>
    public static SslProtocols Of(IReadOnlyDictionary<string, string> settings)
    {
        var min = settings.GetValueOrDefault(MinSetting);
        var max = settings.GetValueOrDefault(MaxSetting);
        return (min ?? "1.2", max ?? "1.3") switch
        {
            _ when min is null && max is null => SslProtocols.None,
            ("1.2", "1.2") => SslProtocols.Tls12,
            ("1.2", "1.3") => SslProtocols.Tls12 | SslProtocols.Tls13,
            ("1.3", "1.3") => SslProtocols.Tls13,
            _ => throw new ExternalClientException(
                $"the client settings '{MinSetting}' and '{MaxSetting}' must each be 1.2 or 1.3, in this order"),
        };
    }
}
