using Testbed.Clients.Sql;
using Testbed.Operations;

namespace Testbed.Clients.Postgres;

/// <summary>Reads the settings on which PostgreSQL's guarantees depend. Any user may read them.</summary>
internal static class PostgresSurvey
{
    // Archivers and backups also have WAL senders, but never replay. An ordinary user sees only a sender's name.
    public const string FromStandbys = """
        FROM pg_stat_replication
        WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE active_pid = pid AND slot_type = 'logical')
          AND CASE WHEN state IS NULL THEN application_name !~ '^(pg_receive|pg_basebackup|barman_|wal-g|pghoard)'
            ELSE replay_lsn IS NOT NULL END
        """;

    // The start time identifies a server, since a promoted standby keeps its former primary's system identifier.
    private const string Query = $"""
        SELECT current_setting('transaction_read_only'), extract(epoch FROM pg_postmaster_start_time())::text,
          current_setting('fsync'), current_setting('synchronous_commit'), current_setting('synchronous_standby_names'),
          count(*), coalesce(bool_and(sync_state = 'async'), false), current_setting('default_transaction_isolation')
        {FromStandbys}
        """;

    public static async Task<NodeSurvey> ReadAsync(SqlSession session, CancellationToken cancel)
    {
        var result = await session.RunAsync(Query, [], cancel);
        if (result.Rows is not
            [["off", string started, var fsync, var commit, var names, long standbys, bool areAsync, string isolation]])
        {
            return new NodeSurvey(null, []);
        }

        List<Caveat> caveats = [];
        var level = Durability.Fsync;
        if (fsync is "off")
        {
            level = Durability.Os;
            caveats.Add(new(Weakness.LosesWrites, "with fsync=off, a power failure may lose writes"));
        }

        if (commit is "off")
        {
            level = Durability.Memory;
            caveats.Add(new(Weakness.LosesWrites, "with synchronous_commit=off, a crash may lose writes"));
        }
        else if (standbys > 0 && WhyAsynchronous(commit, names, areAsync) is { } cause)
        {
            caveats.Add(new(Weakness.LosesWrites, cause + ", a failover may lose writes"));
        }

        return new NodeSurvey(started, caveats)
        {
            Level = level, Members = 1 + (int)standbys, Following = (int)standbys,
            NeedsReplicas = commit is not "off" && WhyAsynchronous(commit, names, areAsync) is null,
            Usual = DefaultIsolation.Of(isolation),
        };
    }

    private static string? WhyAsynchronous(object commit, object names, bool areAsync) => (commit, names) switch
    {
        ("local", _) => "with synchronous_commit=local",
        (_, "") => "without synchronous_standby_names",
        _ => areAsync ? "since synchronous_standby_names names no standby" : null,
    };
}
