using MongoDB.Bson;
using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Clients.Mongo;
using Testbed.Clients.MySql;
using Testbed.Clients.Resp;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Topologies;

/// <summary>Stands in for a driver's probes. Like the real ones, it keeps a connection, except for Redis.</summary>
internal sealed class ModelQueries(ModelNetwork network, ClientKind kind, ExternalClientOptions options) : INodeQueries
{
    private ModelConnection? _kept;

    private bool HasSentinels => options.Settings.GetValueOrDefault(RespClient.SentinelsSetting) is [_, ..];

    public async Task<Fact<string>> AnswerAsync(string question, CancellationToken cancel)
    {
        try
        {
            return (await ReachAsync(cancel)).Answers.To(question);
        }
        catch (StoreFaultException e)
        {
            return Unknown.Of(e.Fault);
        }
    }

    /// <summary>Answers the bundled probes for readiness and version.</summary>
    public async Task<string> QueryAsync(string query, CancellationToken cancel)
    {
        var connection = await ReachAsync(cancel);
        var server = connection.Server;
        var asksVersion = query.Contains("version", StringComparison.OrdinalIgnoreCase) || query.Contains("buildInfo", StringComparison.Ordinal);
        return server.Cluster.Database.Product switch
        {
            Product.Redis => connection.Answers.To(query).Value ?? throw new IOException("NOPERM"),
            Product.MongoDb => asksVersion ? """{ "version" : "8.3.7" }""" : connection.Answers.Hello().ToJson(),
            Product.Postgres when asksVersion => "15.14",
            Product.Postgres => server.IsPrimary ? "primary" : server.IsLinked ? "behind=0" : "",
            Product.MySql => asksVersion ? "MySQL 8.4.0" : "1",
            _ => asksVersion ? "MariaDB 10.11.0" : "1",
        };
    }

    public async Task<NodeSurvey?> SurveyAsync(CancellationToken cancel)
    {
        var connection = await ReachAsync(cancel);
        var server = connection.Server;
        var size = server.Peers.Count();
        var following = server.Replicas.Count();
        switch (server.Cluster.Database.Product)
        {
            case Product.MongoDb:
                var members = new BsonArray(server.Peers.Select(_ => new BsonDocument("votes", 1)));
                return new MongoHello(connection.Answers.Hello())
                    .Survey(new MongoConcerns(options.Settings), connection.Rights == Rights.Admin ? members : null);
            case Product.Etcd:
                return new NodeSurvey("cluster", []) { Members = size, Voters = size };
            case Product.Redis:
                return await SurveyRedisAsync(connection, cancel);
            case Product.Postgres when !server.IsPrimary:
                return new NodeSurvey(null, []);
            case Product.Postgres:
                var asynchronous = new Caveat(Weakness.LosesWrites, "without synchronous_standby_names, a failover may lose writes");
                return new NodeSurvey(server.Container.Id, following > 0 ? [asynchronous] : [])
                {
                    Level = Durability.Fsync, Members = 1 + following, Following = following,
                };
            default:
                return MySqlSurvey.Of(SurveyedVariables(connection));
        }
    }

    public async Task<Discovery?> DiscoverAsync(CancellationToken cancel)
    {
        var connection = await ReachAsync(cancel);
        var cluster = connection.Server.Cluster;
        if (kind == ClientKind.MongoDb)
        {
            return new MongoHello(connection.Answers.Hello()).Discover();
        }

        if (connection.Server.Member.Part != Part.Sentinel || HasSentinels)
        {
            return null;
        }

        // Sentinels announce addresses of the containers' own network, which the client must translate.
        var login = new RespLogin(options);
        var servers = cluster.Servers.Where(each => each.Member.HoldsData).OrderBy(each => !each.IsPrimary);
        return new Discovery([.. servers.Select(each => HostAndPort.Format(login.AddressOf($"{each.Container.InnerAddress}:6379")))], null)
        {
            Settings = new Dictionary<string,
            string> { [RespClient.ServiceSetting] = Database.Name, [RespClient.SentinelsSetting] = options.Nodes[0] },
        };
    }

    public async Task<TimeSpan> RoundTripAsync(CancellationToken cancel)
    {
        await ReachAsync(cancel);
        return network.RoundTrip;
    }

    public Task<StoreSpace> SpaceAsync(CancellationToken cancel) => Task.FromResult(StoreSpace.Unknown("the model has no disk"));

    public StoreFault FaultOf(Exception exception) => StoreFault.Broken;

    public void Dispose()
    {
    }

    private static Dictionary<string, string> SurveyedVariables(ModelConnection connection)
    {
        var server = connection.Server;
        var variables = new Dictionary<string, string>(connection.Answers.MySqlVariables())
        {
            ["read_only"] = server.IsReadOnly ? "ON" : "OFF", ["server_id"] = $"{server.Container.Number}", ["log_bin"] = "ON",
            ["sync_binlog"] = "1", ["wsrep_on"] = server.Cluster.Database.Layout == Layout.Galera ? "ON" : "OFF", ["wsrep_sync_wait"] = "0",
        };
        if (server.Cluster.Database.DelaysFlush)
        {
            variables["innodb_flush_log_at_trx_commit"] = "0";
        }

        if (connection.Rights == Rights.Admin)
        {
            variables["Slaves_connected"] = $"{server.Replicas.Count()}";
            variables["group_size"] = $"{1 + server.Replicas.Count()}";
        }

        return variables;
    }

    private async Task<NodeSurvey?> SurveyRedisAsync(ModelConnection connection, CancellationToken cancel)
    {
        var server = connection.Server;
        var survey = server switch
        {
            { Cluster.Database.Layout: Layout.Sharded } => new NodeSurvey("cluster", []) { HasShards = true },
            _ when HasSentinels => server.IsPrimary ? new NodeSurvey("sentinel", []) : null,
            { Source: { } source } => new NodeSurvey(null, []) { Primary = $"{source.Member.Service}:6379" },
            _ => new NodeSurvey(server.Container.Id, []),
        };
        return survey?.WriteGroup is null ? survey : await RespInfo.DescribeAsync(survey, this, cancel);
    }

    private async Task<ModelConnection> ReachAsync(CancellationToken cancel)
    {
        var connection = kind == ClientKind.Resp ? null : _kept;
        _kept = null;
        if (connection is not null)
        {
            try
            {
                await network.ExchangeAsync(connection, cancel);
                return _kept = connection;
            }
            catch (StoreFaultException)
            {
                // The server has closed the connection, so a new one is tried.
            }
        }

        return _kept = await network.DialAsync(kind, options.Nodes[0], options.Settings, cancel);
    }
}
