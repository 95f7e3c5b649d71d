using System.Data.Common;
using Npgsql;

namespace Testbed.Clients.Postgres;

/// <summary>
/// Connects without TLS only if the server has never offered it. Npgsql's own mode Prefer also does so after a failed
/// login, and the second error then hides the first.
/// </summary>
/// <param name="lenient">Goes on without TLS, over the same connection, if the server does not offer it.</param>
internal sealed class PreferredTlsSource(DbDataSource encrypted, DbDataSource lenient, Func<bool> wasOffered)
    : DbDataSource
{
    private volatile bool _wasDeclined;

    public override string ConnectionString => encrypted.ConnectionString;

    protected override DbConnection CreateDbConnection() => encrypted.CreateConnection();

    protected override async ValueTask<DbConnection> OpenDbConnectionAsync(CancellationToken cancellationToken)
    {
        // A login with two connections never succeeds while a round-robin balancer still counts on a dead server.
        if (_wasDeclined && !wasOffered())
        {
            return await lenient.OpenConnectionAsync(cancellationToken);
        }

        try
        {
            return await encrypted.OpenConnectionAsync(cancellationToken);
        }
        catch (NpgsqlException e) when (e.InnerException is null && !wasOffered())
        {
            _wasDeclined = true;
            return await lenient.OpenConnectionAsync(cancellationToken);
        }
    }

    protected override void Dispose(bool disposing)
    {
        encrypted.Dispose();
        lenient.Dispose();
        base.Dispose(disposing);
    }
}
