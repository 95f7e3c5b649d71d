using Testbed.Clients.Sql;

namespace Testbed.Clients.MySql;

/// <summary>The client for MySQL and MariaDB.</summary>
internal static class MySqlKind
{
    public static ClientKind Describe() => SqlKind.Of("mysql", new MySqlDialect(), new()
    {
        Scheme = MySqlUrls.Scheme, YcsbBindings = ["db", "mysql"], Programs = ["mysqld", "mariadbd"],
        PlaceOf = setting => KnownServer.PlaceIn("table", setting, "test"),
        DescribeAsync = MySqlDescriber.DescribeAsync, NeedsDatabase = true, LacksLeaderProbe = true,
        ReadLoginsAsync = ReadLoginsAsync,
        Companions = new()
        {
            Proxies = ["proxysql", "maxscale", "mysqlrouter"], Coordinators = ["garbd"],

            // These are the ports of ProxySQL and MySQL Router.
            ProxyPorts = [6033, 6446],
            SetUpPrograms = ["mariadb-install-db", "mysql_install_db"], BitnamiImages = ["mysql", "mariadb"],
        },
        PortPrefix = " --port[ =]", PortVariables = ["MYSQL_TCP_PORT", "MARIADB_PORT_NUMBER", "MYSQL_PORT_NUMBER"],
        DirectoryPrefix = " --datadir[ =]", CatalogDatabase = "information_schema", CommitsAlone = true,
        DriversStayConnected = true,
        SourceVariables = ["MARIADB_MASTER_HOST", "MYSQL_MASTER_HOST"],
        BootstrapOptions = ["--wsrep-new-cluster", "--wsrep_new_cluster"],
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
