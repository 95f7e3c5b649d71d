using System.Data.Common;
using MySqlConnector;
using Testbed.Clients.Connections;
using Testbed.Clients.Sql;

namespace Testbed.Clients.MySql;

/// <summary>MySQL, MariaDB and Galera, through MySqlConnector. That driver never retries a statement.</summary>
internal sealed class MySqlDialect : SqlDialect
{
    private const string Upsert = "INSERT INTO testbed_kv VALUES (?, ?) ON DUPLICATE KEY UPDATE v = ";

    public override IReadOnlyList<string> Settings => ["session"];

    public override bool IsMultiPrimary => true;

    // The variable is a number or a word, depending on the server's version.
    public override string IsStandby => "CONCAT(@@read_only) NOT IN ('0', 'OFF')";

    public override string CreateTable =>
        "CREATE TABLE IF NOT EXISTS testbed_kv (k VARBINARY(3072) PRIMARY KEY, v LONGBLOB NOT NULL) ENGINE = InnoDB";

    public override string Put => Upsert + "VALUES(v)";

    public override string PutIfAbsent => "INSERT IGNORE INTO testbed_kv VALUES (?, ?)";

    public override string Append => Upsert + "CONCAT(v, VALUES(v))";

    public override string Begin(string level, string access) =>
        $"SET TRANSACTION ISOLATION LEVEL {level}; START TRANSACTION {access}";

    public override StoreFault FaultOf(Exception exception) => MySqlFaults.Of(exception);

    public override string? WhyAborted(DbException error) => MySqlFaults.WhyAborted(error);

    public override Task BindAsync(DbCommand command, string sql, object[] values)
    {
        command.CommandText = sql;
        foreach (var value in values)
        {
            command.Parameters.Add(new MySqlParameter { Value = value });
        }

        // The driver prepares a statement only once per connection.
        return values.Length > 0 ? command.PrepareAsync() : Task.CompletedTask;
    }

    public override async Task RecoverAsync(DbConnection connection, DbDataSource pool)
    {
        try
        {
            using var command = new MySqlCommand("ROLLBACK", (MySqlConnection)connection);
            await command.ExecuteNonQueryAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // This also discards the idle connections, which would each fail a request after the node has restarted.
            await ((MySqlDataSource)pool).ClearAsync().ConfigureAwait(false);
        }
    }

    public override DbDataSource CreatePool(string node, ExternalClientOptions options, ClientSecurity security)
    {
        var server = HostAndPort.Parse(node, 3306);
        var settings = new MySqlConnectionStringBuilder
        {
            Server = server.Host,
            Port = (uint)server.Port,
            ServerRedirectionMode = MySqlServerRedirectionMode.Disabled,
            UserID = security.User ?? "root",
            Password = security.Password ?? "",
            Database = options.Settings.GetValueOrDefault(RoutingClient.DatabaseSetting, "test"),

            // The driver calls our certificate check only in this mode.
            SslMode = security.UsesTls ? MySqlSslMode.Required : MySqlSslMode.Disabled,

            // MySQL 8 needs this for a login without TLS.
            AllowPublicKeyRetrieval = true,
            MaximumPoolSize = (uint)SqlClient.PoolSizeOf(options),
            ConnectionReset = false,
            AutoEnlist = false,

            // Count matched rows, so that a compare-and-set to the same value succeeds.
            UseAffectedRows = false,
            DefaultCommandTimeout = 0,
            Keepalive = 5,
        };
        var builder = new MySqlDataSourceBuilder(settings.ConnectionString)
            .UseRemoteCertificateValidationCallback(security.Trusts)
            .UseConnectionOpenedCallback(EnableAutocommitAsync);

        // The driver's handshake fails if this callback supplies no certificate.
        if (security.ClientCertificates.Length > 0)
        {
            builder.UseClientCertificatesCallback(certificates =>
            {
                certificates.AddRange(security.ClientCertificates);
                return ValueTask.CompletedTask;
            });
        }

        return builder.Build();
    }

    /// <summary>Overrides the server's default, with which an acknowledged write might never be committed.</summary>
    private static async ValueTask EnableAutocommitAsync(MySqlConnectionOpenedContext opened, CancellationToken cancel)
    {
        if (opened.Conditions != MySqlConnectionOpenedConditions.None)
        {
            using var command = new MySqlCommand("SET autocommit = 1", opened.Connection);
            await command.ExecuteNonQueryAsync(cancel).ConfigureAwait(false);
        }
    }
}
