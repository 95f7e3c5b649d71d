using Testbed.Clients.Urls;
using static Testbed.Clients.Urls.CommonOptions;

namespace Testbed.Clients.Resp;

/// <summary>The options in the connection strings of Redis.</summary>
internal static class RespUrls
{
    public static UrlScheme Scheme { get; } = new("redis", "Redis", new()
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
    })
    {
        Aliases = ["rediss", "valkey", "valkeys", "redis-sentinel", "rediss-sentinel"],
    };
}
