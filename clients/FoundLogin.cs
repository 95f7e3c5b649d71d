namespace Testbed.Clients;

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
