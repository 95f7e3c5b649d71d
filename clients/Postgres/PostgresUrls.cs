using Testbed.Clients.Urls;
using static Testbed.Clients.Urls.CommonOptions;

namespace Testbed.Clients.Postgres;

/// <summary>The options in the connection strings of PostgreSQL.</summary>
internal static class PostgresUrls
{
    public static UrlScheme Scheme { get; } = new("postgres", "PostgreSQL", new()
    {
        Verifying = "sslmode=verify-full",
        Renamed = new()
        {
            ["user"] = "user", ["username"] = "user", ["password"] = "password", ["dbname"] = "database",
            ["database"] = "database", ["options"] = "options", ["currentSchema"] = "schema", ["schema"] = "schema",
            ["search_path"] = "schema", ["application_name"] = "application_name",
            ["sslrootcert"] = "tls_ca", ["Root Certificate"] = "tls_ca", ["sslcert"] = "tls_cert",
            ["SSL Certificate"] = "tls_cert", ["sslkey"] = "tls_key", ["require_auth"] = "require_auth",
        },
        Fixed = new()
        {
            ["sslmode=disable"] = NoTls, ["sslmode=prefer"] = TlsIfOffered, ["sslmode=require"] = Encrypted,
            ["sslmode=no-verify"] = AnyCertificate, ["sslmode=verify-ca"] = AnyHostName,
            ["sslmode=verify-full"] = Verified, ["sslrootcert=system"] = Verified + " tls_ca=system",
            ["ssl=true"] = Encrypted, ["ssl=false"] = NoTls, ["ssl=disable"] = NoTls, ["ssl=prefer"] = TlsIfOffered,
            ["ssl=require"] = Encrypted, ["ssl=verify-ca"] = AnyHostName, ["ssl=verify-full"] = Verified,
            ["requiressl=1"] = Encrypted, ["requiressl=0"] = "",
            ["sslaccept=strict"] = Verified, ["sslaccept=accept_invalid_certs"] = "?tls=prefer tls_verify=none",
            ["sslfactory=org.postgresql.ssl.NonValidatingFactory"] = "?tls=prefer tls_verify=none",
            ["sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory"] = Verified + " ?tls_ca=system",
            ["sslnegotiation=postgres"] = "", ["gssencmode=disable"] = "", ["GSS Encryption Mode=Disable"] = "",
            ["gssencmode=prefer"] = "", ["sslcertmode=allow"] = "", ["sslsni=1"] = "", ["sslcompression=0"] = "",
            ["Check Certificate Revocation=false"] = "",
            ["default_query_exec_mode=simple_protocol"] = "prepare=false", ["default_query_exec_mode=exec"] = "prepare=false",
            ["channel_binding=require"] = "channel_binding=require", ["channel_binding=prefer"] = "channel_binding=prefer",
            ["channel_binding=disable"] = "channel_binding=disable",
            ["prepareThreshold=0"] = "prepare=false", ["pgbouncer=true"] = "prepare=false", ["pgbouncer=false"] = "",
            ["prepared_statements=false"] = "prepare=false", ["prepared_statements=true"] = "",
            ["target_session_attrs=any"] = "", ["target_session_attrs=read-write"] = "", ["target_session_attrs=primary"] = "",
            ["Target Session Attributes=any"] = "", ["Target Session Attributes=read-write"] = "",
            ["Target Session Attributes=primary"] = "",
            ["targetServerType=any"] = "", ["targetServerType=primary"] = "", ["targetServerType=master"] = "",
            ["load_balance_hosts=disable"] = "", ["loadBalanceHosts=false"] = "",
        },
        Converted = new()
        {
            ["ssl_min_protocol_version"] = VersionOptions.Min, ["ssl_max_protocol_version"] = VersionOptions.Max,
        },

        // Npgsql itself has ignored Trust Server Certificate since version 8.
        Ignored = Tuning + "client_encoding fallback_application_name keepalives keepalives_idle keepalives_interval "
            + "keepalives_count tcp_user_timeout loginTimeout reWriteBatchedInserts defaultRowFetchSize stringtype "
            + "assumeMinServerVersion preparedStatementCacheQueries prepared_statement_cache_size binary_parameters "
            + "pool_max_conns pool_min_conns supa uselibpqcompat serverVersion TrustServerCertificate "
            + "IncludeErrorDetail ConnectionIdleLifetime ConnectionPruningInterval MaxAutoPrepare NoResetOnClose "
            + "Multiplexing Enlist loggerLevel loggerFile logUnclosedConnections logServerErrorDetail binaryTransfer "
            + "hostRecheckSeconds cancelSignalTimeout preparedStatementCacheSizeMiB pool_max_conn_lifetime "
            + "pool_max_conn_lifetime_jitter pool_max_conn_idle_time pool_min_idle_conns pool_health_check_period "
            + "statement_cache_capacity description_cache_capacity",
    })
    {
        Aliases = ["postgresql", "postgis", "pgsql", "pgx", "pgx5"], IsSql = true, PrefersTls = true,
        ReadsLibpqVariables = true,
        JdbcOptions = name => name is "postgresql" or "postgres" ? new() { ["ssl=true"] = Tls, ["ssl=false"] = "" } : null,
    };
}
