namespace Testbed.Clients.Urls;

/// <summary>The connection strings of one store, and the client settings that their options stand for.</summary>
/// <param name="Name">The usual scheme, such as <c>mysql</c>.</param>
/// <param name="Title">The name of the servers that such a string may lead to.</param>
internal sealed record UrlScheme(string Name, string Title, OptionRules Options)
{
    private const string NoTls = "tls=false";
    private const string Tls = "tls=true";
    private const string TlsIfOffered = "tls=prefer";
    private const string Encrypted = "tls=true ?tls_verify=none";
    private const string AnyCertificate = "tls=true tls_verify=none";
    private const string AnyHostName = "tls=true tls_verify=ca";
    private const string Verified = "tls=true tls_verify=full";

    /// <summary>The options for pools, deadlines and encodings that many drivers and frameworks share.</summary>
    private const string Tuning = "pool pool_size min_pool_size maximum_pool_size minimum_pool_size max_pool_size "
        + "pooling max_connections connection_limit pool_timeout max_overflow pool_recycle pool_pre_ping "
        + "checkout_timeout reaping_frequency idle_timeout connection_lifetime timeout connect_timeout "
        + "connection_timeout socket_timeout read_timeout write_timeout command_timeout cancellation_timeout keepalive "
        + "tcp_keepalive encoding charset timezone reconnect persist_security_info statement_cache_size "
        + "initialSize maxSize maxIdleTime maxLifeTime wrapperDialect x-migrations-table ";

    public static UrlScheme Redis { get; } = new("redis", "Redis", new()
    {
        Verifying = "ssl_cert_reqs=required",
        Renamed = new()
        {
            ["db"] = "database", ["defaultDatabase"] = "database", ["username"] = "user", ["user"] = "user",
            ["password"] = "password", ["serviceName"] = "service", ["sentinelMasterId"] = "service",
            ["database"] = "database", ["sentinelUser"] = "sentinel_user", ["sentinel_username"] = "sentinel_user",
            ["sentinelPassword"] = "sentinel_password",
            ["ssl_ca_certs"] = "tls_ca", ["ssl_certfile"] = "tls_cert", ["ssl_keyfile"] = "tls_key",
        },
        Fixed = new()
        {
            ["ssl=true"] = Tls, ["ssl=false"] = NoTls, ["skip_verify=true"] = AnyCertificate, ["skip_verify=false"] = "",
            ["ssl_cert_reqs=none"] = AnyCertificate, ["ssl_cert_reqs=CERT_NONE"] = AnyCertificate,
            ["ssl_cert_reqs=required"] = Tls, ["ssl_cert_reqs=CERT_REQUIRED"] = Tls,
            ["ssl_check_hostname=true"] = Verified, ["ssl_check_hostname=false"] = "tls=true ?tls_verify=ca",
            ["verifyPeer=FULL"] = "tls_verify=full", ["verifyPeer=CA"] = "tls_verify=ca",
            ["verifyPeer=NONE"] = "tls_verify=none", ["checkCertificateRevocation=false"] = "",
        },
        Converted = new() { ["sslProtocols"] = VersionOptions.List },
        Ignored = Tuning + "protocol family client_name name socket_connect_timeout socket_keepalive dial_timeout "
            + "health_check_interval decode_responses retry_on_timeout max_retries min_idle_conns abortConnect "
            + "allowAdmin connectRetry syncTimeout asyncTimeout responseTimeout configCheckSeconds resolveDns "
            + "channelPrefix tiebreaker configChannel writeBuffer libraryName libraryVersion max_idle_conns "
            + "conn_max_idle_time conn_max_lifetime min_retry_backoff max_retry_backoff",
    });

    public static UrlScheme MongoDb { get; } = new("mongodb", "MongoDB", new()
    {
        Verifying = "tls=true",
        Renamed = new()
        {
            ["authSource"] = "auth_database", ["authMechanism"] = "auth_mechanism", ["replicaSet"] = "replica_set",
            ["w"] = "write_concern", ["journal"] = "journal", ["j"] = "journal", ["wtimeoutMS"] = "write_timeout_ms",
            ["readConcernLevel"] = "read_concern", ["maxPoolSize"] = "pool_size", ["appName"] = "application_name",
            ["tlsCAFile"] = "tls_ca", ["ssl_ca_certs"] = "tls_ca", ["tlsCertificateKeyFile"] = "tls_cert",
        },
        Fixed = new()
        {
            ["tls=true"] = Tls, ["ssl=true"] = Tls, ["tls=false"] = NoTls, ["ssl=false"] = NoTls,
            ["tlsInsecure=true"] = AnyCertificate, ["tlsInsecure=false"] = "",
            ["tlsAllowInvalidCertificates=true"] = AnyCertificate, ["tlsAllowInvalidCertificates=false"] = "",
            ["tlsAllowInvalidHostnames=true"] = "tls=true ?tls_verify=ca", ["tlsAllowInvalidHostnames=false"] = "",
            ["readPreference=secondaryPreferred"] = "replica_reads=true read_preference=secondaryPreferred",
            ["readPreference=primary"] = "", ["directConnection=true"] = "direct_connection=true",
            ["directConnection=false"] = "",
            ["loadBalanced=false"] = "",

            // The client never retries. A note says so if the URL asks for it.
            ["retryWrites=false"] = "", ["retryWrites=true"] = "", ["retryReads=false"] = "", ["retryReads=true"] = "",
        },
        Ignored = "minPoolSize maxConnecting maxIdleTimeMS maxLifeTimeMS waitQueueTimeoutMS waitQueueMultiple "
            + "connectTimeoutMS socketTimeoutMS timeoutMS serverSelectionTimeoutMS serverSelectionTryOnce "
            + "heartbeatFrequencyMS serverMonitoringMode compressors zlibCompressionLevel uuidRepresentation",
    });

    public static UrlScheme Postgres { get; } = new("postgres", "PostgreSQL", new()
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
    { PrefersTls = true };

    public static UrlScheme MySql { get; } = new("mysql", "MySQL or MariaDB", new()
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
    { Store = "mariadb", PrefersTls = true };

    public static UrlScheme Etcd { get; } =
        new("etcd", "etcd", WithoutOptions with { Renamed = new() { ["prefix"] = "prefix" } });

    public static UrlScheme Nats { get; } = new("nats", "NATS", WithoutOptions);

    /// <summary>The name of the bundled store description.</summary>
    public string Store { get; private init; } = Name;

    /// <summary>True if the store's own tools use TLS whenever the server offers it.</summary>
    public bool PrefersTls { get; private init; }

    private static OptionRules WithoutOptions => new() { Verifying = "--client-setting tls=true" };

    /// <summary>Returns the scheme with this lowercase name, or null if there is none.</summary>
    public static UrlScheme? Find(string name) => name switch
    {
        "redis" or "rediss" or "valkey" or "valkeys" or "redis-sentinel" or "rediss-sentinel" => Redis,
        "mongodb" or "mongodb+srv" => MongoDb,
        "etcd" => Etcd,
        "nats" => Nats,

        // SQLAlchemy appends the name of a driver. Other suffixes, such as +srv, change the meaning of the host.
        _ when name.Split('+') is [_, "srv" or "unix" or "ssh" or "tls" or "ssl"] => null,
        _ => name.Split('+')[0] switch
        {
            "postgres" or "postgresql" or "postgis" or "pgsql" or "pgx" or "pgx5" => Postgres,
            "mysql" or "mysql2" or "trilogy" or "mariadb" => MySql,
            _ => null,
        },
    };

    /// <summary>Returns the rules for a JDBC URL, whose drivers read some options differently.</summary>
    public OptionRules OptionsOfJdbc(string name) => name switch
    {
        "postgresql" or "postgres" => Options.With(new() { ["ssl=true"] = Tls, ["ssl=false"] = "" }),

        // Connector/J translates these options into its sslMode, where only verifyServerCertificate verifies.
        "mysql" => Options.With(new() { ["useSSL=true"] = "?tls=prefer", ["requireSSL=true"] = Encrypted }),
        _ => Options,
    };

    /// <summary>Returns the rules for an R2DBC URL. Its drivers verify the server unless a mode is given.</summary>
    public OptionRules OptionsOfR2dbc() => Options.With(new() { ["ssl=true"] = Tls });
}
