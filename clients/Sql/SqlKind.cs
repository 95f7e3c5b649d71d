namespace Testbed.Clients.Sql;

/// <summary>What the clients of all SQL dialects have in common.</summary>
internal static class SqlKind
{
    public static ClientKind Of(string name, SqlDialect dialect, KnownServer server) =>
        new(name, options => new SqlClient(dialect, options))
        {
            CanScan = true, CanTransact = true, NeedsNodes = true,
            Settings = [.. SqlClient.Settings, .. dialect.Settings],
            OpenQueries = options => new SqlQueries(dialect, options), Server = server,
        };
}
