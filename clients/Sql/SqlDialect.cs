using System.Data.Common;
using Testbed.Operations;

namespace Testbed.Clients.Sql;

/// <param name="IsKey">True if the column alone is the primary key, or has a unique index.</param>
internal sealed record SqlColumn(string Name, string Type, bool IsKey)
{
    public override string ToString() => IsKey ? $"{Name} {Type} unique" : $"{Name} {Type}";
}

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

    /// <summary>
    /// The end of a query for <see cref="IsStandby"/> that makes a proxy send it to the primary, like a write.
    /// </summary>
    public virtual string AtPrimary => "";

    /// <summary>An expression like <see cref="IsStandby"/> that a proxy routes like any read.</summary>
    public virtual string IsReadOnly => IsStandby;

    /// <summary>An expression that explains why a node that is no standby rejects writes, or is NULL.</summary>
    public virtual string WhyReadOnly => "NULL";

    /// <summary>
    /// The start of a WHERE clause in a write. Like every other write of a dialect, the statement must fail on a
    /// read-only node, whatever the user's privileges.
    /// </summary>
    public virtual string WhereWritable => "WHERE";

    /// <summary>The driver's private fields that lead from an open connection to its socket.</summary>
    public abstract string[] FieldsToSocket { get; }

    /// <summary>The dialect with an application's writes, which leave it to a read-only node to refuse them.</summary>
    public virtual SqlDialect Plain => this;

    /// <summary>The statement that commits a transaction with writes.</summary>
    public virtual string CommitWrites => "COMMIT";

    public abstract string CreateTable { get; }

    /// <summary>
    /// A query for the columns of an existing table, in their order: the name, the type, and the word "unique" if the
    /// column alone is a key. It returns no rows if there is no table.
    /// </summary>
    public abstract string Columns { get; }

    /// <summary>The statement that inserts a key and a value, or replaces the value.</summary>
    public abstract string Put { get; }

    /// <summary>The statement that inserts a key and a value, or changes no row if the key exists.</summary>
    public abstract string PutIfAbsent { get; }

    /// <summary>The statement that inserts a key and a value, or appends to the value.</summary>
    public abstract string Append { get; }

    /// <summary>Returns the statement <see cref="Put"/> with further rows, each preceded by a comma.</summary>
    public abstract string PutMany(string moreRows);

    /// <summary>Inserts new records with the database's bulk protocol. Returns false if it inserted none.</summary>
    public virtual Task<bool> TryCopyAsync(SqlSession session, IReadOnlyList<KvEntry> records) =>
        Task.FromResult(false);

    /// <summary>Returns the statement that begins a transaction.</summary>
    public abstract string Begin(string level);

    /// <summary>Returns a source of connections that does not pool them.</summary>
    public abstract DbDataSource CreateSource(string node, ExternalClientOptions options, ClientSecurity security);

    /// <summary>Configures a new session. Returns false if it may not keep its prepared statements.</summary>
    public abstract Task<bool> SetUpAsync(SqlSession session, ExternalClientOptions options, CancellationToken cancel);

    public abstract Task<NodeSurvey> SurveyAsync(SqlSession session, CancellationToken cancel);

    /// <summary>Returns the number of further connections that the server would grant this user.</summary>
    public abstract Task<long> FreeConnectionsAsync(SqlSession session, CancellationToken cancel);

    /// <summary>A query for the port from which the server sees the session come, as text.</summary>
    public abstract string ClientPort { get; }

    /// <summary>Returns true for a pooler that <see cref="SetUpAsync"/> may not notice.</summary>
    public abstract Task<bool> IsPoolerAsync(SqlSession session, CancellationToken cancel);

    /// <summary>Returns true if the client can use a table with these columns.</summary>
    public abstract bool Fits(IReadOnlyList<SqlColumn> columns);

    public abstract bool IsMissingTable(DbException error);

    public abstract StoreFault FaultOf(Exception exception);

    /// <summary>Returns what an error says about the fact that a query asked for.</summary>
    public abstract Gap GapOf(DbException error);

    /// <summary>Returns the reason for an abort, or null if the error is not a transaction conflict.</summary>
    public abstract string? WhyAborted(DbException error);
}
