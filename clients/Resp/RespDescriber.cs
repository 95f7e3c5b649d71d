using Testbed.Operations;

namespace Testbed.Clients.Resp;

/// <summary>Describes a Redis server, alone, with replicas or in a Redis Cluster.</summary>
internal static class RespDescriber
{
    public const string Info = "INFO";
    public const string Hello = "HELLO 2";
    public const string Nodes = "CLUSTER NODES";
    public const string State = "CLUSTER INFO";
    public const string Directory = "CONFIG GET dir";

    public static async Task<ServerDescription> DescribeAsync(AskServer ask, Detail detail)
    {
        var info = await ask(Info);
        if (info.Why is { Gap: Gap.Unreachable or Gap.LoginRefused or Gap.Starting } why)
        {
            return ServerDescription.Of(why);
        }

        // Application users often may not send INFO. Every user may send HELLO.
        var fields = new RespInfo(info.Value ?? "");

        // Each question takes a login, so these two are asked together.
        var hello = info.IsKnown ? null : ask(Hello);
        var nodes = fields.IsCluster || !info.IsKnown ? await ask(Nodes) : default;
        var server = info.IsKnown ? Of(fields, detail)
            : ServerDescription.Of(info.Why) with { Role = RoleIn(await hello!) };
        if (nodes.IsKnown)
        {
            server = InCluster(server, nodes.Value);
        }

        if (detail == Detail.Role)
        {
            return server;
        }

        if (server.Writers == WriterLayout.Sharded
            && new RespInfo((await ask(State)).Value ?? "").Text("cluster_state") == "fail")
        {
            server = server with { Pending = server.Pending ?? "is in a Redis Cluster that does not serve all slots" };
        }

        var directory = (await ask(Directory)).Then<string>(text => text.Split('\n') is [_, var path] ? path : null);
        return server with { DataDirectory = directory };
    }

    private static ServerDescription Of(RespInfo info, Detail detail)
    {
        var process = info.Text("run_id");
        var server = new ServerDescription
        {
            Cluster = info.Text("master_replid"), Process = process, Role = RoleCalled(info.Text("role")),
            Members = info.Replicas, Source = info.Text("master_host"),
            KeepsLog = info.Number("aof_enabled") is { } logs ? logs == 1 : default(Fact<bool>),
        };
        if (info.Number("loading") == 1)
        {
            return server with { Role = NodeRole.Starting, Pending = "is still loading its data" };
        }

        if (server.Role.Is(NodeRole.Primary) && process is { Length: >= 6 })
        {
            var name = $"{process[..6]}:{info.Text("tcp_port")}";
            return server with { Primaries = [new WritingServer(name, "", process, info.Number("uptime_in_seconds"))] };
        }

        // For the question of who leads, a replica without a copy is a replica too.
        if (detail == Detail.Role || !server.Role.Is(NodeRole.Replica) || info.Text("master_link_status") != "down")
        {
            return server;
        }

        // Until its first copy has arrived, a replica has a replication id of its own.
        if (info.Number("master_sync_in_progress") == 1 || info.Number("master_link_down_since_seconds") == -1)
        {
            return server with
            {
                Cluster = new Unknown(Gap.Starting, "it has no copy of its primary's data yet"),
                Role = NodeRole.Starting, Pending = "is still waiting for a copy of its primary's data",
            };
        }

        return server with { Pending = "is a replica that is not connected to its primary" };
    }

    /// <summary>A line has an id, an address, flags, a primary, two times, an epoch, a state and slots.</summary>
    private static ServerDescription InCluster(ServerDescription server, string nodes)
    {
        var lines = nodes.Split('\n').Select(line => line.Trim().Split(' '))
            .Where(line => line.Length >= 8 && !Has(line, "handshake")).ToList();
        if (lines.Find(line => Has(line, "myself")) is not { } self)
        {
            return server;
        }

        var owners = lines.Where(line => line.Length > 8 && Has(line, "master") && !Has(line, "fail") && !Has(line, "fail?"));
        return server with
        {
            // The cluster has no id, and each shard has its own replication id. All nodes know each other.
            Cluster = lines.Select(line => line[0]).Min(StringComparer.Ordinal),
            Identity = self[0], Term = HashSlots.Number(self[6]), Writers = WriterLayout.Sharded,
            Members = lines.Where(line => line != self).Select(AddressIn).ToArray(),
            Primaries = [.. owners.Select(line => new WritingServer(AddressIn(line), line[0]))],
        };

        static bool Has(string[] line, string flag) => line[2].Split(',').Contains(flag);

        static string AddressIn(string[] line) => line[1].Split('@')[0];
    }

    private static Fact<NodeRole> RoleIn(Fact<string> hello) =>
        hello.Then(text => RoleCalled(text.Split('\n').SkipWhile(line => line != "role").ElementAtOrDefault(1)));

    private static Fact<NodeRole> RoleCalled(string? word) => word switch
    {
        "master" => NodeRole.Primary,
        "slave" or "replica" => NodeRole.Replica,
        _ => default(Fact<NodeRole>),
    };
}
