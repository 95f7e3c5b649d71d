using System.Text.Json;
using MongoDB.Bson;
using Testbed.Clients;
using Testbed.Clients.Etcd;
using Testbed.Clients.Mongo;
using Testbed.Clients.MySql;
using Testbed.Clients.Postgres;
using Testbed.Clients.Resp;

namespace Testbed.Tests.Unit.Topologies;

internal enum Rights { Anonymous, Clerk, Admin }

/// <summary>
/// The replies of a server to the describers' questions, as text. A test compares them with recordings of real servers.
/// </summary>
internal sealed class ModelAnswers(ModelServer server, Rights rights)
{
    private static readonly Unknown Denied = new(Gap.Denied, "permission denied");

    private Database Database => server.Cluster.Database;

    private int Number => server.Container.Number;

    private int ClusterNumber => server.Cluster.Servers[0].Container.Number;

    private int Uptime => (int)(server.Cluster.Now - server.StartedAt).TotalSeconds;

    private bool IsGroup => Database is { IsMySql: true, Layout: Layout.Elected };

    /// <summary>The primary that the server knows of, or null.</summary>
    private ModelServer? Leader => server.IsPrimary ? server : server.Health == Health.Up ? server.Source : null;

    public Fact<string> To(string question) => Database.Product switch
    {
        Product.Postgres => OfPostgres(question),
        Product.Redis => OfRedis(question),
        Product.MongoDb => OfMongo(question),
        Product.Etcd => OfEtcd(question),
        _ => OfMySql(question),
    };

    public Dictionary<string, string> MySqlVariables()
    {
        Dictionary<string, string> variables = new() { ["datadir"] = "/var/lib/mysql/", ["Uptime"] = $"{Uptime}" };
        if (IsGroup)
        {
            variables["group_replication_group_name"] = "6b0e5c1a-7f42-4d39-9c55-2a8d1e3f4b60";
            variables["group_replication_single_primary_mode"] = "ON";
        }

        // MySQL has neither counter. MariaDB shows Galera's status even without Galera.
        if (Database.Product == Product.MariaDb)
        {
            var isGalera = Database.Layout == Layout.Galera;
            var size = server.Health == Health.Up ? server.Peers.Count(each => each.Health == Health.Up) : 1;
            variables["Slaves_running"] = server.Source is null ? "0" : "1";
            variables["Slaves_connected"] = $"{server.Replicas.Count()}";
            variables["wsrep_cluster_state_uuid"] = isGalera ? "5d3c1f0e-0000-11f1-8000-000000000001" : "";
            variables["wsrep_cluster_size"] = isGalera ? $"{size}" : "0";
            variables["wsrep_ready"] = isGalera && server.Health == Health.Up ? "ON" : "OFF";
        }

        return variables;
    }

    public BsonDocument Hello()
    {
        var hello = new BsonDocument
        {
            { "topologyVersion", new BsonDocument("processId", new ObjectId($"{Number:x12}{server.Restarts:x12}")) },
            { "isWritablePrimary", server.IsPrimary || server.Member.Part == Part.Router }, { "maxWireVersion", 28 },
        };
        if (server.Member.Part == Part.Router || Database.Layout == Layout.Single)
        {
            return hello.Add("msg", "isdbgrid", server.Member.Part == Part.Router);
        }

        var isArbiter = server.Member.Part == Part.Arbiter;
        var arbiters = server.Peers.Where(each => each.Member.Part == Part.Arbiter).ToList();
        return hello.Add("hosts", new BsonArray(server.Peers.Except(arbiters).Select(MongoName)))
            .Add("arbiters", new BsonArray(arbiters.Select(MongoName)), arbiters.Count > 0)
            .Add("setName", $"set{server.Member.Shard}").Add("secondary", !server.IsPrimary && !isArbiter)
            .Add("primary", MongoName(Leader ?? server), Leader is not null).Add("me", MongoName(server))
            .Add("arbiterOnly", true, isArbiter).Add("configsvr", 2, server.Member.Part is Part.Config or Part.ConfigShard)
            .Add("lastWrite", new BsonDocument("opTime", new BsonDocument("t", server.Term)));
    }

    private static string MongoName(ModelServer member) => $"{member.Member.Service}:27017";

    private static string Lines(IEnumerable<string> lines) => string.Join('\n', lines);

    private static NotSupportedException Unasked(string question) => new($"the model has no answer to {question}");

    private Fact<string> ForAdmin(string text) => rights == Rights.Admin ? (Fact<string>)text : Denied;

    private string OfPostgres(string question)
    {
        var isAdmin = rights == Rights.Admin;
        var started = 1_800_000_000 + (int)server.StartedAt.TotalSeconds;
        return question switch
        {
            PostgresDescriber.Self =>
                $"{(server.IsPrimary ? "false" : "true")}\t{server.Container.InnerAddress}\t5432\t{started}.{Number:d6}\t{Uptime}.5",
            PostgresDescriber.Timeline => server.IsPrimary ? $"{server.Term:X8}" : "",
            PostgresDescriber.Cluster => $"77265136288534036{ClusterNumber:d2}",
            PostgresDescriber.Standbys => Lines(server.Replicas.Select(each => $"49\t{(isAdmin ? each.Container.InnerAddress : "")}")),
            PostgresDescriber.Receiver when !server.IsLinked => "",
            PostgresDescriber.Receiver => isAdmin ? $"17\t{server.Term:x}\t{server.Source!.Member.Service}" : "17\t\t",
            PostgresDescriber.Directory => isAdmin ? "/var/lib/postgresql/data" : "",
            _ => throw Unasked(question),
        };
    }

    private Fact<string> OfMySql(string question) => question switch
    {
        MySqlDescriber.Self => $"{server.Container.Id[..12]}\t3306\t{Number}\t{(server.IsReadOnly ? 1 : 0)}",
        MySqlDescriber.Variables => Lines(MySqlVariables().Select(each => $"{each.Key}\t{each.Value}")),
        MySqlDescriber.Group => ForAdmin(
            Lines(server.Peers.Where(each => each == server || (each.Health, server.Health) == (Health.Up, Health.Up))
            .Select(each => $"{(each == server ? 1 : 0)}\tONLINE\t{each.Member.Service}\t3306"))),
        MySqlDescriber.Source => ForAdmin(server.Source is { } source && !IsGroup ? ReplicaStatus(source) : ""),
        MySqlDescriber.Replicas => ForAdmin(Lines(server.Replicas.Where(_ => !IsGroup).Select(each => $"{each.Container.Number}\t\t3306\t{Number}"))),
        _ => throw Unasked(question),
    };

    private string ReplicaStatus(ModelServer source)
    {
        var columns = new string[41];
        (columns[1], columns[3], columns[39]) = (source.Member.Service, "3306", $"{source.Container.Number}");
        (columns[10], columns[11]) = (server.IsLinked ? "Yes" : "Connecting", "Yes");
        return string.Join('\t', columns);
    }

    private Fact<string> OfRedis(string question)
    {
        var isCluster = Database.Layout == Layout.Sharded;
        return question switch
        {
            RespDescriber.Info => ForAdmin(string.Join("\r\n", RedisInfo())),
            RespDescriber.Hello => $"server\nredis\nversion\n7.0.15\nrole\n{(server.IsPrimary ? "master" : "replica")}\nmodules\n",
            RespDescriber.Nodes or RespDescriber.State when !isCluster => Unknown.NotReported,
            RespDescriber.Nodes => Lines(server.Cluster.Servers.Select(ClusterNode)),
            RespDescriber.State => $"cluster_state:ok\r\ncluster_known_nodes:{server.Cluster.Servers.Count}",
            RespDescriber.Directory => ForAdmin("dir\n/data"),
            "CONFIG GET save" => ForAdmin(Database.HasSnapshots ? "save\n900 1" : "save\n"),
            "CONFIG GET appendfsync" => ForAdmin("appendfsync\neverysec"),
            _ => throw Unasked(question),
        };
    }

    private IEnumerable<string> RedisInfo()
    {
        var origin = (Database.Layout == Layout.Sharded ? server.Member.Shard : 0) + ClusterNumber;
        string[] role = server.Source is not { } source ? ["role:master"] :
        [
            "role:slave", $"master_host:{(Database.Layout == Layout.Sharded ? source.Container.InnerAddress : source.Member.Service)}",
            $"master_link_status:{(server.IsLinked ? "up" : "down")}", "master_sync_in_progress:0",
        ];
        return
        [
            "redis_version:7.0.15", $"run_id:{Number:x3}{server.Restarts:x3}".PadRight(47, 'a'), "tcp_port:6379", $"uptime_in_seconds:{Uptime}",
            "loading:0", $"aof_enabled:{(Database.IsCache ? 0 : 1)}", .. role, $"connected_slaves:{server.Replicas.Count()}",
            .. server.Replicas.Select((each, index) => $"slave{index}:ip={each.Container.InnerAddress},port=6379,state=online,offset=1,lag=0"),
            $"master_replid:{origin:x20}{server.Term:x20}", $"cluster_enabled:{(Database.Layout == Layout.Sharded ? 1 : 0)}",
        ];
    }

    private string ClusterNode(ModelServer node)
    {
        var owner = server.Cluster.Elected(node);
        var flags = (node == server ? "myself," : "") + (node.IsPrimary ? "master" : "slave") + (node.IsPrimary && node != owner ? ",fail" : "");
        var slots = node == owner ? $" {node.Member.Shard * 5461}-{(node.Member.Shard * 5461) + 5460}" : "";
        var source = node.Source is null ? "-" : $"{node.Source.Container.Number:x40}";
        return $"{node.Container.Number:x40} {node.Container.InnerAddress}:6379@16379 {flags} {source} 0 0 {node.Term} connected{slots}";
    }

    private Fact<string> OfMongo(string question)
    {
        var shards = server.Cluster.Servers.Where(each => each.Member.HoldsData).GroupBy(each => each.Member.Shard)
            .Select(shard => new { host = $"set{shard.Key}/{string.Join(',', shard.Select(MongoName))}" });
        return question switch
        {
            MongoDescriber.Hello => Hello().ToJson(),
            MongoDescriber.Access => rights == Rights.Anonymous ? Denied : (Fact<string>)"""{ "databases" : [] }""",
            MongoDescriber.Shards => ForAdmin(JsonSerializer.Serialize(new { shards })),
            MongoDescriber.Options => ForAdmin("""{ "parsed" : { "storage" : { "dbPath" : "/data/db" } } }"""),
            _ => throw Unasked(question),
        };
    }

    private Fact<string> OfEtcd(string question)
    {
        var header = new { clusterId = $"{ClusterNumber}", memberId = $"{Number}" };
        var leader = Leader?.Container.Number ?? 0;
        return question switch
        {
            EtcdDescriber.Variables => $$"""{"raft.status": {"id":"{{Number:x}}","term":{{server.Term}},"lead":"{{leader:x}}"} }""",
            _ when rights == Rights.Anonymous => new Unknown(Gap.LoginRefused, "user name is empty"),
            EtcdDescriber.Status => JsonSerializer.Serialize(new { header, leader = $"{leader}", raftTerm = $"{server.Term}" }),
            EtcdDescriber.MemberList => JsonSerializer.Serialize(new { header, members = server.Peers.Select(each => new { ID = $"{each.Container.Number}" }) }),
            EtcdDescriber.Access => "{ }",
            _ => throw Unasked(question),
        };
    }
}
