using Testbed.Clients.Sql;
using Testbed.Operations;

namespace Testbed.Clients.MySql;

/// <summary>Describes a MySQL or MariaDB server: alone, with replicas, in Galera or in Group Replication.</summary>
internal static class MySqlDescriber
{
    /// <summary>The lock makes a proxy send the query where writes go.</summary>
    public const string Self = $"SELECT @@hostname, @@port, @@server_id, {MySqlDialect.ReadOnly} FOR UPDATE";

    /// <summary>Any user may read these. Unlike SELECT, SHOW skips the variables that a server does not have.</summary>
    public const string Variables = "SHOW VARIABLES WHERE Variable_name IN ('datadir', 'innodb_read_only', "
        + "'group_replication_group_name', 'group_replication_single_primary_mode'); "
        + "SHOW GLOBAL STATUS WHERE Variable_name IN ('Uptime', 'Slaves_running', 'Slaves_connected', "
        + "'wsrep_cluster_state_uuid', 'wsrep_cluster_size', 'wsrep_ready')";

    public const string Group = "SELECT member_id = @@server_uuid, member_state, member_host, member_port "
        + "FROM performance_schema.replication_group_members";

    public const string Source = "SHOW REPLICA STATUS";

    public const string Replicas = "SHOW REPLICAS";

    // These columns of the answer to Source are the same in MySQL and MariaDB.
    private const int SourceHostColumn = 1;
    private const int IsApplyingColumn = 11;
    private const int SourceIdColumn = 39;

    // Where MySQL has SQL_Delay, MariaDB has Using_Gtid, which is never a number.
    private const int MySqlDelayColumn = 42;
    private const int MariaDbDelayColumn = 47;

    public static async Task<ServerDescription> DescribeAsync(AskServer ask, Detail detail)
    {
        var self = await ask(Self);
        if (SqlAnswers.RowsOf(self.Value) is not [[var host, var port, var serverId, var isReadOnly]])
        {
            return ServerDescription.Of(self.Why ?? Unknown.NotReported);
        }

        var shown = await ask(Variables);
        if (!shown.IsKnown)
        {
            return ServerDescription.Of(shown.Why);
        }

        var variables = SqlAnswers.RowsOf(shown.Value).Where(row => row is [_, [_, ..]])
            .DistinctBy(row => row[0]).ToDictionary(row => row[0], row => row[1]);
        var galera = variables.GetValueOrDefault("wsrep_cluster_state_uuid");
        var group = variables.GetValueOrDefault("group_replication_group_name");
        var directory = variables.GetValueOrDefault("datadir");
        var process = $"{host}:{port} {serverId}";

        // A replica must have another server_id than its source, while a host name changes with a container. But
        // Galera's nodes may share an id, and so does the standby of RDS, which has a copy of the primary's disk.
        var mayShareId = galera is not null || directory?.StartsWith("/rdsdbdata/", StringComparison.Ordinal) == true;
        var identity = mayShareId ? process : serverId;
        var takesWrites = isReadOnly == "0";
        var allWrite = galera is not null || (group is not null && Text("group_replication_single_primary_mode") == "OFF");
        var server = new ServerDescription
        {
            Cluster = galera ?? group, Identity = identity, Process = process, DataDirectory = directory,
            KeepsLog = true, Role = takesWrites ? NodeRole.Primary : NodeRole.Replica,
            Writers = allWrite ? WriterLayout.All : WriterLayout.One,
            Primaries = takesWrites ? [new WritingServer($"{host}:{port}", identity, process, Number("Uptime"))] : [],
        };
        if (galera is not null)
        {
            server = server with { Members = Unnamed(Number("wsrep_cluster_size") - 1) };
            return Text("wsrep_ready") == "OFF" ? Starting(server, "has not joined its Galera cluster") : server;
        }

        if (group is not null)
        {
            return detail == Detail.Role ? server : InGroup(server, await ask(Group));
        }

        // A server that applies a source's log is a replica, even if it is writable or that source is down. MariaDB
        // counts such threads for any user, while MySQL shows them only with the privilege REPLICATION CLIENT.
        var threads = Number("Slaves_running");
        var status = threads == 0 && detail == Detail.Role ? default : await ask(Source);
        if (threads > 0 || status.Column(IsApplyingColumn).Is("Yes"))
        {
            // The id is 0 until the replica has reached its source.
            var sourceId = status.Column(SourceIdColumn).Value;
            var link = new SourceLink(serverId, sourceId == "0" ? null : sourceId, takesWrites);
            server = server with { Role = NodeRole.Replica, Link = link };
        }
        else if (threads == 0 || status.IsKnown)
        {
            // Aurora's readers follow their writer through the shared storage, without a replication thread.
            server = server with { IsFenced = !takesWrites && Text("innodb_read_only") != "ON" };
        }

        if (detail == Detail.Role)
        {
            return server;
        }

        var replicas = Unnamed(Number("Slaves_connected"));
        var source = status.Column(SourceHostColumn);
        var delay = SqlAnswers.Number(status.Column(MySqlDelayColumn).Value)
            ?? SqlAnswers.Number(status.Column(MariaDbDelayColumn).Value);
        return server with
        {
            Delay = TimeSpan.FromSeconds(delay ?? 0),
            Source = !source.IsKnown && threads == 0 ? Unknown.NotReported : source,
            Members = replicas.IsKnown ? replicas
                : (await ask(Replicas)).Then(text => Unnamed(SqlAnswers.RowsOf(text).Length)),
        };

        string? Text(string name) => variables.GetValueOrDefault(name);

        double? Number(string name) => SqlAnswers.Number(Text(name));
    }

    private static ServerDescription InGroup(ServerDescription server, Fact<string> members)
    {
        if (!members.IsKnown)
        {
            return server with { Members = members.Why };
        }

        var rows = SqlAnswers.RowsOf(members.Value);
        server = server with
        {
            Members = rows.Where(row => row is ["0", "ONLINE" or "RECOVERING", _, _]).Select(row => $"{row[2]}:{row[3]}").ToArray(),
        };
        return rows.Any(row => row is ["1", "ONLINE", ..])
            ? server : Starting(server, "is not online in its replication group");
    }

    private static ServerDescription Starting(ServerDescription server, string pending) =>
        server with { Role = NodeRole.Starting, Pending = pending, Primaries = [] };

    private static Fact<string[]> Unnamed(double? count) =>
        count >= 0 ? Enumerable.Repeat(ServerDescription.Unnamed, (int)count).ToArray() : null;
}
