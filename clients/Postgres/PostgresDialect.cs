using System.Data.Common;
using Npgsql;
using Testbed.Clients.Sql;
using Testbed.Operations;

namespace Testbed.Clients.Postgres;

/// <summary>PostgreSQL, through Npgsql.</summary>
internal sealed class PostgresDialect : SqlDialect
{
    private const string Insert = "INSERT INTO testbed_kv VALUES (?, ?) ON CONFLICT (k) DO ";

    // An ordinary user sees every session's user and database, but not its type. Background processes have no database.
    private const string FreeConnections = """
        SELECT least(
          current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
            - coalesce(current_setting('reserved_connections', true)::int, 0)
            - (SELECT count(*) FROM pg_stat_activity WHERE datname IS NOT NULL),
          (SELECT rolconnlimit - (SELECT count(*) FROM pg_stat_activity WHERE usename = session_user)
            FROM pg_roles WHERE rolname = session_user AND rolconnlimit >= 0 AND NOT rolsuper),
          (SELECT datconnlimit - (SELECT count(*) FROM pg_stat_activity WHERE datname = current_database())
            FROM pg_database WHERE datname = current_database() AND datconnlimit >= 0))
        """;

    public override IReadOnlyList<string> Settings => PostgresLogin.Settings;

    public override bool IsMultiPrimary => false;

    // Pgpool-II sends a query to the primary if it calls a volatile function. This one is, but current_setting is not.
    public override string IsStandby => "pg_is_in_recovery()";

    public override string IsReadOnly => "current_setting('transaction_read_only') = 'on'";

    public override string WhyReadOnly =>
        "CASE current_setting('transaction_read_only') WHEN 'on' THEN 'default_transaction_read_only is on' END";

    public override string CreateTable => "CREATE TABLE IF NOT EXISTS testbed_kv (k bytea PRIMARY KEY, v bytea NOT NULL)";

    public override string Columns => """
        SELECT attname::text, format_type(atttypid, atttypmod), CASE WHEN EXISTS (SELECT 1 FROM pg_index
          WHERE indrelid = attrelid AND indisunique AND indnkeyatts = 1 AND indkey[0] = attnum) THEN 'unique' END
        FROM pg_attribute JOIN pg_class ON pg_class.oid = attrelid
        WHERE attrelid = to_regclass('testbed_kv') AND relkind IN ('r', 'p') AND attnum > 0 AND NOT attisdropped
        ORDER BY attnum
        """;

    public override string ClientPort => "SELECT inet_client_port()::text";

    public override string Put => Insert + "UPDATE SET v = excluded.v";

    public override string PutIfAbsent => Insert + "NOTHING";

    public override string Append => Insert + "UPDATE SET v = testbed_kv.v || excluded.v";

    public override string PutMany(string moreRows) =>
        $"INSERT INTO testbed_kv VALUES (?, ?){moreRows} ON CONFLICT (k) DO UPDATE SET v = excluded.v";

    public override Task<bool> TryCopyAsync(SqlSession session, IReadOnlyList<KvEntry> records) =>
        PostgresCopy.TryInsertAsync((NpgsqlConnection)session.Connection, records);

    public override string Begin(string level) => $"BEGIN ISOLATION LEVEL {level}";

    public override StoreFault FaultOf(Exception exception) => PostgresFaults.Of(exception);

    public override Gap GapOf(DbException error) => PostgresFaults.GapOf(error);

    public override string? WhyAborted(DbException error) =>
        error is PostgresException known ? PostgresFaults.WhyAborted(known) : null;

    // An insert gives further columns their defaults.
    public override bool Fits(IReadOnlyList<SqlColumn> columns) =>
        columns is [("k", "bytea", true), ("v", "bytea", false), ..];

    public override bool IsMissingTable(DbException error) => error.SqlState == PostgresErrorCodes.UndefinedTable;

    public override Task<NodeSurvey> SurveyAsync(SqlSession session, CancellationToken cancel) =>
        PostgresSurvey.ReadAsync(session, cancel);

    public override async Task<long> FreeConnectionsAsync(SqlSession session, CancellationToken cancel) =>
        (long)(await session.RunAsync(FreeConnections, [], cancel)).Rows[0][0];

    public override Task<bool> IsPoolerAsync(SqlSession session, CancellationToken cancel)
    {
        var connection = (NpgsqlConnection)session.Connection;
        return PgpoolProbe.IsAtAsync(connection.Host!, connection.Port, cancel);
    }

    /// <summary>
    /// Detects a pooler by the process id that it makes up for the login (pgbouncer/pgbouncer#945). It may pass each
    /// request to another server process, where the name of a prepared statement means a different statement.
    /// </summary>
    public override async Task<bool> SetUpAsync(
        SqlSession session, ExternalClientOptions options, CancellationToken cancel)
    {
        session.Translate = NumberParameters;
        var process = await session.RunAsync("SELECT pg_backend_pid()::bigint", [], cancel);
        return process.Rows is [[long id]] && id == ((NpgsqlConnection)session.Connection).ProcessID;
    }

    public override string[] FieldsToSocket => ["<Connector>k__BackingField", "_socket"];

    public override DbDataSource CreateSource(string node, ExternalClientOptions options, ClientSecurity security) =>
        PostgresLogin.CreateSource(node, options, security);

    /// <summary>Replaces the question marks with $1, $2 and so on.</summary>
    private static string NumberParameters(string sql) =>
        string.Concat(sql.Split('?').Select((text, number) => number == 0 ? text : $"${number}{text}"));
}
