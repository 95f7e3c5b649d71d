using System.Data.Common;
using System.Globalization;
using System.Text.RegularExpressions;
using MySqlConnector;
using Testbed.Clients.Connections;
using Testbed.Clients.Sql;

namespace Testbed.Clients.MySql;

/// <summary>MySQL, MariaDB and Galera, through MySqlConnector. That driver never retries a statement.</summary>
/// <param name="checksRole">False if an administrator's writes may succeed on a read-only node.</param>
internal sealed partial class MySqlDialect(bool checksRole = true) : SqlDialect
{
    private const string SessionSetting = "session";

    // Each variable is a number or a word, depending on the server's version. Aurora's readers set only the second.
    public const string ReadOnly =
        "(CONCAT(@@read_only) NOT IN ('0', 'OFF') OR CONCAT(@@innodb_read_only) NOT IN ('0', 'OFF'))";

    // The session's max_user_connections is the account's limit, or 0. A user without PROCESS sees only its own
    // threads.
    private const string Connections = """
        SELECT 'all', CONCAT(@@max_connections) UNION ALL SELECT 'user', CONCAT(@@max_user_connections) UNION ALL
        SELECT 'own', CONCAT(COUNT(*)) FROM information_schema.processlist WHERE user = SUBSTRING_INDEX(USER(), '@', 1);
        SHOW GLOBAL STATUS LIKE 'Threads_connected'
        """;

    /// <summary>
    /// An expression that is true, or fails its statement with an overflow if the node is read-only. The server itself
    /// exempts administrators from read_only.
    /// </summary>
    private const string Writable = $"~0 + ({ReadOnly})";

    /// <summary>
    /// Makes one statement on a Galera node of MariaDB wait for the writes that other nodes acknowledged. The load
    /// keeps the server's setting, but the final read must not mistake a late node for lost writes.
    /// </summary>
    private const string CaughtUp = "SET STATEMENT wsrep_sync_wait = 1 FOR ";

    private const string CheckedRow = $"INTO testbed_kv VALUES (IF({Writable}, ?, NULL), ?)";
    private const string PlainRow = "INTO testbed_kv VALUES (?, ?)";
    private const string OrUpdate = " ON DUPLICATE KEY UPDATE v = ";

    private readonly string _row = checksRole ? CheckedRow : PlainRow;

    public override IReadOnlyList<string> Settings => [SessionSetting, .. TlsVersions.Settings];

    public override bool IsMultiPrimary => true;

    public override string IsStandby => ReadOnly;

    // ProxySQL's usual rules and MaxScale send any other SELECT to a replica. This locks no row of a subquery.
    public override string AtPrimary => " FOR UPDATE";

    public override string WhereWritable => checksRole ? $"WHERE {Writable} AND" : base.WhereWritable;

    public override string[] FieldsToSocket => ["m_session", "m_socket"];

    public override SqlDialect Plain => new MySqlDialect(checksRole: false);

    public override string CommitWrites => checksRole ? $"SELECT {Writable}; COMMIT" : base.CommitWrites;

    public override string CreateTable =>
        "CREATE TABLE IF NOT EXISTS testbed_kv (k VARBINARY(3072) PRIMARY KEY, v LONGBLOB NOT NULL) ENGINE = InnoDB";

    public override string Columns => """
        SELECT LOWER(CAST(column_name AS CHAR)), CAST(column_type AS CHAR), CASE WHEN column_name IN (
          SELECT MIN(column_name) FROM information_schema.statistics
          WHERE table_schema = DATABASE() AND table_name = 'testbed_kv' AND non_unique = 0
          GROUP BY index_name HAVING COUNT(*) = 1) THEN 'unique' END
        FROM information_schema.columns
        WHERE table_schema = DATABASE() AND table_name = 'testbed_kv' AND extra NOT LIKE '%INVISIBLE%'
        ORDER BY ordinal_position
        """;

    public override string ClientPort =>
        "SELECT SUBSTRING_INDEX(host, ':', -1) FROM information_schema.processlist WHERE id = CONNECTION_ID()";

    public override string Put => field ??= PutMany("");

    public override string PutIfAbsent => field ??= $"INSERT IGNORE {_row}";

    public override string Append => field ??= $"INSERT {_row}{OrUpdate}CONCAT(v, VALUES(v))";

    // The check in the first row fails the whole statement on a read-only node.
    public override string PutMany(string moreRows) => $"INSERT {_row}{moreRows}{OrUpdate}VALUES(v)";

    public override string Begin(string level) => $"SET TRANSACTION ISOLATION LEVEL {level}; START TRANSACTION";

    public override Gap GapOf(DbException error) => MySqlFaults.GapOf(error);

    public override StoreFault FaultOf(Exception exception) => MySqlFaults.Of(exception);

    public override string? WhyAborted(DbException error) => MySqlFaults.WhyAborted(error);

    public override bool Fits(IReadOnlyList<SqlColumn> columns) =>
        columns is [("k", _, true), ("v", _, false)] && columns.All(column => BytesType().IsMatch(column.Type));

    public override bool IsMissingTable(DbException error) => error is MySqlException { Number: MySqlFaults.NoTable };

    public override Task<NodeSurvey> SurveyAsync(SqlSession session, CancellationToken cancel) =>
        MySqlSurvey.ReadAsync(session, cancel);

    public override async Task<long> FreeConnectionsAsync(SqlSession session, CancellationToken cancel)
    {
        var result = await session.RunAsync(Connections, [], cancel);
        var counts = result.Rows.ToDictionary(
            row => (string)row[0], row => long.Parse((string)row[1], CultureInfo.InvariantCulture));
        var free = counts["all"] - counts["Threads_connected"];
        return counts["user"] > 0 ? Math.Min(free, counts["user"] - counts["own"]) : free;
    }

    /// <summary>
    /// Detects a pooler by the connection id that it makes up for the login. ProxySQL would answer a plain query for
    /// that id itself (sysown/proxysql#1797).
    /// </summary>
    public override async Task<bool> IsPoolerAsync(SqlSession session, CancellationToken cancel)
    {
        var greeted = unchecked((uint)((MySqlConnection)session.Connection).ServerThread);
        var actual = await session.RunAsync("SELECT CONCAT(CONNECTION_ID() % 4294967296)", [], cancel);
        return actual.Rows is [[string id]] && id != greeted.ToString(CultureInfo.InvariantCulture);
    }

    public override async Task<bool> SetUpAsync(
        SqlSession session, ExternalClientOptions options, CancellationToken cancel)
    {
        List<string> assignments = [];
        assignments.AddRange(options.Settings.GetValueOrDefault(SessionSetting) is [_, ..] own ? [own] : []);

        // Without autocommit, an acknowledged write might never be committed.
        assignments.Add("autocommit = 1");

        // After two statements in one request, a proxy may keep all of the session's reads at the primary.
        await session.RunAsync($"SET {string.Join(", ", assignments)}", [], cancel);
        var log = await session.RunAsync($"SELECT @@binlog_format, CONCAT(@@global.server_id){AtPrimary}", [], cancel);
        if (log.Rows is [["STATEMENT", string id]])
        {
            // In this format read-only replicas execute our statements too, and a failure would stop replication.
            session.Translate = sql =>
                sql.Replace(Writable, $"~0 + ({ReadOnly} AND @@global.server_id = {id})", StringComparison.Ordinal);
        }

        if (options.IsAttached && session.Connection.ServerVersion.Contains("MariaDB", StringComparison.Ordinal)
            && await session.RunAsync("SHOW VARIABLES LIKE 'wsrep_on'", [], cancel) is { Rows: [[_, "ON"]] })
        {
            var plain = session.Translate;
            session.Translate = sql => plain(sql.EndsWith(AtPrimary, StringComparison.Ordinal) ? CaughtUp + sql : sql);
        }

        return true;
    }

    public override DbDataSource CreateSource(string node, ExternalClientOptions options, ClientSecurity security)
    {
        if (options.Settings.GetValueOrDefault(SessionSetting) is [_, ..] own)
        {
            CheckSession(own);
        }

        var server = HostAndPort.Parse(node, 3306);
        var settings = new MySqlConnectionStringBuilder
        {
            Server = server.Host,
            Port = (uint)server.Port,
            ServerRedirectionMode = MySqlServerRedirectionMode.Disabled,
            UserID = security.User ?? "root",
            Password = security.Password ?? "",
            Database = options.Settings.GetValueOrDefault(RoutingClient.DatabaseSetting, "test"),

            // The driver calls our certificate check only in these modes.
            SslMode = security switch
            {
                { UsesTls: true } => MySqlSslMode.Required,
                { PrefersTls: true } => MySqlSslMode.Preferred,
                _ => MySqlSslMode.Disabled,
            },
            TlsVersion = security.Versions == default ? "" : security.Versions.ToString(),

            // MySQL 8 needs this for a login without TLS.
            AllowPublicKeyRetrieval = true,
            Pooling = false,
            AllowUserVariables = true,
            AutoEnlist = false,

            // Count matched rows, so that a compare-and-set to the same value succeeds.
            UseAffectedRows = false,
            DefaultCommandTimeout = 0,

            // At a timeout, close the connection. KILL QUERY might reach another server, and hit somebody else's query.
            CancellationTimeout = -1,
            Keepalive = 5,
        };
        var builder = new MySqlDataSourceBuilder(settings.ConnectionString)
            .UseRemoteCertificateValidationCallback(security.Trusts);

        // The driver's handshake fails if this callback supplies no certificate.
        if (security.ClientCertificates.Length > 0)
        {
            builder.UseClientCertificatesCallback(certificates =>
            {
                certificates.AddRange(security.ClientCertificates);
                return ValueTask.CompletedTask;
            });
        }

        return builder.Build();
    }

    private static void CheckSession(string text)
    {
        if (Assignments().Match(text + ",") is not { Success: true, Groups: var groups })
        {
            throw new ExternalClientException(
                $"the client setting '{SessionSetting}' must list session variables, as in a=1,b='x'; got '{ErrorPhrases.Printable(text)}'");
        }

        foreach (var (name, value) in groups["name"].Captures.Zip(groups["value"].Captures))
        {
            var isOn = value.Value.Trim('\'').ToUpperInvariant() is "1" or "ON" or "TRUE";
            if (name.Value.Equals("autocommit", StringComparison.OrdinalIgnoreCase) && !isOn)
            {
                throw new ExternalClientException(
                    "the client cannot turn 'autocommit' off, because its writes would never be committed; "
                    + "remove it from the session variables");
            }
        }
    }

    [GeneratedRegex(@"\A( *(?<name>\w+) *= *(?<value>-?[\w.]+|'[^'\\]*') *,)+\z")]
    private static partial Regex Assignments();

    // BINARY would pad its values, and the types for text compare them by a collation.
    [GeneratedRegex(@"\A(varbinary|(tiny|medium|long)?blob)", RegexOptions.IgnoreCase)]
    private static partial Regex BytesType();
}
