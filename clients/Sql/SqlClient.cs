using System.Data.Common;
using System.Globalization;
using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Clients.Sql;

/// <summary>
/// A client that stores its keys in one table of a SQL database. Only replica reads go to standbys, because a standby
/// cannot guarantee that a read sees every commit.
/// </summary>
internal sealed class SqlClient : RoutingClient
{
    private const string IsolationSetting = "isolation";
    private const string RepeatableRead = "REPEATABLE READ";
    private const string Serializable = "SERIALIZABLE";
    private const string Select = "SELECT v FROM testbed_kv WHERE k = ?";
    private const string Delete = "DELETE FROM testbed_kv WHERE k = ?";
    private const string Swap = "UPDATE testbed_kv SET v = ? WHERE k = ? AND v = ?";

    // Reads use a separate connection pool, because writes that are waiting for a standby could exhaust a shared one.
    private readonly DbDataSource[] _reads;
    private readonly DbDataSource[] _writes;
    private readonly SqlDialect _dialect;
    private readonly string _level;
    private readonly string _get;
    private readonly string _scan;

    public SqlClient(SqlDialect dialect, ExternalClientOptions options)
        : base(options)
    {
        var security = new ClientSecurity(options, canNegotiate: true);
        _dialect = dialect;
        _level = LevelOf(options);
        _get = $"SELECT {dialect.IsStandby}, ({Select})";
        _scan = $"SELECT {dialect.IsStandby}, k, v FROM testbed_kv WHERE k >= ? ORDER BY k LIMIT ?";
        _reads = [.. options.Nodes.Select(node => dialect.CreatePool(node, options, security))];
        _writes = [.. options.Nodes.Select(node => dialect.CreatePool(node, options, security))];
        Search();
    }

    public static IReadOnlyList<string> Settings { get; } =
    [
        DatabaseSetting, PoolSetting, IsolationSetting, "prepare", ExternalClientOptions.ReplicaReadsSetting,
        .. ClientSecurity.Settings,
    ];

    public static StoreFault Standby { get; } = new("the node is a standby", NothingDone: true);

    public static StoreFault NoTable { get; } = new("the table is missing", NothingDone: true);

    public static StoreFault Conflict { get; } = new("rolled back after a conflict", NothingDone: true) { DoubtsNode = false };

    protected override string NoServer => "no primary";

    protected override bool NodesForward => _dialect.IsMultiPrimary;

    public static int PoolSizeOf(ExternalClientOptions options) => CountOf(options, PoolSetting) ?? 16;

    public override IEnumerable<Type> PrepareForFaults() => base.PrepareForFaults().Append(_dialect.GetType());

    protected override StoreFault FaultOf(Exception exception) => _dialect.FaultOf(exception);

    protected override async Task<bool> ServesAsync(int node, CancellationToken cancel)
    {
        using var session = await SqlSession.OpenAsync(_dialect, _reads[node], use: null, cancel).ConfigureAwait(false);
        try
        {
            // Read the table, because a Galera node without a quorum still responds to other queries.
            var result = await session.RunAsync(_get, [Array.Empty<byte>()], cancel).ConfigureAwait(false);
            return OnlyNode is not null || !IsFromStandby(result);
        }
        catch (DbException error) when (FaultOf(error) == NoTable)
        {
            return await CreateTableAsync(session, cancel).ConfigureAwait(false);
        }
    }

    protected override async Task<(ClientAnswer? Answer, StoreFault? Fault)> SendAsync(
        int node, StoreCall call, CancellationToken cancel)
    {
        var pool = (call.IsRead ? _reads : _writes)[node];
        using var session = await SqlSession.OpenAsync(_dialect, pool, Pooled, cancel).ConfigureAwait(false);
        ClientAnswer? answer = call.Kind switch
        {
            RequestKind.Get => await GetAsync(session, call, cancel).ConfigureAwait(false),
            RequestKind.Scan => await ScanAsync(session, call, cancel).ConfigureAwait(false),
            RequestKind.Transaction => await TransactAsync(session, call, cancel).ConfigureAwait(false),
            _ => await WriteAsync(session, call, cancel).ConfigureAwait(false),
        };
        return answer is { } found ? (found with { Node = node }, null) : (null, Standby);
    }

    protected override async ValueTask ReleaseAsync()
    {
        foreach (var pool in _reads.Concat(_writes))
        {
            await pool.DisposeAsync().ConfigureAwait(false);
        }

        await base.ReleaseAsync().ConfigureAwait(false);
    }

    /// <summary>Creates the table, except on a standby, where MySQL would let an administrator do so.</summary>
    private async Task<bool> CreateTableAsync(SqlSession session, CancellationToken cancel)
    {
        if (await IsStandbyAsync(session, cancel).ConfigureAwait(false))
        {
            return false;
        }

        await session.RunAsync(_dialect.CreateTable, [], cancel).ConfigureAwait(false);
        return true;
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
            { Kind: RequestKind.Delete } => session.RunAsync(Delete, [call.Key], cancel),
            { Expected: null } => session.RunAsync(_dialect.PutIfAbsent, [call.Key, call.Value], cancel),
            _ => session.RunAsync(Swap, [call.Value, call.Key, call.Expected], cancel),
        };
        var result = await statement.ConfigureAwait(false);
        var isRefused = call.Kind == RequestKind.CompareAndSet && result.Changed == 0;
        return new ClientAnswer(isRefused ? Outcome.PreconditionFailed : Outcome.Ok);
    }

    /// <summary>
    /// Runs a transaction with one statement per step, as an application would. A failure before COMMIT is sent has no
    /// effect, because the session is rolled back.
    /// </summary>
    private async Task<ClientAnswer> TransactAsync(SqlSession session, StoreCall call, CancellationToken cancel)
    {
        // Request READ WRITE explicitly, so that the transaction fails if the node is a standby. Replica reads use at
        // most REPEATABLE READ, because PostgreSQL's standbys do not support SERIALIZABLE.
        var level = call.ReadsReplica && _level == Serializable ? RepeatableRead : _level;
        var begin = _dialect.Begin(level, call.ReadsReplica ? "READ ONLY" : "READ WRITE");
        try
        {
            session.IsInTransaction = true;
            await session.RunAsync(begin, [], cancel).ConfigureAwait(false);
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
            await session.RunAsync("COMMIT", [], cancel).ConfigureAwait(false);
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
