using System.Net.Sockets;
using System.Reflection;
using Testbed.Clients.MySql;
using Testbed.Clients.Postgres;
using Testbed.Clients.Sql;

namespace Testbed.Tests.Unit.Clients;

public sealed class SqlDialectTests
{
    [Fact]
    public void The_drivers_keep_their_sockets_where_the_dialects_look_for_them()
    {
        Assert.Equal(typeof(Socket), Follow(typeof(Npgsql.NpgsqlConnection), new PostgresDialect()));
        Assert.Equal(typeof(Socket), Follow(typeof(MySqlConnector.MySqlConnection), new MySqlDialect()));

        static Type? Follow(Type? connection, SqlDialect dialect) => dialect.FieldsToSocket.Aggregate(
            connection,
            (owner, name) => owner?.GetField(name, BindingFlags.Instance | BindingFlags.NonPublic)?.FieldType);
    }
}
