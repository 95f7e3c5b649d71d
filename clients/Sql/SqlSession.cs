using System.Data.Common;
using System.Globalization;
using System.Net.Sockets;
using Testbed.Clients.Connections;
using Testbed.Transport;

namespace Testbed.Clients.Sql;

internal readonly record struct SqlResult(int Changed, List<object[]> Rows)
{
    /// <summary>True if the first column, which must be <see cref="SqlDialect.IsStandby"/>, is true.</summary>
    public bool IsFromStandby => Convert.ToBoolean(Rows[0][0], CultureInfo.InvariantCulture);
}

/// <summary>
/// A connection with its prepared commands, borrowed from a pool for one request. After a timeout, a statement keeps
/// running on the server, and the session returns to the pool when it ends. Cancelling it would end PostgreSQL's wait
/// for a standby, and report an unreplicated commit as a success (SyncRepWaitForLSN in syncrep.c).
/// </summary>
internal sealed class SqlSession(SqlDialect dialect, DbConnection connection, PrimaryWatch primary) : PooledConnection
{
    private readonly Dictionary<string, DbCommand> _commands = [];
    private readonly Socket? _socket = PrivateFields.Read(connection, dialect.FieldsToSocket) as Socket;
    private Task _statement = Task.CompletedTask;

    // The start of the latest statement that reached a primary. Null if none has.
    private long? _confirmedAt;

    public DbConnection Connection => connection;

    /// <summary>True if statements with parameters are prepared on the server.</summary>
    public bool Prepares { get; set; }

    /// <summary>Adapts a statement with parameters to this session's driver and server.</summary>
    public Func<string, string> Translate { get; set; } = sql => sql;

    /// <summary>
    /// The time after which the driver closes the connection during a new statement, or 0 for never. Only the set-up
    /// has a limit, since nothing else can close a connection that a paused pooler holds.
    /// </summary>
    public int TimeoutSeconds { get; set; }

    /// <summary>True from the start of a transaction until its commit has succeeded.</summary>
    public bool IsInTransaction { get; set; }

    /// <summary>Sets whether statements continue on the socket event thread. Settling the session ends that.</summary>
    public void CompleteInline(bool isInline)
    {
        if (_socket is not null)
        {
            EventThread.Serves(_socket, isInline);
        }
    }

    public Task<SqlResult> RunAsync(string sql, object[] values, CancellationToken cancel) =>
        AwaitAsync(ExecuteAsync(sql, values), cancel);

    /// <summary>Returns false if the node is a standby. Asks only if its role is in doubt.</summary>
    public async ValueTask<bool> ReachesPrimaryAsync(CancellationToken cancel) =>
        primary.Trusts(_confirmedAt) || !await IsStandbyAsync(cancel);

    /// <summary>Runs a query that only a primary may serve. Call <see cref="ReachesPrimaryAsync"/> first.</summary>
    public async Task<SqlResult> ReadAtPrimaryAsync(string sql, object[] values, CancellationToken cancel)
    {
        var result = await RunAsync(sql, values, cancel);
        if (primary.TakeTurnToAsk())
        {
            // The read does not wait for the answer, but the session's return to the pool does.
            _statement = RoleAsync();
        }

        return result;
    }

    public async Task<bool> IsStandbyAsync(CancellationToken cancel) =>
        await AwaitAsync(RoleAsync(), cancel) is { IsStandby: true };

    /// <summary>Records that a statement which began at the given time has reached a primary.</summary>
    public void ConfirmPrimary(long begunAt)
    {
        _confirmedAt = begunAt;
        primary.Confirm(begunAt);
    }

    /// <summary>Waits for a statement that was just started on the connection.</summary>
    public Task<T> AwaitAsync<T>(Task<T> statement, CancellationToken cancel)
    {
        _statement = statement;
        return statement.WaitAsync(cancel);
    }

    /// <summary>Prepares a statement for values of the given types, without executing it.</summary>
    public Task PrepareAsync(string sql, object[] values) => _commands.ContainsKey(sql) ? Task.CompletedTask
        : AwaitAsync(CreateCommandAsync(sql, values), CancellationToken.None);

    public override async Task<bool> SettleAsync()
    {
        CompleteInline(false);
        await _statement.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (IsInTransaction || !_statement.IsCompletedSuccessfully)
        {
            _statement = ExecuteAsync(IsInTransaction ? "ROLLBACK" : "SELECT 1", []);
            await _statement.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            IsInTransaction = false;
        }

        return _statement.IsCompletedSuccessfully;
    }

    public override void Close() => _ = Task.Run(CloseAsync);

    protected override async Task<StoreFault?> AskRoleAsync()
    {
        var askedAt = primary.Now;
        var question = $"SELECT {dialect.IsStandby}, {dialect.WhyReadOnly}{dialect.AtPrimary}";
        var role = await RunAsync(question, [], CancellationToken.None);
        if (role.IsFromStandby)
        {
            primary.Doubt();
            return SqlClient.Standby;
        }

        ConfirmPrimary(askedAt);
        return role.Rows[0][1] is not string why ? null : new StoreFault("the node is read-only")
        {
            IsReadOnly = true, Words = why, Mistake = $"is read-only, because {why}; use a writable database",
        };
    }

    private async Task CloseAsync()
    {
        await _statement.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await connection.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<SqlResult> ExecuteAsync(string sql, object[] values)
    {
        if (!_commands.TryGetValue(sql, out var command))
        {
            command = await CreateCommandAsync(sql, values);
        }

        for (var i = 0; i < values.Length; i++)
        {
            command.Parameters[i].Value = values[i];
        }

        await using var reader = await command.ExecuteReaderAsync();
        List<object[]> rows = [];

        // Read to the end, because PostgreSQL commits after it sends the statement's result. Simply disposing the
        // reader would hide an error during the commit.
        do
        {
            while (await reader.ReadAsync())
            {
                var row = new object[reader.FieldCount];
                reader.GetValues(row);
                rows.Add(row);
            }
        }
        while (await reader.NextResultAsync());
        return new SqlResult(reader.RecordsAffected, rows);
    }

    private async Task<DbCommand> CreateCommandAsync(string sql, object[] values)
    {
        var command = connection.CreateCommand();
        command.CommandTimeout = TimeoutSeconds;
        command.CommandText = values.Length > 0 ? Translate(sql) : sql;
        foreach (var value in values)
        {
            var parameter = command.CreateParameter();
            parameter.Value = value;
            command.Parameters.Add(parameter);
        }

        if (Prepares && values.Length > 0)
        {
            await command.PrepareAsync();
        }

        _commands[sql] = command;
        return command;
    }
}
