using System.Data.Common;
using System.Globalization;
using Testbed.Clients.Sql;
using Testbed.Operations;

namespace Testbed.Clients.MySql;

/// <summary>Reads the variables on which the server's guarantees depend. Any user may read them.</summary>
internal static class MySqlSurvey
{
    private const string Replicas = "Slaves_connected";

    private const string GroupName = "group_replication_group_name";

    /// <summary>Our own name for the number of a replication group's members that are online.</summary>
    private const string GroupSize = "group_size";

    /// <summary>No run lasts longer than a day by default, so none reaches a longer timeout.</summary>
    private const double LongestRunMillis = 24 * 3600 * 1000;

    // Unlike SELECT, SHOW skips the variables that a server does not have.
    private const string Query = """
        SHOW VARIABLES WHERE Variable_name IN ('read_only', 'innodb_read_only', 'hostname', 'port', 'datadir',
          'server_id', 'wsrep_on', 'wsrep_sync_wait', 'innodb_flush_log_at_trx_commit', 'log_bin', 'sync_binlog',
          'transaction_isolation', 'tx_isolation', 'group_replication_group_name')
          OR Variable_name LIKE 'rpl_semi_sync_%';
        SHOW GLOBAL STATUS WHERE Variable_name IN ('wsrep_cluster_state_uuid', 'wsrep_cluster_size', 'Slaves_connected')
          OR Variable_name LIKE 'Rpl_semi_sync_%_status' OR Variable_name LIKE 'Rpl_semi_sync_%_clients'
        """;

    // MySQL has no count of replicas. The first list needs the privilege REPLICATION SLAVE, and the second PROCESS.
    // Without that, the list of threads silently shows only the user's own, so a statement that fails precedes it.
    private static readonly string[] ReplicaLists =
    [
        "SHOW REPLICAS",
        "SELECT 1 FROM information_schema.innodb_metrics LIMIT 1; "
            + "SELECT 'replica' FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'",
    ];

    public static async Task<NodeSurvey> ReadAsync(SqlSession session, CancellationToken cancel)
    {
        var result = await session.RunAsync(Query, [], cancel);
        var variables = result.Rows.ToDictionary(row => (string)row[0], row => row[1] as string ?? "");
        var isInGroup = variables.GetValueOrDefault(GroupName) is [_, ..];
        if (isInGroup && await CountGroupAsync(session, cancel) is { } size)
        {
            variables[GroupSize] = size;
        }

        foreach (var list in ReplicaLists.TakeWhile(_ => !isInGroup && !variables.ContainsKey(Replicas)))
        {
            try
            {
                var rows = (await session.RunAsync(list, [], cancel)).Rows;
                var count = rows.Count(row => row.Length > 1 || row[0] is "replica");
                variables[Replicas] = count.ToString(CultureInfo.InvariantCulture);
            }
            catch (DbException e) when (e.SqlState is not null)
            {
                // Try the next statement.
            }
        }

        // MariaDB has the first name only since version 11.1.
        var isolation = variables.GetValueOrDefault("transaction_isolation") ?? variables.GetValueOrDefault("tx_isolation", "");
        return Of(variables) with { Usual = DefaultIsolation.Of(isolation) };
    }

    public static NodeSurvey Of(IReadOnlyDictionary<string, string> variables)
    {
        string Value(string name) => variables.GetValueOrDefault(name, "");
        int? Number(string name) => int.TryParse(Value(name), CultureInfo.InvariantCulture, out var n) ? n : null;

        // MySQL 8 renamed master to source, and slave to replica.
        bool IsSemiSynchronous(string role) => Value($"Rpl_semi_sync_{role}_status") == "ON";
        var source = Array.Find(["master", "source"], IsSemiSynchronous);
        var asynchronous = new Caveat(Weakness.LosesWrites, "with asynchronous replication, a failover may lose writes");
        var isGalera = Value("wsrep_on") == "ON";
        if (Value("read_only") != "OFF" || Value("innodb_read_only") == "ON")
        {
            var keepsUp = isGalera || Value(GroupName) != "" || source is not null
                || IsSemiSynchronous("slave") || IsSemiSynchronous("replica");
            return new NodeSurvey(null, keepsUp ? [] : [asynchronous]);
        }

        List<Caveat> caveats = [];
        var level = Durability.Fsync;
        if (Value("innodb_flush_log_at_trx_commit") is ("0" or "2") and var flush)
        {
            level = flush == "0" ? Durability.Memory : Durability.Os;
            caveats.Add(new(Weakness.LosesWrites, $"with innodb_flush_log_at_trx_commit={flush}, a power failure may lose writes"));
        }

        if (isGalera)
        {
            caveats.Add(new(Weakness.WeakIsolation, "Galera does not certify the reads of a transaction"));

            // The three lowest bits cover SELECT, UPDATE and DELETE, and INSERT.
            if (Number("wsrep_sync_wait") is { } waits && (waits & 7) != 7)
            {
                caveats.Add(new(Weakness.UnsafeReads, $"with wsrep_sync_wait={waits}, a statement may see stale data"));
            }

            return new NodeSurvey(Value("wsrep_cluster_state_uuid"), caveats)
            {
                Level = level, Members = Number("wsrep_cluster_size"), Voters = Number("wsrep_cluster_size"),
                Following = Number("wsrep_cluster_size") - 1,
                Defaults = $"sessions have wsrep_sync_wait={Value("wsrep_sync_wait")}; "
                    + "--client-setting session=wsrep_sync_wait=N changes that",
            };
        }

        // InnoDB makes a commit visible before it flushes its own log (trx_t::commit_state in trx0trx.cc).
        var replicas = Number(Replicas) ?? Number($"Rpl_semi_sync_{source}_clients");
        if (Value("log_bin") != "ON")
        {
            replicas = 0;
            caveats.Add(new(Weakness.UnsafeReads, "without log_bin, a read may see a commit that a crash undoes"));
        }
        else if (Value("sync_binlog") is not "1" and var period)
        {
            // Recovery rolls back a prepared transaction that is missing from the binary log.
            level = level == Durability.Fsync ? Durability.Os : level;
            caveats.Add(new(Weakness.LosesWrites, $"with sync_binlog={period}, a power failure may lose writes"));
        }

        if (Value(GroupName) is [_, ..] group)
        {
            // A majority has each transaction before it commits, but a member may not have applied it yet.
            caveats.Add(new(Weakness.UnsafeReads, "in Group Replication, a read may be stale during a failover"));
            var size = Number(GroupSize);
            return new NodeSurvey(group, caveats)
            {
                Level = level, Members = size, Following = size - 1, NeedsReplicas = true,
            };
        }

        List<Caveat> replication = source is null
            ? [asynchronous] : [.. OfSemiSynchronous($"rpl_semi_sync_{source}_", Value)];
        if (replicas > 0)
        {
            caveats.AddRange(replication);
        }

        return new NodeSurvey($"{Value("hostname")}:{Value("port")} {Value("server_id")} {Value("datadir")}", caveats)
        {
            Level = level,
            Members = 1 + replicas,
            Following = replicas,
            NeedsReplicas = !replication.Exists(caveat => caveat.Weakness == Weakness.LosesWrites),
            Doubt = replicas is not null ? null
                : "the replication could not be determined, because the user has neither REPLICATION SLAVE nor PROCESS; "
                + "with asynchronous replicas, a failover may lose writes",
        };
    }

    /// <summary>Returns null if the user may not read the performance schema.</summary>
    private static async Task<string?> CountGroupAsync(SqlSession session, CancellationToken cancel)
    {
        try
        {
            var members = await session.RunAsync(MySqlDescriber.Group, [], cancel);
            return members.Rows.Count(row => row[1] is "ONLINE").ToString(CultureInfo.InvariantCulture);
        }
        catch (DbException e) when (e.SqlState is not null)
        {
            return null;
        }
    }

    /// <summary>See MariaDB's manual, "Semisynchronous Replication".</summary>
    private static IEnumerable<Caveat> OfSemiSynchronous(string prefix, Func<string, string> value)
    {
        if (value(prefix + "wait_point") == "AFTER_COMMIT")
        {
            yield return new(Weakness.UnsafeReads, $"with {prefix}wait_point=AFTER_COMMIT, a read may see a commit that a failover undoes");
        }

        var timeout = value(prefix + "timeout");
        if (double.TryParse(timeout, CultureInfo.InvariantCulture, out var millis) && millis < LongestRunMillis)
        {
            yield return new(Weakness.LosesWrites,
                $"after {prefix}timeout={timeout} ms replication becomes asynchronous, and a failover may lose writes");
        }

        if (Array.Find([prefix + "wait_no_slave", prefix + "wait_no_replica"], name => value(name) == "OFF") is { } off)
        {
            yield return new(Weakness.LosesWrites, $"with {off}=OFF, writes do not wait for a disconnected replica");
        }
    }
}
