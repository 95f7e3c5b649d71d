namespace Testbed.Clients.Urls;

/// <summary>
/// Translates the options that limit the version of TLS into settings, in the notation of
/// <see cref="OptionRules.Fixed"/>. Each method throws <see cref="FormatException"/> if no usable version is left.
/// </summary>
internal static class VersionOptions
{
    /// <summary>Translates a list, such as <c>TLSv1.2,TLSv1.3</c> or <c>Tls12|Tls13</c>.</summary>
    public static string List(UrlOption option)
    {
        var versions = option.Value.Split(',', '|').Select(VersionOf).Where(each => each is "1.2" or "1.3")
            .Order(StringComparer.Ordinal).ToList();
        return versions.Count == 0 ? throw Refusal(option)
            : $"{TlsVersions.MinSetting}={versions[0]} {TlsVersions.MaxSetting}={versions[^1]}";
    }

    public static string Min(UrlOption option) => VersionOf(option.Value) switch
    {
        "1" or "1.0" or "1.1" or "1.2" => TlsVersions.MinSetting + "=1.2",
        "1.3" => TlsVersions.MinSetting + "=1.3",
        _ => throw Refusal(option),
    };

    public static string Max(UrlOption option) => VersionOf(option.Value) is var version and ("1.2" or "1.3")
        ? $"{TlsVersions.MaxSetting}={version}" : throw Refusal(option);

    private static string VersionOf(string name) => string.Join('.', name.Where(char.IsAsciiDigit));

    private static FormatException Refusal(UrlOption option) =>
        new($"'{option.Label}' permits neither TLS 1.2 nor TLS 1.3; the client needs one of them");
}
