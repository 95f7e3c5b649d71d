using System.Data.Common;

namespace Testbed.Clients.Sql;

/// <summary>
/// The parts of <see cref="SqlClient"/> that depend on the database and its driver. Statements mark each parameter with
/// a question mark.
/// </summary>
internal abstract class SqlDialect
{
    /// <summary>The client settings that only this dialect has.</summary>
    public abstract IReadOnlyList<string> Settings { get; }

    /// <summary>True if several nodes may accept writes, so that a pinned client can stay with its node.</summary>
    public abstract bool IsMultiPrimary { get; }

    /// <summary>An expression that is true on a node that rejects writes.</summary>
    public abstract string IsStandby { get; }

    public abstract string CreateTable { get; }

    /// <summary>The statement that inserts a key and a value, or replaces the value.</summary>
    public abstract string Put { get; }

    /// <summary>The statement that inserts a key and a value, or changes no row if the key exists.</summary>
    public abstract string PutIfAbsent { get; }

    /// <summary>The statement that inserts a key and a value, or appends to the value.</summary>
    public abstract string Append { get; }

    /// <summary>Returns the statement that begins a transaction.</summary>
    /// <param name="access">Either <c>READ WRITE</c> or <c>READ ONLY</c>.</param>
    public abstract string Begin(string level, string access);

    public abstract DbDataSource CreatePool(string node, ExternalClientOptions options, ClientSecurity security);

    /// <summary>Sets a command's statement and parameters.</summary>
    public abstract Task BindAsync(DbCommand command, string sql, object[] values);

    public abstract StoreFault FaultOf(Exception exception);

    /// <summary>Returns the reason for an abort, or null if the error is not a transaction conflict.</summary>
    public abstract string? WhyAborted(DbException error);

    /// <summary>
    /// Ensures that the next user of a connection does not inherit an open transaction, unless the driver does so
    /// itself. Called after a failed request.
    /// </summary>
    public virtual Task RecoverAsync(DbConnection connection, DbDataSource pool) => Task.CompletedTask;
}
