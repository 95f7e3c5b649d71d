using System.Collections.Concurrent;
using System.Data.Common;
using Npgsql;
using Testbed.Clients.Sql;

namespace Testbed.Clients.Postgres;

/// <summary>PostgreSQL, through Npgsql.</summary>
internal sealed class PostgresDialect : SqlDialect
{
    public const string OptionsSetting = "options";

    private const string Insert = "INSERT INTO testbed_kv VALUES (?, ?) ON CONFLICT (k) DO ";

    private readonly ConcurrentDictionary<string, string> _numbered = new();

    public override IReadOnlyList<string> Settings => [OptionsSetting, "schema", "application_name"];

    public override bool IsMultiPrimary => false;

    public override string IsStandby => "pg_is_in_recovery()";

    public override string CreateTable => "CREATE TABLE IF NOT EXISTS testbed_kv (k bytea PRIMARY KEY, v bytea NOT NULL)";

    public override string Put => Insert + "UPDATE SET v = excluded.v";

    public override string PutIfAbsent => Insert + "NOTHING";

    public override string Append => Insert + "UPDATE SET v = testbed_kv.v || excluded.v";

    public override string Begin(string level, string access) => $"BEGIN ISOLATION LEVEL {level} {access}";

    public override StoreFault FaultOf(Exception exception) => PostgresFaults.Of(exception);

    public override string? WhyAborted(DbException error) =>
        error is PostgresException known ? PostgresFaults.WhyAborted(known) : null;

    public override Task BindAsync(DbCommand command, string sql, object[] values)
    {
        command.CommandText = values.Length > 0 ? _numbered.GetOrAdd(sql, NumberParameters) : sql;
        foreach (var value in values)
        {
            command.Parameters.Add(new NpgsqlParameter { Value = value });
        }

        return Task.CompletedTask;
    }

    public override DbDataSource CreatePool(string node, ExternalClientOptions options, ClientSecurity security)
    {
        var builder = new NpgsqlSlimDataSourceBuilder(new NpgsqlConnectionStringBuilder
        {
            Host = node,
            Username = security.User ?? "postgres",
            Password = security.Password,
            Database = options.Settings.GetValueOrDefault(RoutingClient.DatabaseSetting),
            Options = SessionOptions(options),
            SslMode = security.UsesTls ? SslMode.VerifyFull : SslMode.Disable,
            GssEncryptionMode = GssEncryptionMode.Disable,
            MaxPoolSize = SqlClient.PoolSizeOf(options),
            MaxAutoPrepare = 8,
            NoResetOnClose = true,

            // A command timeout would cancel the statement on the server; see SqlSession.
            CommandTimeout = 0,
            TcpKeepAliveTime = 5,
        }.ConnectionString);
        return builder.EnableTransportSecurity().UseSslClientAuthenticationOptionsCallback(security.Configure)
            .ConfigureTypeLoading(types => types.EnableTypeLoading(false)).Build();
    }

    /// <summary>Replaces the question marks with $1, $2 and so on.</summary>
    private static string NumberParameters(string sql) =>
        string.Concat(sql.Split('?').Select((text, number) => number == 0 ? text : $"${number}{text}"));

    /// <summary>
    /// Returns the session options. By default Npgsql uses PGOPTIONS, which could silently disable synchronous commit,
    /// so a harmless option overrides it. That option is sent only if PGOPTIONS is set, because connection poolers may
    /// reject all options.
    /// </summary>
    private static string? SessionOptions(ExternalClientOptions options)
    {
        if (options.Settings.GetValueOrDefault(OptionsSetting) is { Length: > 0 } given)
        {
            return given;
        }

        return Environment.GetEnvironmentVariable("PGOPTIONS") is { Length: > 0 } ? "-c application_name=testbed" : null;
    }
}
