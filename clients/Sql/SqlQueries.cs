using System.Globalization;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Sql;

/// <summary>Runs a probe's SQL. The response has one line per row, with a space between columns.</summary>
internal sealed class SqlQueries : INodeQueries
{
    private const int RowOverheadBytes = 64;

    private readonly SqlDialect _dialect;
    private readonly SqlLogin _login;
    private readonly ProbePool<SqlSession> _pool;
    private readonly TimeProvider _time;

    public SqlQueries(SqlDialect dialect, ExternalClientOptions options)
    {
        _dialect = dialect;
        _login = new SqlLogin(dialect, options.Nodes[0], options);
        _pool = new ProbePool<SqlSession>(options.Nodes[0], _login.OpenAsync, dialect.FaultOf, options.Time);
        _time = options.Time;
    }

    public async Task<string> QueryAsync(string query, CancellationToken cancel)
    {
        var result = await _pool.UseAsync(session => session.RunAsync(query, [], cancel), cancel);
        return string.Join('\n', result.Rows.Select(LineOf));
    }

    public async Task<NodeSurvey?> SurveyAsync(CancellationToken cancel)
    {
        var survey = await _pool.UseAsync(session => _dialect.SurveyAsync(session, cancel), cancel);
        return survey with { IsEncrypted = _login.Security.HasSeenCertificate, IsPooler = _login.IsPooler };
    }

    public Task<TimeSpan> RoundTripAsync(CancellationToken cancel) =>
        RoundTrips.MeasureAsync(_time, () => QueryAsync("SELECT 1", cancel));

    public async Task<long?> FreeConnectionsAsync(CancellationToken cancel) =>
        await _pool.UseAsync(session => _dialect.FreeConnectionsAsync(session, cancel), cancel);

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
}
