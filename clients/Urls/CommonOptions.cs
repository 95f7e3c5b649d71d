namespace Testbed.Clients.Urls;

/// <summary>The parts that the <see cref="OptionRules"/> of several stores share.</summary>
internal static class CommonOptions
{
    public const string NoTls = "tls=false";
    public const string Tls = "tls=true";
    public const string TlsIfOffered = "tls=prefer";
    public const string Encrypted = "tls=true ?tls_verify=none";
    public const string AnyCertificate = "tls=true tls_verify=none";
    public const string AnyHostName = "tls=true tls_verify=ca";
    public const string Verified = "tls=true tls_verify=full";

    /// <summary>The options for pools, deadlines and encodings that many drivers and frameworks share.</summary>
    public const string Tuning = "pool pool_size min_pool_size maximum_pool_size minimum_pool_size max_pool_size "
        + "pooling max_connections connection_limit pool_timeout max_overflow pool_recycle pool_pre_ping "
        + "checkout_timeout reaping_frequency idle_timeout connection_lifetime timeout connect_timeout "
        + "connection_timeout socket_timeout read_timeout write_timeout command_timeout cancellation_timeout keepalive "
        + "tcp_keepalive encoding charset timezone reconnect persist_security_info statement_cache_size "
        + "initialSize maxSize maxIdleTime maxLifeTime wrapperDialect x-migrations-table ";

    public static OptionRules None => new() { Verifying = "--client-setting tls=true" };
}
