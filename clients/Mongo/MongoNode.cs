using System.Text;
using MongoDB.Bson;
using MongoDB.Driver;
using MongoDB.Driver.Core.Servers;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Mongo;

/// <summary>
/// The driver's connections to one server. They are direct, so the driver never dials the addresses that the replica
/// set advertises, which would bypass the link proxy.
/// </summary>
internal sealed class MongoNode : INodeQueries
{
    private const string Admin = "admin";
    private const string SourceSetting = "auth_database";
    private const string MechanismSetting = "auth_mechanism";
    private const string SetSetting = "replica_set";
    private const string NameSetting = "application_name";
    private const int MaxNameBytes = 128;
    private const int RedialMillis = 250;

    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private readonly MongoClientSettings _settings;
    private readonly MongoConcerns _concerns;
    private readonly string? _setName;
    private readonly bool _isAttached;
    private readonly Lock _lock = new();
    private volatile MongoClient _driver;
    private IMongoDatabase? _lastDatabase;
    private long _nextRedial;

    public MongoNode(string address, ExternalClientOptions options)
    {
        var server = HostAndPort.Parse(address, 27017);
        var host = server.Host.Contains(':', StringComparison.Ordinal) ? $"[{server.Host}]" : server.Host;
        var security = new ClientSecurity(options);
        var poolSize = RoutingClient.CountOf(options, RoutingClient.PoolSetting) ?? 32;
        var name = options.Settings.GetValueOrDefault(NameSetting, "testbed");
        if (Encoding.UTF8.GetByteCount(name) > MaxNameBytes)
        {
            throw new ExternalClientException($"the client setting '{NameSetting}' must have at most {MaxNameBytes} bytes");
        }

        _concerns = new MongoConcerns(options.Settings);
        _setName = options.Settings.GetValueOrDefault(SetSetting);
        _isAttached = options.IsAttached;
        FreeForReads = new SemaphoreSlim(poolSize);
        FreeForWrites = new SemaphoreSlim(poolSize);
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

            // One more connection is for the search for the primary.
            MaxConnectionPoolSize = (2 * poolSize) + 1,
            ServerMonitoringMode = ServerMonitoringMode.Poll,
            ServerSelectionTimeout = TimeSpan.FromSeconds(1),
            ConnectTimeout = TimeSpan.FromSeconds(5),
        };
        _driver = Open();
    }

    public static IReadOnlyList<string> Settings { get; } = [SourceSetting, MechanismSetting, SetSetting, NameSetting];

    /// <summary>
    /// Writes queue here instead of in the driver, so that one that times out in the queue is known to be unsent.
    /// </summary>
    public SemaphoreSlim FreeForWrites { get; }

    /// <summary>Reads have their own connections, because writes that wait for a secondary could take all.</summary>
    public SemaphoreSlim FreeForReads { get; }

    /// <summary>Asks for the server's role. Throws if the server is not in the configured replica set.</summary>
    public async Task<MongoHello> HelloAsync(CancellationToken cancel)
    {
        var hello = new MongoHello(await RunAsync(Admin, new("hello", 1), cancel).ConfigureAwait(false));
        if (_setName is null || hello.SetName == _setName || hello.IsUninitiated)
        {
            return hello;
        }

        var found = hello.SetName is null ? "no replica set" : $"the replica set '{hello.SetName}'";
        throw new StoreFaultException(new StoreFault("wrong replica set")
        {
            Words = $"the server belongs to {found}",
            Mistake = $"belongs to {found}, but '{_setName}' was expected; check the client setting '{SetSetting}'",
        });
    }

    public async Task<NodeSurvey?> SurveyAsync(CancellationToken cancel)
    {
        var hello = await HelloAsync(cancel).ConfigureAwait(false);
        return hello.Survey(_concerns);
    }

    /// <summary>Replaces all connections, unless that was just done.</summary>
    public void Redial()
    {
        lock (_lock)
        {
            if (Environment.TickCount64 >= _nextRedial)
            {
                _nextRedial = Environment.TickCount64 + RedialMillis;
                var former = _driver;
                _driver = Open();
                _ = CloseAsync(former);
            }
        }
    }

    public async Task<BsonDocument> RunAsync(string database, BsonDocument command, CancellationToken cancel)
    {
        try
        {
            return await DatabaseOf(database).RunCommandAsync<BsonDocument>(command, null, cancel)
                .ConfigureAwait(false);
        }
        catch (TimeoutException) when (_driver.Cluster.Description.Servers is [{ HeartbeatException: { } cause }])
        {
            // Only the driver's monitor sees why the server cannot be reached.
            throw new IOException(cause.Message, cause);
        }
    }

    /// <summary>Runs a command in the admin database. The command and the response are JSON.</summary>
    public async Task<string> QueryAsync(string query, CancellationToken cancel)
    {
        BsonDocument? response = null;
        while (response is null)
        {
            try
            {
                response = await RunAsync(Admin, BsonDocument.Parse(query), cancel).ConfigureAwait(false);
            }
            catch (TimeoutException) when (_isAttached)
            {
                // The driver is still connecting, and has sent nothing. The caller decides how long to wait.
                cancel.ThrowIfCancellationRequested();
            }
        }

        if (_isAttached && new MongoHello(response).IsUninitiated)
        {
            throw new StoreFaultException(new StoreFault("the replica set is not initiated")
            {
                Mistake = "was started with --replSet, but is not a member of a replica set; run rs.initiate() or rs.add()",
            });
        }

        return response.ToJson();
    }

    public StoreFault FaultOf(Exception exception) => MongoFaults.Of(exception);

    public void Dispose()
    {
        lock (_lock)
        {
            _nextRedial = long.MaxValue;
        }

        // The driver ends its sessions on the server, which may not respond.
        Task.WaitAny([CloseAsync(_driver)], CloseTimeout);
    }

    // Creating a handle for each command would take 5 % of the client's CPU time.
    private IMongoDatabase DatabaseOf(string name)
    {
        if (_lastDatabase is { } last && last.Client == _driver && last.DatabaseNamespace.DatabaseName == name)
        {
            return last;
        }

        return _lastDatabase = _driver.GetDatabase(name);
    }

    private MongoClient Open()
    {
        // The driver shares connections between clients with equal settings. This callback makes ours unique.
        var settings = _settings.Clone();
        settings.ClusterConfigurator = _ => GC.KeepAlive(settings);
        return new MongoClient(settings);
    }

    private static Task CloseAsync(MongoClient driver) => Task.Run(() =>
    {
        ClusterRegistry.Instance.UnregisterAndDisposeCluster(driver.Cluster);
        driver.Dispose();
    });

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

        var source = settings.GetValueOrDefault(SourceSetting, Admin);
        if (security.User is null != security.Password is null || source.Length == 0 || source[0] == '$')
        {
            throw new ExternalClientException(
                $"MongoDB's login needs both 'user' and 'password', and an ordinary '{SourceSetting}'; check the client settings");
        }

        return security.User is null ? null : new MongoCredential(
            mechanism == "DEFAULT" ? null : mechanism, new MongoInternalIdentity(source, security.User),
            new PasswordEvidence(security.Password));
    }
}
