using System.Data.Common;
using Npgsql;

namespace Testbed.Clients.Postgres;

/// <summary>
/// Connects without TLS only if the server has never offered it. Npgsql's own mode Prefer also does so after a failed
/// login, and the second error then hides the first.
/// </summary>
internal sealed class PreferredTlsSource(DbDataSource encrypted, DbDataSource plain, Func<bool> wasOffered)
    : DbDataSource
{
    public override string ConnectionString => encrypted.ConnectionString;

    protected override DbConnection CreateDbConnection() => encrypted.CreateConnection();

    protected override async ValueTask<DbConnection> OpenDbConnectionAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await encrypted.OpenConnectionAsync(cancellationToken);
        }
        catch (NpgsqlException e) when (e.InnerException is null && !wasOffered())
        {
            return await plain.OpenConnectionAsync(cancellationToken);
        }
    }

    protected override void Dispose(bool disposing)
    {
        encrypted.Dispose();
        plain.Dispose();
        base.Dispose(disposing);
    }
}
