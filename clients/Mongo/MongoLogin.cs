using System.Text;
using MongoDB.Driver;
using MongoDB.Driver.Core.Events;
using MongoDB.Driver.Core.Servers;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Mongo;

/// <summary>
/// Opens connections to one server. They are direct, so the driver never dials the addresses that the replica set
/// advertises, which would bypass the link proxy.
/// </summary>
internal sealed class MongoLogin
{
    private const string SourceSetting = "auth_database";
    private const string MechanismSetting = "auth_mechanism";
    private const string NameSetting = "application_name";
    private const int MaxNameBytes = 128;

    /// <summary>Keeps the driver from checking or replacing a connection by itself.</summary>
    private static readonly TimeSpan Rarely = TimeSpan.FromDays(7);

    private readonly MongoClientSettings _settings;
    private readonly string? _setName;

    public MongoLogin(string address, ExternalClientOptions options)
    {
        var server = HostAndPort.Parse(address, 27017);
        var host = server.Host.Contains(':', StringComparison.Ordinal) ? $"[{server.Host}]" : server.Host;
        var security = new ClientSecurity(options);
        var name = options.Settings.GetValueOrDefault(NameSetting, "testbed");
        if (Encoding.UTF8.GetByteCount(name) > MaxNameBytes)
        {
            throw new ExternalClientException($"the client setting '{NameSetting}' must have at most {MaxNameBytes} bytes");
        }

        _setName = options.Settings.GetValueOrDefault(MongoConnection.SetSetting);
        _settings = new MongoClientSettings
        {
            Server = new MongoServerAddress(host, server.Port),
            DirectConnection = true,
            ApplicationName = name,
            Credential = CredentialOf(options.Settings, security),
            UseTls = security.UsesTls,
            SslSettings = new SslSettings
            {
                ServerCertificateValidationCallback = security.Trusts,
                ClientCertificates = security.ClientCertificates,
                CheckCertificateRevocation = false,
            },

            // A retry by the driver would hide the outcome of the first attempt.
            RetryReads = false,
            RetryWrites = false,
            MaxAdaptiveRetries = 0,

            MaxConnectionPoolSize = 1,
            MaxConnectionIdleTime = Rarely,
            MaxConnectionLifeTime = Rarely,
            HeartbeatInterval = Rarely,
            ServerMonitoringMode = ServerMonitoringMode.Poll,
            ServerSelectionTimeout = ConnectionPolicy.LoginTimeout,
            ConnectTimeout = ConnectionPolicy.LoginTimeout,
        };
    }

    public static IReadOnlyList<string> Settings { get; } =
        [SourceSetting, MechanismSetting, MongoConnection.SetSetting, NameSetting];

    public async Task<MongoConnection> OpenAsync(CancellationToken cancel)
    {
        // Only the driver's monitor sees why the server cannot be reached. The callback also makes the settings unique,
        // so that the driver does not share a connection between clients.
        var unreachable = new TaskCompletionSource<Exception>(TaskCreationOptions.RunContinuationsAsynchronously);
        var settings = _settings.Clone();
        settings.ClusterConfigurator = cluster => cluster.Subscribe<ServerDescriptionChangedEvent>(change =>
        {
            if (change.NewDescription.HeartbeatException is { } cause)
            {
                unreachable.TrySetResult(cause);
            }
        });
        var connection = new MongoConnection(new MongoClient(settings), _setName);
        try
        {
            var login = connection.RunAsync(MongoConnection.Admin, new("ping", 1));
            if (await Task.WhenAny(login, unreachable.Task).WaitAsync(cancel) != login)
            {
                var cause = await unreachable.Task;
                throw new IOException(cause.Message, cause);
            }

            await login;
            return connection;
        }
        catch
        {
            connection.Close();
            throw;
        }
    }

    private static MongoCredential? CredentialOf(IReadOnlyDictionary<string, string> settings, ClientSecurity security)
    {
        var mechanism = settings.GetValueOrDefault(MechanismSetting)?.ToUpperInvariant();
        if (mechanism == "MONGODB-X509")
        {
            return MongoCredential.CreateMongoX509Credential(security.User);
        }

        if (mechanism is not (null or "DEFAULT" or "SCRAM-SHA-1" or "SCRAM-SHA-256"))
        {
            throw new ExternalClientException($"the client setting '{MechanismSetting}' must be 'SCRAM-SHA-256', "
                + $"'SCRAM-SHA-1' or 'MONGODB-X509'; got '{mechanism}'");
        }

        if (security is { User: not null, Password: null })
        {
            throw new ExternalClientException("MongoDB's login needs a password; " + StoreFault.PasswordAdvice);
        }

        var source = settings.GetValueOrDefault(SourceSetting, MongoConnection.Admin);
        if (security is { User: null, Password: not null } || source.Length == 0 || source[0] == '$')
        {
            throw new ExternalClientException(
                $"MongoDB's login needs both 'user' and 'password', and an ordinary '{SourceSetting}'; check the client settings");
        }

        return security.User is null ? null : new MongoCredential(
            mechanism == "DEFAULT" ? null : mechanism, new MongoInternalIdentity(source, security.User),
            new PasswordEvidence(security.Password));
    }
}
