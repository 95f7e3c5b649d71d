using System.Globalization;
using Testbed.Clients.Sql;

namespace Testbed.Clients.MySql;

/// <summary>Reads the variables on which the server's guarantees depend. Any user may read them.</summary>
internal static class MySqlSurvey
{
    // Unlike SELECT, SHOW skips the variables that a server does not have.
    private const string Query = """
        SHOW VARIABLES WHERE Variable_name IN ('read_only', 'hostname', 'port', 'datadir', 'server_id', 'wsrep_on',
          'wsrep_sync_wait', 'innodb_flush_log_at_trx_commit', 'log_bin', 'sync_binlog');
        SHOW GLOBAL STATUS WHERE Variable_name IN ('wsrep_cluster_state_uuid', 'Slaves_connected')
          OR Variable_name LIKE 'Rpl_semi_sync_%_status'
        """;

    public static async Task<NodeSurvey> ReadAsync(SqlSession session, CancellationToken cancel)
    {
        var result = await session.RunAsync(Query, [], cancel).ConfigureAwait(false);
        return Of(result.Rows.ToDictionary(row => (string)row[0], row => row[1] as string ?? ""));
    }

    public static NodeSurvey Of(IReadOnlyDictionary<string, string> variables)
    {
        string Value(string name) => variables.GetValueOrDefault(name, "");

        var isGalera = Value("wsrep_on") == "ON";
        var isWritable = Value("read_only") == "OFF";
        var isSemiSynchronous = variables.Any(
            each => each.Key.StartsWith("Rpl_semi_sync_", StringComparison.Ordinal) && each.Value == "ON");
        List<Caveat> caveats = [];
        if (!isGalera && !isSemiSynchronous && (!isWritable || Value("Slaves_connected") is not ("" or "0")))
        {
            caveats.Add(new(Weakness.LosesWrites, "with asynchronous replication, a failover may lose writes"));
        }

        if (!isWritable)
        {
            return new NodeSurvey(null, caveats);
        }

        if (Value("innodb_flush_log_at_trx_commit") is ("0" or "2") and var flush)
        {
            caveats.Add(new(Weakness.LosesWrites, $"with innodb_flush_log_at_trx_commit={flush}, a power failure may lose writes"));
        }

        if (isGalera)
        {
            caveats.Add(new(Weakness.WeakIsolation, "Galera does not certify the reads of a transaction"));

            // The three lowest bits cover SELECT, UPDATE and DELETE, and INSERT.
            if (int.TryParse(Value("wsrep_sync_wait"), CultureInfo.InvariantCulture, out var waits) && (waits & 7) != 7)
            {
                caveats.Add(new(Weakness.UnsafeReads, $"with wsrep_sync_wait={waits}, a statement may see stale data"));
            }

            return new NodeSurvey(Value("wsrep_cluster_state_uuid"), caveats);
        }

        // InnoDB makes a commit visible before it flushes its own log (trx_t::commit_state in trx0trx.cc).
        if (Value("log_bin") != "ON")
        {
            caveats.Add(new(Weakness.UnsafeReads, "without log_bin, a read may see a commit that a crash undoes"));
        }
        else if (Value("sync_binlog") is not "1" and var period)
        {
            // Recovery rolls back a prepared transaction that is missing from the binary log.
            caveats.Add(new(Weakness.LosesWrites, $"with sync_binlog={period}, a power failure may lose writes"));
        }

        return new NodeSurvey($"{Value("hostname")}:{Value("port")} {Value("server_id")} {Value("datadir")}", caveats);
    }
}
