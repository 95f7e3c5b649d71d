using System.Text.RegularExpressions;
using Testbed.Clients.Sql;

namespace Testbed.Clients.Postgres;

/// <summary>The client for PostgreSQL.</summary>
internal static partial class PostgresKind
{
    public static ClientKind Describe() => SqlKind.Of("postgres", new PostgresDialect(), new()
    {
        Scheme = PostgresUrls.Scheme, YcsbBindings = ["db", "postgrenosql", "pg"],
        PlaceOf = setting => KnownServer.PlaceIn("table", setting, setting("user") ?? "postgres"),
        Programs = ["postgres", "postmaster"],
        DescribeAsync = PostgresDescriber.DescribeAsync, NeedsDatabase = true,
        ReadLoginsAsync = ReadLoginsAsync, Companions = PostgresCompanions.Describe(),
        PortPrefix = " --port[ =]| -p | -c ?port=", PortVariables = ["PGPORT", "POSTGRESQL_PORT_NUMBER"],
        DirectoryPrefix = " -D ?", DirectoryVariable = "PGDATA", CommitsAlone = true,
        DriversStayConnected = true,
    });

    private static async Task ReadLoginsAsync(ContainerLogins logins)
    {
        var database = (await logins.VariableAsync("POSTGRES_DB", "POSTGRESQL_DATABASE", "POSTGRES_DATABASE"))?.Text;
        var file = await PostgresCompanions.PatroniFileAsync(logins.Container);
        var block = Superuser().Match(file?.Text ?? "").Value;
        var superuser = await logins.VariableAsync("PATRONI_SUPERUSER_USERNAME", "PGUSER_SUPERUSER")
            ?? file?.Part(YamlUser().Match(block));
        var password = await logins.VariableAsync("PATRONI_SUPERUSER_PASSWORD", "PGPASSWORD_SUPERUSER")
            ?? file?.Part(YamlPassword().Match(block));
        logins.Add(superuser?.Text ?? "postgres", password, database ?? "postgres");
        logins.Add("postgres", await logins.VariableAsync("POSTGRESQL_POSTGRES_PASSWORD", "POSTGRES_POSTGRES_PASSWORD"), database ?? "postgres");

        // The official image names the database after the user. Bitnami's creates none.
        var user = (await logins.VariableAsync("POSTGRES_USER", "POSTGRESQL_USERNAME", "POSTGRESQL_USER", "POSTGRES_USERNAME"))?.Text
            ?? "postgres";
        var own = database ?? (logins.Container.Variable("BITNAMI_APP_NAME") is null ? user : "postgres");
        logins.Add(user, await logins.VariableAsync("POSTGRES_PASSWORD", "POSTGRESQL_PASSWORD"), own);

        // These are libpq's variables, from which pg_auto_failover also creates the user and the database.
        if (logins.Container.Variable("PGUSER") is { } libpqUser)
        {
            var libpqDatabase = logins.Container.Variable("PGDATABASE") ?? database ?? libpqUser;
            logins.Add(libpqUser, await logins.VariableAsync("PGPASSWORD"), libpqDatabase);
            logins.AddWithoutPassword(libpqUser, libpqDatabase);
        }

        logins.AddWithoutPassword(user, logins.Container.Variable("PGDATABASE") ?? own);
    }

    // The key's line, and the lines that are indented further.
    [GeneratedRegex(@"^( *)superuser:.*(?:\n\1 .*)*", RegexOptions.Multiline)]
    private static partial Regex Superuser();

    [GeneratedRegex("""\busername: *["']?(?<value>[^\s"',}]+)""")]
    private static partial Regex YamlUser();

    [GeneratedRegex("""\bpassword: *(?:"(?<value>[^"]+)"|'(?<value>[^']+)'|(?<value>[^\s,}]+))""")]
    private static partial Regex YamlPassword();
}
