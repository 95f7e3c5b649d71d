namespace Testbed.Clients.Urls;

/// <summary>Applies libpq's rules for certificate files (PostgreSQL's manual, "SSL Support").</summary>
/// <param name="directory">The directory of the default files, or null if there is none.</param>
/// <param name="isOwn">Returns true if a setting was given as a client setting, to which libpq's rules do not apply.
/// </param>
internal sealed class LibpqFiles(string? directory, Func<string, bool> isOwn)
{
    // libpq lets the group read a key that belongs to root.
    private const UnixFileMode Exposed = UnixFileMode.GroupWrite | UnixFileMode.GroupExecute | UnixFileMode.OtherRead
        | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <summary>
    /// Returns the client settings for the default files that apply. Throws <see cref="FormatException"/> if libpq
    /// would refuse the files, or would check more than the client can.
    /// </summary>
    public Dictionary<string, string> SettingsBeside(IReadOnlyDictionary<string, string> given)
    {
        Dictionary<string, string> added = [];
        if (!ClientSecurity.DecideTls(given) || (bool.TryParse(given.GetValueOrDefault("tls"), out var isOn) && !isOn))
        {
            return added;
        }

        var verify = given.GetValueOrDefault("tls_verify");
        var authority = verify == "none" && isOwn("tls_verify") ? null : Complete("tls_ca", "root.crt");
        if (authority is null && verify == "ca" && !isOwn("tls_verify"))
        {
            // Anyone can get a certificate for some name from a public authority.
            throw new FormatException("sslmode=verify-ca needs the server's own authority; add sslrootcert=FILE, or use verify-full");
        }

        if (authority is not (null or ClientSecurity.SystemAuthorities) && !isOwn("tls_ca") && Find("root.crl") is { } list)
        {
            throw new FormatException($"the client cannot check the revocation list {list}; "
                + "to connect without it, name the authority with --client-setting tls_ca=FILE");
        }

        var hasCertificate = !isOwn("tls_cert") && Complete("tls_cert", "postgresql.crt") is not null;
        if (hasCertificate && Complete("tls_key", "postgresql.key") is { } key && !isOwn("tls_key") && IsExposed(key))
        {
            throw new FormatException($"other users can access the private key {key}; restrict it with chmod 600");
        }

        return added;

        string? Complete(string setting, string file)
        {
            if (given.GetValueOrDefault(setting) is [_, ..] value)
            {
                return value;
            }

            return Find(file) is { } path ? added[setting] = path : null;
        }
    }

    private static bool IsExposed(string path) =>
        !OperatingSystem.IsWindows() && File.Exists(path) && (File.GetUnixFileMode(path) & Exposed) != 0;

    private string? Find(string name) =>
        directory is not null && Path.Combine(directory, name) is var path && File.Exists(path) ? path : null;
}
