using Testbed.Clients.Urls;
using static Testbed.Clients.Urls.CommonOptions;

namespace Testbed.Clients.Mongo;

/// <summary>The options in the connection strings of MongoDB.</summary>
internal static class MongoUrls
{
    public static UrlScheme Scheme { get; } = new("mongodb", "MongoDB", new()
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
    })
    {
        Aliases = ["mongodb+srv"],
    };
}
