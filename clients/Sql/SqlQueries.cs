using System.Collections.Concurrent;
using System.Data.Common;
using System.Globalization;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Sql;

/// <summary>Runs a probe's SQL. The response has one line per row, with a space between columns.</summary>
internal sealed class SqlQueries : INodeQueries
{
    private const int RowOverheadBytes = 64;

    /// <summary>
    /// The number of sessions with which the survey looks for a proxy that splits reads from writes. Pgpool-II draws a
    /// server for each session, so this misses one standby of equal weight once in 65,536 surveys.
    /// </summary>
    private const int SplitTrials = 16;

    private static readonly TimeSpan SplitTrialsTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PoolerProbeTimeout = TimeSpan.FromSeconds(3);

    private static readonly Caveat SplitReads =
        new(Weakness.UnsafeReads, "a proxy sends reads to a replica, so they can be stale");

    private readonly SqlDialect _dialect;
    private readonly SqlLogin _login;
    private readonly TimeProvider _time;
    private readonly string _address;
    private readonly bool _hasChosenPool;
    private readonly ProbePool<SqlSession> _pool;
    private readonly ConcurrentDictionary<string, Unknown> _denials = new();
    private bool? _splitsReads;

    public SqlQueries(SqlDialect dialect, ExternalClientOptions options)
    {
        _dialect = dialect;
        _time = options.Time;
        _address = options.Nodes[0];
        _hasChosenPool = options.Settings.ContainsKey(RoutingClient.PoolSetting);
        _login = new SqlLogin(dialect, options.Nodes[0], options);
        _pool = new ProbePool<SqlSession>(options.Nodes[0], _login.OpenAsync, dialect.FaultOf, options.Time);
    }

    public async Task<string> QueryAsync(string query, CancellationToken cancel)
    {
        var result = await _pool.UseAsync(session => session.RunAsync(query, [], cancel), cancel);
        return string.Join('\n', result.Rows.Select(LineOf));
    }

    public async Task<Fact<string>> AnswerAsync(string question, CancellationToken cancel)
    {
        if (_denials.TryGetValue(question, out var denial))
        {
            return denial;
        }

        try
        {
            var result = await _pool.UseAsync(session => session.RunAsync(question, [], cancel), cancel);
            return SqlAnswers.TextOf(result.Rows);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            cancel.ThrowIfCancellationRequested();
            var why = Unknown.Of((e as StoreFaultException)?.Fault ?? FaultOf(e));
            if (e is DbException error)
            {
                why = why with { Gap = _dialect.GapOf(error) };
            }

            // A poll would fill the server's log with the same error.
            if (why.Gap == Gap.Denied)
            {
                _denials[question] = why;
            }

            return why;
        }
    }

    public async Task<NodeSurvey?> SurveyAsync(CancellationToken cancel)
    {
        var survey = await _pool.UseAsync(session => _dialect.SurveyAsync(session, cancel), cancel);
        if (survey.WriteGroup is not null)
        {
            await CheckTableAsync(cancel);
            _splitsReads ??= survey.Members != 1 && await SplitsReadsAsync(cancel);
            survey = _splitsReads.Value ? survey with { Caveats = [.. survey.Caveats, SplitReads] } : survey;
        }

        return survey with { IsEncrypted = _login.Security.HasSeenCertificate, IsPooler = _login.IsPooler };
    }

    public Task<TimeSpan> RoundTripAsync(CancellationToken cancel) =>
        RoundTrips.MeasureAsync(_time, () => QueryAsync("SELECT 1", cancel));

    public async Task<SpareConnections?> FreeConnectionsAsync(CancellationToken cancel)
    {
        var free = await _pool.UseAsync(session => _dialect.FreeConnectionsAsync(session, cancel), cancel);
        var entrance = await _pool.UseAsync(session => EntranceOfAsync(session, cancel), cancel);

        // A trial could not change a pool whose size the user has chosen.
        if (entrance == EntranceKind.Server || (entrance == EntranceKind.Proxy && _hasChosenPool))
        {
            return new SpareConnections(free);
        }

        return EntranceTrial.Plan(entrance, free);
    }

    public async Task<SpareConnections?> TryLimitAsync(SpareConnections reported, CancellationToken cancel) =>
        await new EntranceTrial(_login, await RoundTripAsync(cancel), _time).RunAsync(reported, cancel);

    public Task<StoreSpace> SpaceAsync(CancellationToken cancel) =>
        Task.FromResult(new StoreSpace(CostOf) { Doubt = "a SQL server does not report its disk" });

    public StoreFault FaultOf(Exception exception) => _dialect.FaultOf(exception);

    public void Dispose()
    {
        _pool.Dispose();
        _login.Dispose();
    }

    // An update leaves an old row and a log record in PostgreSQL, and both versions in MySQL's binary log.
    private static SpaceCost CostOf(MeanRecord record)
    {
        var row = record.Bytes + RowOverheadBytes;
        return new SpaceCost(2 * row, 2 * row);
    }

    private static string LineOf(object[] row) =>
        string.Join(' ', row.Select(value => Convert.ToString(value, CultureInfo.InvariantCulture)));

    /// <summary>Throws <see cref="StoreFaultException"/> if somebody has made the table with other columns.</summary>
    private async Task CheckTableAsync(CancellationToken cancel)
    {
        var columns = await _pool.UseAsync(ColumnsAsync, cancel);
        if (columns.Count > 0 && !_dialect.Fits(columns))
        {
            throw new StoreFaultException(new StoreFault("the table has other columns")
            {
                Mistake = $"its table testbed_kv has the columns ({string.Join(", ", columns)}), which the client "
                    + $"cannot use; replace the table with: {_dialect.CreateTable}",
            });
        }

        async Task<List<SqlColumn>> ColumnsAsync(SqlSession session)
        {
            try
            {
                var result = await session.RunAsync(_dialect.Columns, [], cancel);
                return result.Rows.ConvertAll(row => new SqlColumn($"{row[0]}", $"{row[1]}", row[2] is "unique"));
            }
            catch (DbException e) when (e.SqlState is not null)
            {
                // Another database that speaks the same protocol may lack the catalog.
                return [];
            }
        }
    }

    /// <summary>Returns true if a session is found whose reads go to a replica and its writes to a primary.</summary>
    private async Task<bool> SplitsReadsAsync(CancellationToken cancel)
    {
        using var limit = new TimeLimit(SplitTrialsTimeout, _time, cancel);
        try
        {
            for (var trial = 0; trial < SplitTrials; trial++)
            {
                var session = await _login.OpenAsync(limit.Token);
                try
                {
                    var read = await session.RunAsync($"SELECT {_dialect.IsReadOnly}", [], limit.Token);
                    if (read.IsFromStandby && await session.AwaitAsync(session.RoleAsync(), limit.Token) is null)
                    {
                        return true;
                    }
                }
                finally
                {
                    session.Close();
                }
            }
        }
        catch (Exception e) when (e is DbException or OperationCanceledException)
        {
            // The server is distant, or has no connection to spare.
            cancel.ThrowIfCancellationRequested();
        }

        return false;
    }

    private async Task<EntranceKind> EntranceOfAsync(SqlSession session, CancellationToken cancel)
    {
        if (_login.IsPooler)
        {
            return EntranceKind.Pooler;
        }

        try
        {
            var client = await session.RunAsync(_dialect.ClientPort, [], cancel);
            if (client.Rows is [[string text]] && int.TryParse(text, CultureInfo.InvariantCulture, out var port)
                && await EntranceTrial.IsDirectAsync(_address, port, cancel))
            {
                return EntranceKind.Server;
            }

            using var limit = new TimeLimit(PoolerProbeTimeout, _time, cancel);
            return await _dialect.IsPoolerAsync(session, limit.Token) ? EntranceKind.Pooler : EntranceKind.Proxy;
        }
        catch (Exception e) when (e is not OutOfMemoryException && !cancel.IsCancellationRequested)
        {
            // In doubt, a trial finds out how many connections there are.
            return EntranceKind.Proxy;
        }
    }
}
