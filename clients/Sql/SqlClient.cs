using System.Data.Common;
using System.Globalization;
using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Clients.Sql;

/// <summary>
/// A client that stores its keys in one table of a SQL database. Only replica reads go to standbys, because a standby
/// cannot guarantee that a read sees every commit.
/// </summary>
internal sealed class SqlClient : RoutingClient, IBatchClient
{
    private const string IsolationSetting = "isolation";
    private const string RepeatableRead = "REPEATABLE READ";
    private const string Serializable = "SERIALIZABLE";
    private const string Select = "SELECT v FROM testbed_kv WHERE k = ?";

    private static readonly TimeSpan StandbyConnectionLifetime = TimeSpan.FromMilliseconds(250);

    private readonly SqlPool[] _pools;
    private readonly SqlDialect _dialect;
    private readonly string _level;
    private readonly string _get;
    private readonly string _scan;
    private readonly string _delete;
    private readonly string _swap;
    private volatile StoreFault? _fatal;

    public SqlClient(SqlDialect dialect, ExternalClientOptions options)
        : base(options)
    {
        _dialect = dialect;
        _level = LevelOf(options);
        _get = $"SELECT {dialect.IsStandby}, ({Select})";
        _scan = $"SELECT {dialect.IsStandby}, k, v FROM testbed_kv WHERE k >= ? ORDER BY k LIMIT ?";
        _delete = $"DELETE FROM testbed_kv {dialect.WhereWritable} k = ?";
        _swap = $"UPDATE testbed_kv SET v = ? {dialect.WhereWritable} k = ? AND v = ?";
        _pools = [.. options.Nodes.Select(node => new SqlPool(dialect, node, options, Pooled))];
        Search();
    }

    public static IReadOnlyList<string> Settings { get; } =
    [
        DatabaseSetting, PoolSetting, IsolationSetting, SqlPool.PrepareSetting,
        ExternalClientOptions.ReplicaReadsSetting, .. ClientSecurity.Settings,
    ];

    public static StoreFault Standby { get; } = new("the node is a standby", NothingDone: true) { IsStandby = true };

    public override string? Warning
    {
        get
        {
            if (_pools.Select(pool => pool.Refusal).FirstOrDefault(fault => fault is not null) is { } refusal)
            {
                return $"WARNING: the server refused connections ({Phrase(refusal.Reason, refusal.Words)}), so operations "
                    + $"waited for the open ones; raise its limit, or lower the client setting '{PoolSetting}'";
            }

            return !_pools.Any(pool => pool.AvoidsPreparing) ? null : "statements were not prepared, because the server is "
                + $"behind a pooler; if that keeps prepared statements, set the client setting '{SqlPool.PrepareSetting}' to 'true'";
        }
    }

    protected override string NoServer => "no primary";

    protected override bool NodesForward => _dialect.IsMultiPrimary;

    public override IEnumerable<Type> PrepareForFaults() => base.PrepareForFaults().Append(_dialect.GetType());

    protected override StoreFault FaultOf(Exception exception) => _dialect.FaultOf(exception);

    protected override async Task<bool> ServesAsync(int node, CancellationToken cancel)
    {
        using var session = await _pools[node].RentAsync(isRead: true, cancel).ConfigureAwait(false);
        var role = await session.RunAsync($"SELECT {_dialect.IsStandby}, {_dialect.WhyReadOnly}", [], cancel)
            .ConfigureAwait(false);
        if (IsFromStandby(role))
        {
            // After a failover, a new connection to the same address may reach the new primary.
            session.IsRetired = TimeProvider.System.GetElapsedTime(session.OpenedAt) > StandbyConnectionLifetime;
            return OnlyNode is not null;
        }

        if (role.Rows[0][1] is string why)
        {
            session.IsRetired = true;
            throw new StoreFaultException(new StoreFault("the node is read-only")
            {
                Words = why, Mistake = _pools.Length == 1 ? $"is read-only, because {why}; use a writable database" : null,
            });
        }

        try
        {
            // Read the table, because a Galera node without a quorum still responds to other queries.
            await session.RunAsync(_get, [Array.Empty<byte>()], cancel).ConfigureAwait(false);
        }
        catch (DbException error) when (_dialect.IsMissingTable(error))
        {
            await session.RunAsync(_dialect.CreateTable, [], cancel).ConfigureAwait(false);
        }

        return true;
    }

    protected override async Task<(ClientAnswer? Answer, StoreFault? Fault)> SendAsync(
        int node, StoreCall call, CancellationToken cancel)
    {
        if (_fatal is { } fatal)
        {
            return (null, fatal);
        }

        using var session = await _pools[node].RentAsync(call.IsRead, cancel).ConfigureAwait(false);
        var fault = Standby;
        try
        {
            ClientAnswer? answer = call.Kind switch
            {
                RequestKind.Get => await GetAsync(session, call, cancel).ConfigureAwait(false),
                RequestKind.Scan => await ScanAsync(session, call, cancel).ConfigureAwait(false),
                RequestKind.Transaction => await TransactAsync(session, call, cancel).ConfigureAwait(false),
                _ when call.Batch is not null =>
                    await SqlBatches.WriteAsync(_dialect, session, call, cancel).ConfigureAwait(false),
                _ => await WriteAsync(session, call, cancel).ConfigureAwait(false),
            };
            if (answer is { } found)
            {
                return (found with { Node = node }, null);
            }
        }
        catch (DbException error)
        {
            fault = FaultOf(error);
        }

        if (fault.IsStandby)
        {
            _pools[node].RetireAll(session);
        }
        else if (fault.IsFatal)
        {
            _fatal = fault;
            ReportFault($"n{node} {fault.Mistake}");
        }

        return (null, fault);
    }

    protected override ValueTask ReleaseAsync()
    {
        Array.ForEach(_pools, pool => pool.Dispose());
        return base.ReleaseAsync();
    }

    /// <summary>Reads a key. Returns null if the node is a standby that must not serve the read.</summary>
    private async Task<ClientAnswer?> GetAsync(SqlSession session, StoreCall call, CancellationToken cancel)
    {
        var result = await session.RunAsync(_get, [call.Key], cancel).ConfigureAwait(false);
        if (IsFromStandby(result) && !call.ReadsReplica)
        {
            return null;
        }

        var value = result.Rows[0][1] as byte[];
        return new ClientAnswer(value is null ? Outcome.NotFound : Outcome.Ok) { Value = value };
    }

    /// <summary>Reads a range of keys. Returns null if the node is a standby that must not serve the read.</summary>
    private async Task<ClientAnswer?> ScanAsync(SqlSession session, StoreCall call, CancellationToken cancel)
    {
        var result = await session.RunAsync(_scan, [call.Key, call.ScanLimit], cancel).ConfigureAwait(false);
        var isStandby = result.Rows.Count > 0
            ? IsFromStandby(result) : await IsStandbyAsync(session, cancel).ConfigureAwait(false);
        if (isStandby && !call.ReadsReplica)
        {
            return null;
        }

        var entries = result.Rows.ConvertAll(row => new KvEntry((byte[])row[1], (byte[])row[2]));
        return new ClientAnswer(Outcome.Ok) { Entries = entries };
    }

    private async Task<ClientAnswer> WriteAsync(SqlSession session, StoreCall call, CancellationToken cancel)
    {
        call.IsWritten = true;
        var statement = call switch
        {
            { Kind: RequestKind.Put } => session.RunAsync(_dialect.Put, [call.Key, call.Value], cancel),
            { Kind: RequestKind.Delete } => session.RunAsync(_delete, [call.Key], cancel),
            { Expected: null } => session.RunAsync(_dialect.PutIfAbsent, [call.Key, call.Value], cancel),
            _ => session.RunAsync(_swap, [call.Value, call.Key, call.Expected], cancel),
        };
        var result = await statement.ConfigureAwait(false);
        var isRefused = call.Kind == RequestKind.CompareAndSet && result.Changed == 0;
        return new ClientAnswer(isRefused ? Outcome.PreconditionFailed : Outcome.Ok);
    }

    /// <summary>
    /// Runs a transaction with one statement per step, as an application would. A failure before COMMIT is sent has no
    /// effect, because the session is rolled back. Returns null if the node is a standby that must not serve it.
    /// </summary>
    private async Task<ClientAnswer?> TransactAsync(SqlSession session, StoreCall call, CancellationToken cancel)
    {
        // Replica reads use at most REPEATABLE READ, because PostgreSQL's standbys do not support SERIALIZABLE. Never
        // request READ WRITE, which would override a server's read-only default.
        var level = call.ReadsReplica && _level == Serializable ? RepeatableRead : _level;
        var begin = $"{_dialect.Begin(level)}{(call.ReadsReplica ? " READ ONLY" : "")}; SELECT {_dialect.IsStandby}";
        try
        {
            session.IsInTransaction = true;
            if (IsFromStandby(await session.RunAsync(begin, [], cancel).ConfigureAwait(false)) && !call.ReadsReplica)
            {
                return null;
            }

            var steps = call.Steps.ToArray();
            foreach (var (i, step) in call.Steps.Index())
            {
                var key = ListText.KeyOf(step);
                if (step.Appended is { } value)
                {
                    await session.RunAsync(_dialect.Append, [key, ListText.Element(value)], cancel)
                        .ConfigureAwait(false);
                    continue;
                }

                var result = await session.RunAsync(Select, [key], cancel).ConfigureAwait(false);
                steps[i] = step with { Found = result.Rows is [[byte[] list]] ? ListText.Parse(list) : [] };
            }

            call.IsWritten = !call.IsRead;
            await session.RunAsync(call.IsRead ? "COMMIT" : _dialect.CommitWrites, [], cancel).ConfigureAwait(false);
            session.IsInTransaction = false;
            return new ClientAnswer(Outcome.Ok) { Steps = steps };
        }
        catch (DbException error) when (_dialect.WhyAborted(error) is { } reason)
        {
            return new ClientAnswer(Outcome.Aborted, reason);
        }
    }

    private async Task<bool> IsStandbyAsync(SqlSession session, CancellationToken cancel) =>
        IsFromStandby(await session.RunAsync("SELECT " + _dialect.IsStandby, [], cancel).ConfigureAwait(false));

    private static bool IsFromStandby(SqlResult result) =>
        Convert.ToBoolean(result.Rows[0][0], CultureInfo.InvariantCulture);

    /// <summary>
    /// Returns the configured isolation level. The default is the SQL level that corresponds to the isolation guarantee
    /// being checked.
    /// </summary>
    private static string LevelOf(ExternalClientOptions options)
    {
        var said = options.Settings.GetValueOrDefault(IsolationSetting) ?? options.Isolation ?? Serializable;
        return string.Concat(said.Where(char.IsLetter)).ToLowerInvariant() switch
        {
            "readcommitted" => "READ COMMITTED",
            "repeatableread" or "snapshotisolation" => RepeatableRead,
            "serializable" or "strictserializable" => Serializable,
            _ => throw new ExternalClientException(
                $"the client setting '{IsolationSetting}' must be 'read-committed', 'repeatable-read' or 'serializable'; got '{said}'"),
        };
    }
}
