using System.Text.RegularExpressions;
using Testbed.Clients;
using Testbed.Clients.Urls;

namespace Testbed.Harness.Clusters;

/// <summary>A login that a container's configuration gives. It is no record, which would print the password.</summary>
/// <param name="source">The place of the password, such as "POSTGRES_PASSWORD of db".</param>
internal sealed class FoundLogin(string? user, string? password, string source)
{
    public string? User => user;

    public string? Password => password;

    public string Source => source;

    /// <summary>The database to write to, or null if the configuration names none.</summary>
    public string? Database { get; init; }

    /// <summary>The database that holds a MongoDB user.</summary>
    public string? UserDatabase { get; init; }

    /// <summary>The client settings that replace another login. An empty value stands for none.</summary>
    public Dictionary<string, string> Settings
    {
        get
        {
            Dictionary<string, string> settings = new() { ["user"] = user ?? "", ["password"] = password ?? "" };
            if (UserDatabase is not null)
            {
                settings["auth_database"] = UserDatabase;
            }

            return settings;
        }
    }

    public Dictionary<string, string> SettingsIn(string? database) =>
        database is null ? Settings : new(Settings) { [RoutingClient.DatabaseSetting] = database };
}

/// <summary>
/// Reads a server's logins from its container, by the conventions of the official images, Bitnami's, Patroni and
/// Spilo. It never guesses a password.
/// </summary>
internal sealed partial class ContainerLogins(NamedContainer container)
{
    private readonly List<FoundLogin> _logins = [];

    /// <summary>Returns the logins, the most privileged first. The last one has no password.</summary>
    public static async Task<List<FoundLogin>> ReadAsync(NamedContainer container, UrlScheme scheme)
    {
        var reader = new ContainerLogins(container);
        await (scheme.Name switch
        {
            "postgres" => reader.ReadPostgresAsync(),
            "mysql" => reader.ReadMySqlAsync(),
            "mongodb" => reader.ReadMongoAsync(),
            "redis" => reader.ReadRedisAsync(),
            "nats" => reader.ReadNatsAsync(),
            _ => reader.ReadEtcdAsync(),
        });
        return reader._logins;
    }

    /// <summary>Returns the text of Patroni's configuration file, or null.</summary>
    public static async Task<string?> PatroniFileAsync(NamedContainer container) =>
        (await new ContainerLogins(container).ConfigurationAsync(".yml", ".yaml"))?.Text;

    private async Task ReadPostgresAsync()
    {
        var database = (await VariableAsync("POSTGRES_DB", "POSTGRESQL_DATABASE", "POSTGRES_DATABASE"))?.Text;
        var file = container.IsPatroni ? await ConfigurationAsync(".yml", ".yaml") : null;
        var block = Superuser().Match(file?.Text ?? "").Value;
        var superuser = await VariableAsync("PATRONI_SUPERUSER_USERNAME", "PGUSER_SUPERUSER")
            ?? InFile(file, YamlUser().Match(block));
        var password = await VariableAsync("PATRONI_SUPERUSER_PASSWORD", "PGPASSWORD_SUPERUSER")
            ?? InFile(file, YamlPassword().Match(block));
        Add(superuser?.Text ?? "postgres", password, database ?? "postgres");
        Add("postgres", await VariableAsync("POSTGRESQL_POSTGRES_PASSWORD", "POSTGRES_POSTGRES_PASSWORD"), database ?? "postgres");

        // The official image names the database after the user. Bitnami's creates none.
        var user = (await VariableAsync("POSTGRES_USER", "POSTGRESQL_USERNAME", "POSTGRESQL_USER", "POSTGRES_USERNAME"))?.Text
            ?? "postgres";
        database ??= container.Variable("BITNAMI_APP_NAME") is null ? user : "postgres";
        Add(user, await VariableAsync("POSTGRES_PASSWORD", "POSTGRESQL_PASSWORD"), database);
        AddWithoutPassword(user, database);
    }

    private async Task ReadMySqlAsync()
    {
        var database = (await EitherAsync("DATABASE"))?.Text;
        var root = (await EitherAsync("ROOT_USER"))?.Text ?? "root";
        Add(root, await EitherAsync("ROOT_PASSWORD") ?? await EitherAsync("MASTER_ROOT_PASSWORD"), database);
        if (await EitherAsync("USER") is { } user)
        {
            Add(user.Text, await EitherAsync("PASSWORD"), database);
        }

        AddWithoutPassword(root, database);

        Task<Value?> EitherAsync(string name) => VariableAsync("MARIADB_" + name, "MYSQL_" + name);
    }

    private async Task ReadMongoAsync()
    {
        var root = await VariableAsync("MONGO_INITDB_ROOT_USERNAME", "MONGODB_INITDB_ROOT_USERNAME", "MONGODB_ROOT_USER");
        var password = await VariableAsync(
            "MONGO_INITDB_ROOT_PASSWORD", "MONGODB_INITDB_ROOT_PASSWORD", "MONGODB_ROOT_PASSWORD",
            "MONGODB_INITIAL_PRIMARY_ROOT_PASSWORD");
        Add(root?.Text ?? "root", password, userDatabase: "admin");
        if (await VariableAsync("MONGODB_USERNAME") is { } user && await VariableAsync("MONGODB_DATABASE") is { } own)
        {
            Add(user.Text, await VariableAsync("MONGODB_PASSWORD"), own.Text, own.Text);
        }

        AddWithoutPassword();
    }

    private async Task ReadRedisAsync()
    {
        var file = await ConfigurationAsync(".conf");
        var variable = container.IsSentinel
            ? await VariableAsync("REDIS_SENTINEL_PASSWORD", "VALKEY_SENTINEL_PASSWORD")
            : await VariableAsync("REDIS_PASSWORD", "VALKEY_PASSWORD", "KEYDB_PASSWORD");
        Add(null, await ArgumentAsync("--requirepass") ?? InFile(file, RequirePass().Match(file?.Text ?? "")));
        Add(null, variable);
        AddWithoutPassword();
    }

    private async Task ReadNatsAsync()
    {
        if ((await ArgumentAsync("--user") ?? await VariableAsync("NATS_USERNAME")) is { } user)
        {
            Add(user.Text, await ArgumentAsync("--pass") ?? await VariableAsync("NATS_PASSWORD"));
        }

        Add(null, await ArgumentAsync("--auth") ?? await VariableAsync("NATS_TOKEN"));
        AddWithoutPassword();
    }

    private async Task ReadEtcdAsync()
    {
        Add("root", await VariableAsync("ETCD_ROOT_PASSWORD"));
        AddWithoutPassword();
    }

    private void Add(string? user, Value? password, string? database = null, string? userDatabase = null)
    {
        if (password is not null && !_logins.Exists(each => each.User == user && each.Password == password.Text))
        {
            _logins.Add(new(user, password.Text, $"{password.Place} of {container.ShortName}")
            {
                Database = database, UserDatabase = userDatabase,
            });
        }
    }

    private void AddWithoutPassword(string? user = null, string? database = null) =>
        _logins.Add(new(user, null, container.ShortName) { Database = database });

    /// <summary>Returns the first of the variables that is set, directly or as the path in its _FILE form.</summary>
    private async Task<Value?> VariableAsync(params string[] names)
    {
        foreach (var name in names)
        {
            if (await FileAsync(container.Variable(name + "_FILE")) is { } text)
            {
                return new Value(text, name + "_FILE");
            }

            if (container.Variable(name) is { } value)
            {
                return new Value(value, name);
            }
        }

        return null;
    }

    /// <summary>Returns an option's value among the arguments, or within a script or a variable of arguments.</summary>
    private async Task<Value?> ArgumentAsync(string option)
    {
        var place = "the argument " + option;
        if (container.Arguments.SkipWhile(word => word != option).ElementAtOrDefault(1) is { } word)
        {
            return word.Length == 0 ? null : new Value(word, place);
        }

        var match = container.Arguments.Concat(container.Variables).SelectMany(text => OptionInScript().Matches(text))
            .FirstOrDefault(each => each.Groups["option"].Value == option);
        if (match is null)
        {
            return null;
        }

        var text = match.Groups["value"].Value;
        if (!match.Groups["literal"].Success && Substitution().Match(text) is { Success: true } substitution)
        {
            text = substitution.Groups["path"].Success
                ? await FileAsync(substitution.Groups["path"].Value) : container.Variable(substitution.Groups["name"].Value);
        }

        return text is [_, ..] ? new Value(text, place) : null;
    }

    /// <summary>Returns the first readable file with such an ending that the container's commands name.</summary>
    private async Task<Value?> ConfigurationAsync(params string[] endings)
    {
        var words = container.Commands.Concat(container.Arguments).SelectMany(text => PathWord().Matches(text));
        var paths = words.Select(word => word.Value)
            .Where(word => endings.Any(ending => word.EndsWith(ending, StringComparison.Ordinal)));
        foreach (var path in paths.Distinct())
        {
            if (await FileAsync(path) is { } text)
            {
                return new Value(text, path);
            }
        }

        return null;
    }

    // As in a shell's $(< file), the line breaks at the end are not part of the value.
    private async Task<string?> FileAsync(string? path) =>
        path is not null && (await container.Door.ReadAsync(path))?.TrimEnd('\n') is [_, ..] text ? text : null;

    private static Value? InFile(Value? file, Match match) =>
        match.Success ? new Value(match.Groups["value"].Value, file!.Place) : null;

    [GeneratedRegex("""(?<option>--\w+)[ =]+(?:(?<literal>')(?<value>[^']*)'|"(?<value>[^"]*)"|(?<value>\$\([^)]*\)|[^\s;]+))""")]
    private static partial Regex OptionInScript();

    [GeneratedRegex(@"^\$(?:(?<name>\w+)|\{(?<name>\w+)(?::?\?[^}]*)?\}|\((?:cat |< ?)(?<path>[^\s)]+)\))$")]
    private static partial Regex Substitution();

    [GeneratedRegex(@"[\w./-]+")]
    private static partial Regex PathWord();

    [GeneratedRegex("""^[ \t]*requirepass[ \t]+(?:"(?<value>[^"]+)"|'(?<value>[^']+)'|(?<value>[^\s"']\S*))""", RegexOptions.Multiline)]
    private static partial Regex RequirePass();

    // The key's line, and the lines that are indented further.
    [GeneratedRegex(@"^( *)superuser:.*(?:\n\1 .*)*", RegexOptions.Multiline)]
    private static partial Regex Superuser();

    [GeneratedRegex("""\busername: *["']?(?<value>[^\s"',}]+)""")]
    private static partial Regex YamlUser();

    [GeneratedRegex("""\bpassword: *(?:"(?<value>[^"]+)"|'(?<value>[^']+)'|(?<value>[^\s,}]+))""")]
    private static partial Regex YamlPassword();

    private sealed record Value(string Text, string Place);
}
