using System.Data.Common;

namespace Testbed.Clients.Sql;

internal readonly record struct SqlResult(int Changed, List<object[]> Rows);

/// <summary>
/// A connection with its prepared commands, borrowed from a pool for one request. After a timeout, a statement keeps
/// running on the server, and the session returns to the pool when it ends. Cancelling it would end PostgreSQL's wait
/// for a standby, and report an unreplicated commit as a success (SyncRepWaitForLSN in syncrep.c).
/// </summary>
internal sealed class SqlSession(SqlPool pool, DbConnection connection) : IDisposable
{
    private readonly Dictionary<string, DbCommand> _commands = [];
    private Task _statement = Task.CompletedTask;

    public DbConnection Connection => connection;

    public long OpenedAt { get; } = TimeProvider.System.GetTimestamp();

    /// <summary>True if statements with parameters are prepared on the server.</summary>
    public bool Prepares { get; set; }

    /// <summary>Adapts a statement with parameters to this session's driver and server.</summary>
    public Func<string, string> Translate { get; set; } = sql => sql;

    /// <summary>The pool's limit against which the current request counts.</summary>
    public SemaphoreSlim? Permits { get; set; }

    /// <summary>True from the start of a transaction until its commit has succeeded.</summary>
    public bool IsInTransaction { get; set; }

    /// <summary>True if the connection must be closed after the current request.</summary>
    public bool IsRetired { get; set; }

    public Task<SqlResult> RunAsync(string sql, object[] values, CancellationToken cancel) =>
        AwaitAsync(ExecuteAsync(sql, values), cancel);

    /// <summary>Waits for a statement that was just started on the connection.</summary>
    public Task<T> AwaitAsync<T>(Task<T> statement, CancellationToken cancel)
    {
        _statement = statement;
        return statement.WaitAsync(cancel);
    }

    /// <summary>Returns the session to its pool, as soon as its statement and transaction have ended.</summary>
    public void Dispose() => _ = ReleaseAsync();

    public async Task CloseAsync()
    {
        await _statement.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await connection.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<SqlResult> ExecuteAsync(string sql, object[] values)
    {
        if (!_commands.TryGetValue(sql, out var command))
        {
            command = await CreateCommandAsync(sql, values).ConfigureAwait(false);
        }

        for (var i = 0; i < values.Length; i++)
        {
            command.Parameters[i].Value = values[i];
        }

        using var reader = await command.ExecuteReaderAsync().ConfigureAwait(false);
        List<object[]> rows = [];

        // Read to the end, because PostgreSQL commits after it sends the statement's result. Simply disposing the
        // reader would hide an error during the commit.
        do
        {
            while (await reader.ReadAsync().ConfigureAwait(false))
            {
                var row = new object[reader.FieldCount];
                reader.GetValues(row);
                rows.Add(row);
            }
        }
        while (await reader.NextResultAsync().ConfigureAwait(false));
        return new SqlResult(reader.RecordsAffected, rows);
    }

    private async Task<DbCommand> CreateCommandAsync(string sql, object[] values)
    {
        var command = connection.CreateCommand();
        command.CommandText = values.Length > 0 ? Translate(sql) : sql;
        foreach (var value in values)
        {
            var parameter = command.CreateParameter();
            parameter.Value = value;
            command.Parameters.Add(parameter);
        }

        if (Prepares && values.Length > 0)
        {
            await command.PrepareAsync().ConfigureAwait(false);
        }

        _commands[sql] = command;
        return command;
    }

    private async Task ReleaseAsync()
    {
        await _statement.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (IsInTransaction || !_statement.IsCompletedSuccessfully)
        {
            _statement = ExecuteAsync(IsInTransaction ? "ROLLBACK" : "SELECT 1", []);
            await _statement.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            IsInTransaction = false;
        }

        if (!_statement.IsCompletedSuccessfully)
        {
            // After a restart of the node, each of the other connections would fail one more request.
            pool.RetireAll(this);
        }

        pool.Return(this);
    }
}
