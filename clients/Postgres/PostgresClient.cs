using Npgsql;
using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Clients.Postgres;

/// <summary>
/// A PostgreSQL client that stores its keys in one table. Only replica reads go to standbys, even in a pinned client,
/// because a standby cannot guarantee that a read sees every commit.
/// </summary>
internal sealed partial class PostgresClient : RoutingClient
{
    private const string DatabaseSetting = "database";
    private const string PoolSetting = "pool_size";
    private const string OptionsSetting = "options";
    private const string Insert = "INSERT INTO testbed_kv VALUES ($1, $2) ON CONFLICT (k) DO ";

    // Reads use a separate connection pool, because writes that are waiting for a standby could exhaust a shared one.
    private readonly NpgsqlDataSource[] _reads;
    private readonly NpgsqlDataSource[] _writes;
    private readonly string _level;

    public PostgresClient(ExternalClientOptions options)
        : base(options)
    {
        var security = new ClientSecurity(options);
        _level = LevelOf(options);
        _reads = [.. options.Nodes.Select(node => Pool(node, options, security))];
        _writes = [.. options.Nodes.Select(node => Pool(node, options, security))];
        Search();
    }

    public static IReadOnlyList<string> Settings { get; } =
    [
        DatabaseSetting, PoolSetting, IsolationSetting, OptionsSetting, ExternalClientOptions.ReplicaReadsSetting,
        .. ClientSecurity.Settings,
    ];

    protected override string NoServer => "no primary";

    protected override bool NodesForward => false;

    protected override StoreFault FaultOf(Exception exception) => PostgresFaults.Of(exception);

    protected override async Task<bool> ServesAsync(int node, CancellationToken cancel)
    {
        const string Look = "SELECT pg_is_in_recovery(), to_regclass('testbed_kv') IS NULL";
        const string Create = "CREATE TABLE IF NOT EXISTS testbed_kv (k bytea PRIMARY KEY, v bytea NOT NULL)";
        var (_, row) = await RunAsync(_reads[node], Look, [], null, cancel).ConfigureAwait(false);
        if (row is [false, true])
        {
            await RunAsync(_writes[node], Create, [], null, cancel).ConfigureAwait(false);
        }

        return row is [false, _];
    }

    protected override async Task<(ClientAnswer? Answer, StoreFault? Fault)> SendAsync(
        int node, StoreCall call, CancellationToken cancel)
    {
        if (call.Kind == RequestKind.Transaction)
        {
            return await TransactAsync(node, call, cancel).ConfigureAwait(false);
        }

        if (call.Kind == RequestKind.Get)
        {
            const string Get = "SELECT pg_is_in_recovery(), (SELECT v FROM testbed_kv WHERE k = $1)";
            var (_, row) = await RunAsync(_reads[node], Get, [call.Key], null, cancel).ConfigureAwait(false);
            return row[0] is true && !call.ReadsReplica ? (null, PostgresFaults.Standby)
                : row[1] is byte[] value ? (new ClientAnswer(Outcome.Ok) { Value = value, Node = node }, null)
                : (new ClientAnswer(Outcome.NotFound) { Node = node }, null);
        }

        (string Sql, byte[][] Values) write = call switch
        {
            { Kind: RequestKind.Put } => (Insert + "UPDATE SET v = excluded.v", [call.Key, call.Value]),
            { Kind: RequestKind.Delete } => ("DELETE FROM testbed_kv WHERE k = $1", [call.Key]),
            { Expected: null } => (Insert + "NOTHING", [call.Key, call.Value]),
            _ => ("UPDATE testbed_kv SET v = $2 WHERE k = $1 AND v = $3", [call.Key, call.Value, call.Expected]),
        };
        var (changed, _) = await RunAsync(_writes[node], write.Sql, write.Values, call, cancel).ConfigureAwait(false);
        var isRefused = call.Kind == RequestKind.CompareAndSet && changed == 0;
        return (new ClientAnswer(isRefused ? Outcome.PreconditionFailed : Outcome.Ok) { Node = node }, null);
    }

    protected override async ValueTask ReleaseAsync()
    {
        foreach (var pool in _reads.Concat(_writes))
        {
            await pool.DisposeAsync().ConfigureAwait(false);
        }

        await base.ReleaseAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// Runs one statement. After a timeout, the statement keeps running on the server. Cancelling it would end its wait
    /// for a standby and report an unreplicated commit as a success (SyncRepWaitForLSN in syncrep.c).
    /// </summary>
    private static async Task<(int Changed, object[] Row)> RunAsync(
        NpgsqlDataSource pool, string sql, byte[][] values, StoreCall? write, CancellationToken cancel)
    {
        var connection = await pool.OpenConnectionAsync(cancel).ConfigureAwait(false);
        write?.IsWritten = true;
        var statement = ExecuteAsync(connection, sql, values);
        _ = ReleaseAfterAsync(statement, connection);
        return await statement.WaitAsync(cancel).ConfigureAwait(false);
    }

    private static async Task ReleaseAfterAsync(Task statement, NpgsqlConnection connection)
    {
        await statement.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await connection.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task<(int Changed, object[] Row)> ExecuteAsync(
        NpgsqlConnection connection, string sql, byte[][] values)
    {
        using var command = new NpgsqlCommand(sql, connection);
        foreach (var value in values)
        {
            command.Parameters.Add(new NpgsqlParameter<byte[]> { TypedValue = value });
        }

        using var reader = await command.ExecuteReaderAsync().ConfigureAwait(false);
        var row = new object[reader.FieldCount];
        if (await reader.ReadAsync().ConfigureAwait(false))
        {
            reader.GetValues(row);
        }

        // Read to the end, because the server commits after it sends the statement's result. Simply disposing the
        // reader would hide an error during the commit.
        await reader.NextResultAsync().ConfigureAwait(false);
        return (reader.RecordsAffected, row);
    }

    /// <summary>
    /// Returns the session options. By default Npgsql uses PGOPTIONS, which could silently disable synchronous commit,
    /// so a harmless option overrides it. That option is sent only if PGOPTIONS is set, because connection poolers may
    /// reject all options.
    /// </summary>
    private static string? SessionOptions(ExternalClientOptions options)
    {
        if (options.Settings.GetValueOrDefault(OptionsSetting) is { Length: > 0 } given)
        {
            return given;
        }

        return Environment.GetEnvironmentVariable("PGOPTIONS") is { Length: > 0 } ? "-c application_name=testbed" : null;
    }

    private static NpgsqlDataSource Pool(string node, ExternalClientOptions options, ClientSecurity security)
    {
        var builder = new NpgsqlSlimDataSourceBuilder(new NpgsqlConnectionStringBuilder
        {
            Host = node,
            Username = security.User ?? "postgres",
            Password = security.Password,
            Database = options.Settings.GetValueOrDefault(DatabaseSetting),
            Options = SessionOptions(options),
            SslMode = security.UsesTls ? SslMode.VerifyFull : SslMode.Disable,
            GssEncryptionMode = GssEncryptionMode.Disable,
            MaxPoolSize = CountOf(options, PoolSetting) ?? 16,
            MaxAutoPrepare = 8,
            NoResetOnClose = true,

            // A command timeout would cancel the statement on the server; see RunAsync.
            CommandTimeout = 0,
            TcpKeepAliveTime = 5,
        }.ConnectionString);
        return builder.EnableTransportSecurity().UseSslClientAuthenticationOptionsCallback(security.Configure)
            .ConfigureTypeLoading(types => types.EnableTypeLoading(false)).Build();
    }
}
