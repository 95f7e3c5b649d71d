using Testbed.Clients.Sql;

namespace Testbed.Clients.MySql;

/// <summary>The client for MySQL and MariaDB.</summary>
internal static class MySqlKind
{
    public static ClientKind Describe() => SqlKind.Of("mysql", new MySqlDialect(), new()
    {
        Scheme = MySqlUrls.Scheme, YcsbBindings = ["db", "mysql"], Programs = ["mysqld", "mariadbd"],
        PlaceOf = setting => KnownServer.PlaceIn("table", setting, "test"),

        // A replica need not be read-only. MariaDB counts its threads that apply a primary's log, even if that is down.
        Primary = new("SHOW VARIABLES LIKE 'read_only'; SHOW GLOBAL STATUS LIKE 'Slaves_running'",
            @"\Aread_only OFF(?!\s+Slaves_running [1-9])"),
        Writer =
        [
            new($"SELECT @@hostname, @@port, @@server_id FROM DUAL WHERE NOT {MySqlDialect.ReadOnly}",
                @"^(?<id>(?<name>\S+) (?<name>\d+) \d+)"),
        ],
        Self = new("SELECT @@hostname, @@port, @@server_id", "(.+)"),
        Groups = [new("SHOW STATUS LIKE 'wsrep_cluster_state_uuid'", @"uuid (\S+)") { Writers = WriterLayout.All }],
        DataDirectory = new("SELECT @@datadir", "^(/.*)"),

        // The columns after the state are the source's host, the user, the port and the retry interval.
        Source = new("SHOW REPLICA STATUS", @"(\S+) \S+ \d+ \d+ "),
        ReadLoginsAsync = ReadLoginsAsync,
        PortPrefix = " --port[ =]|^MYSQL_TCP_PORT=|^(?:MARIADB|MYSQL)_PORT_NUMBER=",
        DirectoryPrefix = " --datadir[ =]", CatalogDatabase = "information_schema", CommitsAlone = true,
        SourceVariables = ["MARIADB_MASTER_HOST", "MYSQL_MASTER_HOST"],
    });

    private static async Task ReadLoginsAsync(ContainerLogins logins)
    {
        var database = (await EitherAsync("DATABASE"))?.Text;
        var root = (await EitherAsync("ROOT_USER"))?.Text ?? "root";
        logins.Add(root, await EitherAsync("ROOT_PASSWORD") ?? await EitherAsync("MASTER_ROOT_PASSWORD"), database);
        if (await EitherAsync("USER") is { } user)
        {
            logins.Add(user.Text, await EitherAsync("PASSWORD"), database);
        }

        logins.AddWithoutPassword(root, database);

        Task<ConfiguredValue?> EitherAsync(string name) => logins.VariableAsync("MARIADB_" + name, "MYSQL_" + name);
    }
}
