using System.Data.Common;
using Npgsql;

namespace Testbed.Clients.Postgres;

/// <summary>Configures Npgsql to log in as the client settings say, and no less strictly than libpq.</summary>
internal static class PostgresLogin
{
    private const string OptionsSetting = "options";
    private const string SchemaSetting = "schema";
    private const string ApplicationSetting = "application_name";
    private const string BindingSetting = "channel_binding";
    private const string MethodsSetting = "require_auth";
    private const string Scram = "ScramSHA256";

    /// <summary>The methods of authentication, as Npgsql spells them.</summary>
    private static readonly string[] Methods = ["Password", "MD5", "GSS", "SSPI", Scram, "None"];

    public static IReadOnlyList<string> Settings { get; } =
        [OptionsSetting, SchemaSetting, ApplicationSetting, BindingSetting, MethodsSetting, .. TlsVersions.Settings];

    public static DbDataSource CreateSource(string node, ExternalClientOptions options, ClientSecurity security)
    {
        var binding = options.Settings.GetValueOrDefault(BindingSetting, "prefer") switch
        {
            "require" => ChannelBinding.Require,
            "prefer" => ChannelBinding.Prefer,
            "disable" => ChannelBinding.Disable,
            var other => throw new ExternalClientException(
                $"the client setting '{BindingSetting}' must be 'require', 'prefer' or 'disable'; got '{other}'"),
        };
        var user = security.User ?? "postgres";
        var builder = new NpgsqlSlimDataSourceBuilder(new NpgsqlConnectionStringBuilder
        {
            Host = node,
            Username = user,
            Password = security.Password,
            Database = options.Settings.GetValueOrDefault(RoutingClient.DatabaseSetting, user),
            Options = SessionOptions(options),
            SearchPath = options.Settings.GetValueOrDefault(SchemaSetting),
            ApplicationName = options.Settings.GetValueOrDefault(ApplicationSetting),

            // Only this mode lets the client's settings decide alone which certificates are trusted.
            SslMode = SslMode.Require,
            ChannelBinding = binding,
            RequireAuth = MethodsOf(options.Settings.GetValueOrDefault(MethodsSetting), binding),
            GssEncryptionMode = GssEncryptionMode.Disable,
            Pooling = false,
            Enlist = false,

            // A command timeout would cancel the statement on the server; see SqlSession.
            CommandTimeout = 0,
            CancellationTimeout = -1,
            TcpKeepAliveTime = 5,
        }.ConnectionString);
        if (security.Password is null && ExposedPasswordFile() is { } file)
        {
            var why = $"other users can access {file}, so it is ignored until you restrict it with chmod 600";
            builder.UsePasswordProvider(
                _ => throw new UnauthorizedAccessException(why), (_, _) => throw new UnauthorizedAccessException(why));
        }

        var wasOffered = false;
        builder.ConfigureTypeLoading(types => types.EnableTypeLoading(false));
        builder.EnableTransportSecurity().UseSslClientAuthenticationOptionsCallback(tls =>
        {
            wasOffered = true;
            security.Configure(tls);
        });
        if (security.UsesTls)
        {
            return builder.Build();
        }

        var encrypted = security.PrefersTls && !options.IsSingleUse ? builder.Build() : null;
        builder.ConnectionStringBuilder.SslMode = security.PrefersTls ? SslMode.Prefer : SslMode.Disable;
        var lenient = builder.Build();
        return encrypted is null ? lenient : new PreferredTlsSource(encrypted, lenient, () => wasOffered);
    }

    /// <summary>Translates libpq's list of the permitted methods, or of the forbidden ones, each after a "!".</summary>
    private static string MethodsOf(string? setting, ChannelBinding binding)
    {
        var names = (setting ?? "").Replace("-", "", StringComparison.Ordinal)
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var forbids = names.All(name => name[0] == '!');
        var listed = names.Select(name => forbids ? name[1..] : name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        if (!listed.IsSubsetOf([.. Methods, "OAuth"]))
        {
            throw new ExternalClientException($"'{MethodsSetting}' must list either permitted or forbidden methods, "
                + "as in scram-sha-256,md5 or !password,!none");
        }

        // Npgsql checks the binding only within SCRAM, so a false server could ask for the plain password instead.
        string[] usable = binding == ChannelBinding.Require ? [Scram] : Methods;
        var permitted = Array.FindAll(usable, method => listed.Contains(method) != forbids);
        return permitted.Length > 0 ? string.Join(',', permitted) : throw new ExternalClientException(
            $"'{MethodsSetting}' leaves the client no method of authentication; permit scram-sha-256");
    }

    /// <summary>Returns the password file if other users can access it. libpq ignores such a file.</summary>
    private static string? ExposedPasswordFile()
    {
        if (OperatingSystem.IsWindows())
        {
            return null;
        }

        var path = Environment.GetEnvironmentVariable("PGPASSFILE")
            ?? Path.Combine(Environment.GetEnvironmentVariable("HOME") ?? "/", ".pgpass");
        const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        return File.Exists(path) && (File.GetUnixFileMode(path) & ~Owner) != 0 ? path : null;
    }

    /// <summary>
    /// Returns the session options. By default Npgsql uses PGOPTIONS, which is not meant for nodes that the harness
    /// starts, so a harmless option overrides it. That option is sent only if PGOPTIONS is set, because connection
    /// poolers may reject all options.
    /// </summary>
    private static string? SessionOptions(ExternalClientOptions options)
    {
        if (options.Settings.GetValueOrDefault(OptionsSetting) is { Length: > 0 } given)
        {
            return given;
        }

        return Environment.GetEnvironmentVariable("PGOPTIONS") is { Length: > 0 } ? "-c application_name=testbed" : null;
    }
}
