using System.Globalization;

namespace Testbed.Clients.Sql;

/// <summary>Runs a probe's SQL. The response has one line per row, with a space between columns.</summary>
internal sealed class SqlQueries(SqlDialect dialect, ExternalClientOptions options) : INodeQueries
{
    private readonly SqlPool _pool = new(dialect, options.Nodes[0], options);

    public async Task<string> QueryAsync(string query, CancellationToken cancel)
    {
        using var session = await _pool.RentAsync(isRead: true, cancel).ConfigureAwait(false);
        var result = await session.RunAsync(query, [], cancel).ConfigureAwait(false);
        return string.Join('\n', result.Rows.Select(LineOf));
    }

    public async Task<NodeSurvey?> SurveyAsync(CancellationToken cancel)
    {
        using var session = await _pool.RentAsync(isRead: true, cancel).ConfigureAwait(false);
        return await dialect.SurveyAsync(session, cancel).ConfigureAwait(false);
    }

    public StoreFault FaultOf(Exception exception) => dialect.FaultOf(exception);

    public void Dispose() => _pool.Dispose();

    private static string LineOf(object[] row) =>
        string.Join(' ', row.Select(value => Convert.ToString(value, CultureInfo.InvariantCulture)));
}
