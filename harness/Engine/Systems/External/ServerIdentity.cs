using System.Text.RegularExpressions;
using Testbed.Clients;

namespace Testbed.Harness.Systems.External;

/// <summary>Identifies a running server, whichever proxy or port leads to it.</summary>
/// <param name="Self">Differs between any two servers. Null if the server does not say.</param>
/// <param name="Group">Is equal for the nodes of one store. Null if the server does not say.</param>
internal sealed record ServerIdentity(string? Self, string? Group)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private static readonly Dictionary<ClientKind, Protocol> Protocols = new()
    {
        [ClientKind.Postgres] = new(["postgres", "postmaster"],
            Query("SELECT extract(epoch FROM pg_postmaster_start_time())::text", "(.+)"),
            Query("SELECT system_identifier FROM pg_control_system()", "(.+)")),

        // Only a privileged user could see the source of an asynchronous replica.
        [ClientKind.MySql] = new(["mysqld", "mariadbd"],
            Query("SELECT @@hostname, @@port, @@server_id", "(.+)"),
            Query("SHOW STATUS LIKE 'wsrep_cluster_state_uuid'", @"uuid (\S+)")),

        // Each shard of a Redis Cluster has its own replication id, so the owner of slot 0 stands for the cluster.
        [ClientKind.Resp] = new(["redis-server", "valkey-server", "keydb-server"],
            Query("INFO server", @"run_id:(\w+)"),
            Query("CLUSTER NODES", @"^(\w+) .*connected 0\b"), Query("INFO replication", @"master_replid:(\w+)")),
        [ClientKind.MongoDb] = new(["mongod"],
            Query("{ hello: 1 }", "\"processId\" : ([^,]+)"), Query("{ hello: 1 }", @"""hosts"" : \[([^\]]+)")),
        [ClientKind.Etcd] = new(["etcd"], EtcdStatus("member_id"), EtcdStatus("cluster_id")),
        [ClientKind.Nats] = new(["nats-server"], NatsGreeting("server_id"), NatsGreeting("cluster")),
    };

    /// <summary>Returns the names of the programs that may be a node of the store.</summary>
    public static IReadOnlyList<string> ProgramsOf(ExternalSystem system) =>
        Protocols.GetValueOrDefault(system.File.Client.Kind)?.Programs ?? [];

    public static async Task<ServerIdentity> AskAsync(ExternalSystem system, string address, CancellationToken cancel)
    {
        if (!Protocols.TryGetValue(system.File.Client.Kind, out var protocol))
        {
            return new ServerIdentity(null, null);
        }

        using var transport = new ProbeTransport(system.Security());
        var node = system.Values(NodePlace.Of([address]));
        var self = await ReadAsync(protocol.Self);
        string? group = null;
        foreach (var probe in protocol.Groups)
        {
            group ??= await ReadAsync(probe);
        }

        return new ServerIdentity(self, group);

        async Task<string?> ReadAsync(Probe probe)
        {
            var answer = await TimeProvider.System
                .WithinAsync(Timeout, token => probe.AskAsync(transport, node, token), cancel);
            return answer?.Match?.Groups[1].Value;
        }
    }

    private static Probe Query(string query, string pattern) =>
        new() { Query = query, Matches = new Regex(pattern, RegexOptions.Multiline, Timeout) };

    private static Probe EtcdStatus(string name) =>
        new() { Http = "/v3/maintenance/status", Post = "{}", Matches = JsonField(name) };

    // An unknown command makes the server close the connection after its greeting.
    private static Probe NatsGreeting(string name) => new() { Send = "QUIT\r\n", Matches = JsonField(name) };

    private static Regex JsonField(string name) => new($"\"{name}\":\"([^\"]+)\"", RegexOptions.None, Timeout);

    private sealed record Protocol(string[] Programs, Probe Self, params Probe[] Groups);
}
