using System.Data.Common;
using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Clients.Sql;

/// <summary>
/// A client that stores its keys in one table of a SQL database. It sends only replica reads to standbys, because a
/// standby cannot guarantee that a read sees every commit. But a workload's reads are plain queries, so that a proxy
/// routes them as it would an application's.
/// </summary>
internal sealed class SqlClient : PooledClient<SqlSession>, IBatchClient
{
    private const string IsolationSetting = "isolation";
    private const string RepeatableRead = "REPEATABLE READ";
    private const string Serializable = "SERIALIZABLE";
    private const string Select = "SELECT v FROM testbed_kv WHERE k = ?";
    private const string Scan = "SELECT k, v FROM testbed_kv WHERE k >= ? ORDER BY k LIMIT ?";

    private readonly SqlLogin[] _logins;
    private readonly bool _isSingleUse;
    private readonly string _level;
    private readonly string _getAtPrimary;
    private readonly string _delete;
    private readonly string _swap;
    private volatile SqlDialect _dialect;
    private volatile bool _isKept;
    private volatile bool _expectsFaults;
    private volatile StoreFault? _fatal;

    public SqlClient(SqlDialect dialect, ExternalClientOptions options)
        : base(options)
    {
        _dialect = dialect;
        _isSingleUse = options.IsSingleUse;
        _level = LevelOf(options);
        _getAtPrimary = $"SELECT {dialect.IsStandby}, ({Select}){dialect.AtPrimary}";
        _delete = $"DELETE FROM testbed_kv {dialect.WhereWritable} k = ?";
        _swap = $"UPDATE testbed_kv SET v = ? {dialect.WhereWritable} k = ? AND v = ?";
        _logins = [.. options.Nodes.Select(node => new SqlLogin(dialect, node, options))];
        Start((node, cancel) => _logins[node].OpenAsync(cancel));
    }

    public static IReadOnlyList<string> Settings { get; } =
    [
        DatabaseSetting, PoolSetting, IsolationSetting, SqlLogin.PrepareSetting,
        ExternalClientOptions.ReplicaReadsSetting, .. ClientSecurity.Settings,
    ];

    public static StoreFault Standby { get; } = new("the node is a standby", NothingDone: true) { IsStandby = true };

    public override IEnumerable<string> Warnings => !_logins.Any(login => login.AvoidsPreparing) ? base.Warnings
        : base.Warnings.Append("statements were not prepared, because the server is behind a pooler; if that keeps "
            + $"prepared statements, set the client setting '{SqlLogin.PrepareSetting}' to 'true'");

    protected override bool NodesForward => _dialect.IsMultiPrimary;

    public override IEnumerable<Type> PrepareForFaults()
    {
        _expectsFaults = true;
        return base.PrepareForFaults().Append(_dialect.GetType());
    }

    protected override StoreFault FaultOf(Exception exception) => _dialect.FaultOf(exception);

    protected override async Task<bool> PrepareAsync(SqlSession session)
    {
        // Otherwise the session's first read would have to ask.
        await session.IsStandbyAsync(CancellationToken.None);
        await session.PrepareAsync(Select, [Array.Empty<byte>()]);
        await session.PrepareAsync(_dialect.Put, [Array.Empty<byte>(), Array.Empty<byte>()]);
        return true;
    }

    protected override async Task<StoreFault?> CheckAsync(SqlSession session, CancellationToken cancel)
    {
        try
        {
            // Read the table, because a Galera node without a quorum still responds to other queries.
            var result = await session.RunAsync(_getAtPrimary, [Array.Empty<byte>()], cancel);
            return result.IsFromStandby ? Standby : null;
        }
        catch (DbException error) when (_dialect.IsMissingTable(error))
        {
            return await session.IsStandbyAsync(cancel) ? Standby : await CreateTableAsync(session, cancel);
        }
    }

    protected override async Task<(ClientAnswer? Answer, StoreFault? Fault)> SendAsync(
        SqlSession session, int node, StoreCall call, CancellationToken cancel)
    {
        if (_fatal is { } fatal)
        {
            return (null, fatal);
        }

        var fault = Standby;
        var primary = _logins[node].Primary;
        var begunAt = primary.Now;

        // All other sockets wait while the event thread runs the driver. After a fault, that would include the time to
        // compile the driver's error handling, which would count as downtime.
        session.CompleteInline(call.IsAlone && !_expectsFaults);
        try
        {
            // A plain query does not show the role of the server that answers it.
            var isPlain = call is { Kind: RequestKind.Scan } or { Kind: RequestKind.Get, IsWorkload: true };
            if (isPlain && !call.ReadsReplica && !await session.ReachesPrimaryAsync(cancel))
            {
                return (null, Standby);
            }

            call.CountSend();
            ClientAnswer? answer = call.Kind switch
            {
                RequestKind.Get => await GetAsync(session, call, cancel),
                RequestKind.Scan => await ScanAsync(session, call, cancel),
                RequestKind.Transaction => await TransactAsync(session, call, cancel),
                _ when call.Batch is not null =>
                    await SqlBatches.WriteAsync(_dialect, session, call, cancel),
                _ => await WriteAsync(session, call, cancel),
            };
            if (answer is { } found)
            {
                if (!call.IsRead && found.Outcome == Outcome.Ok)
                {
                    session.ConfirmPrimary(begunAt);
                    KeepAsDriver();
                }

                return (found with { Node = node }, null);
            }
        }
        catch (DbException error)
        {
            fault = FaultOf(error);
        }

        if (fault.IsStandby)
        {
            primary.Doubt();
        }

        if (fault.IsFatal)
        {
            _fatal = fault;
            ReportFault($"n{node} {fault.Mistake}");
        }

        return (null, fault);
    }

    protected override async ValueTask ReleaseAsync()
    {
        await base.ReleaseAsync();
        Array.ForEach(_logins, login => login.Dispose());
    }

    /// <summary>
    /// Stops checking the role of a single connection once a write has reached the primary. The connection then loses
    /// what an application's would, but never begins to write at a node that is a replica already.
    /// </summary>
    private void KeepAsDriver()
    {
        if (_isSingleUse && !_isKept)
        {
            _dialect = _dialect.Plain;
            _isKept = true;
        }
    }

    private async Task<StoreFault?> CreateTableAsync(SqlSession session, CancellationToken cancel)
    {
        try
        {
            await session.RunAsync(_dialect.CreateTable, [], cancel);
            return null;
        }
        catch (DbException error) when (FaultOf(error) is { Mistake: { } mistake } fault)
        {
            return fault with { Mistake = $"{mistake}, or have an administrator run: {_dialect.CreateTable}" };
        }
    }

    /// <summary>Reads a key. Returns null if the node is a standby that must not serve the read.</summary>
    private async Task<ClientAnswer?> GetAsync(SqlSession session, StoreCall call, CancellationToken cancel)
    {
        if (call.IsWorkload || call.ReadsReplica)
        {
            var found = await ReadAsync(session, call, Select, [call.Key], cancel);
            return AnswerOf(found.Rows.FirstOrDefault()?[0]);
        }

        // The final read must not mistake a late standby behind a proxy for lost writes.
        var result = await session.RunAsync(_getAtPrimary, [call.Key], cancel);
        return result.IsFromStandby ? null : AnswerOf(result.Rows[0][1]);

        static ClientAnswer AnswerOf(object? column) =>
            column is byte[] value ? new(Outcome.Ok) { Value = value } : new(Outcome.NotFound);
    }

    private static async Task<ClientAnswer> ScanAsync(SqlSession session, StoreCall call, CancellationToken cancel)
    {
        var result = await ReadAsync(session, call, Scan, [call.Key, call.ScanLimit], cancel);
        var entries = result.Rows.ConvertAll(row => new KvEntry((byte[])row[0], (byte[])row[1]));
        return new ClientAnswer(Outcome.Ok) { Entries = entries };
    }

    private static Task<SqlResult> ReadAsync(
        SqlSession session, StoreCall call, string sql, object[] values, CancellationToken cancel) => call.ReadsReplica
        ? session.RunAsync(sql, values, cancel) : session.ReadAtPrimaryAsync(sql, values, cancel);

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
        var result = await statement;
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
        var begin = _dialect.Begin(level) + (call.ReadsReplica ? " READ ONLY" : "");
        try
        {
            session.IsInTransaction = true;
            var begun = await session.RunAsync(_isKept ? begin : $"{begin}; SELECT {_dialect.IsStandby}", [], cancel);
            if (!_isKept && begun.IsFromStandby && !call.ReadsReplica)
            {
                return null;
            }

            var steps = call.Steps.ToArray();
            foreach (var (i, step) in call.Steps.Index())
            {
                var key = ListText.KeyOf(step);
                if (step.Appended is { } value)
                {
                    await session.RunAsync(_dialect.Append, [key, ListText.Element(value)], cancel);
                    continue;
                }

                var result = await session.RunAsync(Select, [key], cancel);
                steps[i] = step with { Found = result.Rows is [[byte[] list]] ? ListText.Parse(list) : [] };
            }

            call.IsWritten = !call.IsRead;
            await session.RunAsync(call.IsRead ? "COMMIT" : _dialect.CommitWrites, [], cancel);
            session.IsInTransaction = false;
            return new ClientAnswer(Outcome.Ok) { Steps = steps };
        }
        catch (DbException error) when (_dialect.WhyAborted(error) is { } reason)
        {
            return new ClientAnswer(Outcome.Aborted, reason);
        }
    }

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
