using Testbed.Clients.Sql;

namespace Testbed.Clients.Postgres;

/// <summary>Reads the settings on which PostgreSQL's guarantees depend. Any user may read them.</summary>
internal static class PostgresSurvey
{
    // The start time identifies a server, since a promoted standby keeps its former primary's system identifier.
    private const string Query = """
        SELECT current_setting('transaction_read_only'), extract(epoch FROM pg_postmaster_start_time())::text,
          current_setting('fsync'), current_setting('synchronous_commit'), current_setting('synchronous_standby_names'),
          EXISTS (SELECT FROM pg_stat_replication WHERE NOT EXISTS
            (SELECT FROM pg_replication_slots WHERE active_pid = pid AND slot_type = 'logical'))
        """;

    public static async Task<NodeSurvey> ReadAsync(SqlSession session, CancellationToken cancel)
    {
        var result = await session.RunAsync(Query, [], cancel).ConfigureAwait(false);
        if (result.Rows is not [["off", string started, var fsync, var commit, var synchronous, bool hasStandbys]])
        {
            return new NodeSurvey(null, []);
        }

        List<Caveat> caveats = [];
        if (fsync is "off")
        {
            caveats.Add(new(Weakness.LosesWrites, "with fsync=off, a power failure may lose writes"));
        }

        if (commit is "off")
        {
            caveats.Add(new(Weakness.LosesWrites, "with synchronous_commit=off, a crash may lose writes"));
        }
        else if (hasStandbys && (commit is "local" || synchronous is ""))
        {
            var cause = commit is "local" ? "with synchronous_commit=local" : "without synchronous_standby_names";
            caveats.Add(new(Weakness.LosesWrites, cause + ", a failover may lose writes"));
        }

        return new NodeSurvey(started, caveats);
    }
}
