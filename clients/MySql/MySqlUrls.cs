using Testbed.Clients.Urls;
using static Testbed.Clients.Urls.CommonOptions;

namespace Testbed.Clients.MySql;

/// <summary>The options in the connection strings of MySQL and MariaDB.</summary>
internal static class MySqlUrls
{
    public static UrlScheme Scheme { get; } = new("mysql", "MySQL or MariaDB", new()
    {
        Verifying = "ssl-mode=VERIFY_IDENTITY",
        Renamed = new()
        {
            ["user"] = "user", ["User ID"] = "user", ["password"] = "password", ["database"] = "database",
            ["dbname"] = "database", ["sessionVariables"] = "session",
            ["ssl-ca"] = "tls_ca", ["serverSslCert"] = "tls_ca", ["ssl-cert"] = "tls_cert", ["ssl-key"] = "tls_key",
        },
        Fixed = new()
        {
            ["ssl-mode=DISABLED"] = NoTls, ["sslMode=disable"] = NoTls, ["SslMode=None"] = NoTls,
            ["ssl-mode=PREFERRED"] = TlsIfOffered, ["ssl-mode=REQUIRED"] = Encrypted, ["sslmode=require"] = Encrypted,
            ["sslMode=trust"] = AnyCertificate, ["ssl-mode=VERIFY_CA"] = AnyHostName,
            ["ssl-mode=VERIFY_IDENTITY"] = Verified, ["sslMode=verify-full"] = Verified,
            ["useSSL=true"] = Tls, ["useSSL=false"] = NoTls, ["requireSSL=true"] = Tls, ["requireSSL=false"] = "",
            ["verifyServerCertificate=false"] = "?tls=prefer tls_verify=none", ["verifyServerCertificate=true"] = AnyHostName,
            ["trustServerCertificate=true"] = "?tls=prefer tls_verify=none", ["trustServerCertificate=false"] = "",
            ["sslaccept=strict"] = Verified, ["sslaccept=accept_invalid_certs"] = AnyCertificate,
            ["ssl=true"] = Tls, ["ssl=false"] = NoTls,
            ["""ssl={"rejectUnauthorized":true}"""] = Verified, ["""ssl={"rejectUnauthorized":false}"""] = AnyCertificate,
            ["tls=true"] = Verified, ["tls=skip-verify"] = AnyCertificate, ["tls=preferred"] = TlsIfOffered, ["tls=false"] = NoTls,
            ["ssl_verify_cert=true"] = "tls=true ?tls_verify=ca", ["ssl_verify_identity=true"] = Verified,
            ["ssl_disabled=true"] = NoTls, ["allowPublicKeyRetrieval=true"] = "", ["allowNativePasswords=true"] = "",
            ["autocommit=true"] = "",
        },
        Converted = new()
        {
            ["enabledTLSProtocols"] = VersionOptions.List, ["enabledSslProtocolSuites"] = VersionOptions.List,
            ["tlsVersions"] = VersionOptions.List, ["tls-version"] = VersionOptions.List,
        },
        Ignored = Tuning + "autoReconnect serverTimezone connectionTimeZone useLegacyDatetimeCode "
            + "useJDBCCompliantTimezoneShift useUnicode characterEncoding characterSetResults CharacterSet collation "
            + "connectionCollation zeroDateTimeBehavior tinyInt1isBit rewriteBatchedStatements cachePrepStmts "
            + "useServerPrepStmts prepStmtCacheSize prepStmtCacheSqlLimit useCursorFetch defaultFetchSize "
            + "allowMultiQueries multiStatements multipleStatements parseTime loc interpolateParams maxAllowedPacket "
            + "serverVersion permitMysqlScheme useCompression ApplicationName DefaultCommandTimeout ConnectionReset "
            + "ConnectionIdleTimeout AllowUserVariables AllowZeroDateTime ConvertZeroDateTime TreatTinyAsBoolean "
            + "UseAffectedRows GuidFormat OldGuids createDatabaseIfNotExist nullCatalogMeansCurrent "
            + "nullDatabaseMeansCurrent useLocalSessionState cacheResultSetMetadata cacheServerConfiguration "
            + "elideSetAutoCommits maintainTimeStats useInformationSchema maxReconnects logger profileSQL "
            + "clientFoundRows columnsWithAlias dateStrings supportBigNumbers",
    })
    {
        Aliases = ["mysql2", "trilogy", "mariadb"], Store = "mariadb", IsSql = true, PrefersTls = true,

        // Connector/J translates these options into its sslMode, where only verifyServerCertificate verifies.
        JdbcOptions = name => name == "mysql" ? new() { ["useSSL=true"] = "?tls=prefer", ["requireSSL=true"] = Encrypted } : null,
    };
}
