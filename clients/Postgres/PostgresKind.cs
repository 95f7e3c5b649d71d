using System.Text.RegularExpressions;
using Testbed.Clients.Sql;

namespace Testbed.Clients.Postgres;

/// <summary>The client for PostgreSQL.</summary>
internal static partial class PostgresKind
{
    public static ClientKind Describe() => SqlKind.Of("postgres", new PostgresDialect(), new()
    {
        Scheme = PostgresUrls.Scheme, YcsbBindings = ["db", "postgrenosql", "pg"], Primary = null,
        PlaceOf = setting => KnownServer.PlaceIn("table", setting, setting("user") ?? "postgres"),
        Programs = ["postgres", "postmaster"],
        Self = new("SELECT extract(epoch FROM pg_postmaster_start_time())::text", "(.+)"),
        Groups = [new("SELECT system_identifier FROM pg_control_system()", "(.+)")],
        DataDirectory = new("SHOW data_directory", "^(/.*)"),
        Writer =
        [
            new("SELECT coalesce(host(inet_server_addr()), 'local'), current_setting('port'), "
                + "extract(epoch FROM pg_postmaster_start_time())::text, "
                + "extract(epoch FROM clock_timestamp() - pg_postmaster_start_time())::text WHERE NOT pg_is_in_recovery()",
                @"^(?<id>(?<name>\S+) (?<name>\d+)) (?<process>\S+) (?<uptime>\S+)"),
        ],
        ReadLoginsAsync = ReadLoginsAsync,
        PortPrefix = " --port[ =]| -p | port=|^PGPORT=|^POSTGRESQL_PORT_NUMBER=",
        DirectoryPrefix = " -D ?|^PGDATA=", CommitsAlone = true,
    });

    private static async Task ReadLoginsAsync(ContainerLogins logins)
    {
        var database = (await logins.VariableAsync("POSTGRES_DB", "POSTGRESQL_DATABASE", "POSTGRES_DATABASE"))?.Text;
        var file = logins.Container.IsPatroni ? await logins.PatroniFileAsync() : null;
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
        database ??= logins.Container.Variable("BITNAMI_APP_NAME") is null ? user : "postgres";
        logins.Add(user, await logins.VariableAsync("POSTGRES_PASSWORD", "POSTGRESQL_PASSWORD"), database);
        logins.AddWithoutPassword(user, database);
    }

    // The key's line, and the lines that are indented further.
    [GeneratedRegex(@"^( *)superuser:.*(?:\n\1 .*)*", RegexOptions.Multiline)]
    private static partial Regex Superuser();

    [GeneratedRegex("""\busername: *["']?(?<value>[^\s"',}]+)""")]
    private static partial Regex YamlUser();

    [GeneratedRegex("""\bpassword: *(?:"(?<value>[^"]+)"|'(?<value>[^']+)'|(?<value>[^\s,}]+))""")]
    private static partial Regex YamlPassword();
}
