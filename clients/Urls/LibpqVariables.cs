namespace Testbed.Clients.Urls;

/// <summary>The environment variables that fill in what a connection string for PostgreSQL leaves out.</summary>
/// <param name="lookUp">Returns the value of a variable, or null.</param>
internal sealed class LibpqVariables(Func<string, string?> lookUp)
{
    /// <summary>
    /// The option that each variable stands for (PostgreSQL's manual, "Environment Variables"). Npgsql itself honours
    /// PGPASSFILE and PGSSLNEGOTIATION.
    /// </summary>
    private static readonly (string Variable, string Option)[] Options =
    [
        ("PGUSER", "user"), ("PGPASSWORD", "password"), ("PGDATABASE", "dbname"), ("PGOPTIONS", "options"),
        ("PGAPPNAME", "application_name"), ("PGSSLMODE", "sslmode"), ("PGREQUIRESSL", "requiressl"),
        ("PGSSLROOTCERT", "sslrootcert"), ("PGSSLCERT", "sslcert"), ("PGSSLKEY", "sslkey"),
        ("PGCHANNELBINDING", "channel_binding"), ("PGTARGETSESSIONATTRS", "target_session_attrs"),
        ("PGLOADBALANCEHOSTS", "load_balance_hosts"), ("PGGSSENCMODE", "gssencmode"), ("PGSSLCRL", "sslcrl"),
        ("PGSSLCRLDIR", "sslcrldir"), ("PGSSLMINPROTOCOLVERSION", "ssl_min_protocol_version"),
        ("PGSSLMAXPROTOCOLVERSION", "ssl_max_protocol_version"), ("PGSSLCERTMODE", "sslcertmode"),
        ("PGSSLSNI", "sslsni"), ("PGREQUIREAUTH", "require_auth"), ("PGHOSTADDR", "hostaddr"), ("PGSERVICE", "service"),
    ];

    private readonly List<string> _used = [];

    public static LibpqVariables OfProcess => new(Environment.GetEnvironmentVariable);

    public bool NamesHost => Find("PGHOST") is not null;

    /// <summary>Names the variables that have been used so far. Null if there are none.</summary>
    public string? Note => _used.Count == 0 ? null : "taken from the environment: " + string.Join(", ", _used);

    /// <summary>The directory of libpq's default certificates, or null if the user has no home directory.</summary>
    public string? Directory => Find(OperatingSystem.IsWindows() ? "APPDATA" : "HOME") is { } home
        ? Path.Combine(home, OperatingSystem.IsWindows() ? "postgresql" : ".postgresql") : null;

    /// <summary>Fills in a missing host and missing ports.</summary>
    public IReadOnlyList<string> Complete(IReadOnlyList<string> hosts)
    {
        if (hosts is [] or [[':', ..]] && Find("PGHOST") is { } named)
        {
            _used.Add("PGHOST");
            hosts = StoreUrl.WithPorts(named.Split(','), hosts is [var port] ? port[1..] : null);
        }

        if (hosts.Any(host => !StoreUrl.HasPort(host)) && Find("PGPORT") is { } ports)
        {
            _used.Add("PGPORT");
            return StoreUrl.WithPorts(hosts, ports);
        }

        return hosts;
    }

    /// <summary>
    /// Returns the client settings that the variables add. Throws <see cref="FormatException"/> if one cannot be
    /// honoured.
    /// </summary>
    /// <param name="given">The settings that the user gave in another way.</param>
    public Dictionary<string, string> SettingsBeside(IReadOnlyDictionary<string, string> given)
    {
        var weakensCheck = given.GetValueOrDefault("tls_verify") is "none" or "ca"
            || given.GetValueOrDefault("tls") is "false" or "prefer";
        List<UrlOption> options = [];
        foreach (var (variable, name) in Options)
        {
            var isOverridden = (name is "sslmode" or "requiressl" && given.ContainsKey("tls"))
                || (name == "sslrootcert" && given.ContainsKey("tls_ca"));
            if (isOverridden || Find(variable) is not { } value)
            {
                continue;
            }

            var option = new UrlOption(name, value) { Label = variable };
            if (option is { Name: "sslrootcert", Value: ClientSecurity.SystemAuthorities } && weakensCheck)
            {
                // libpq refuses this too, instead of connecting without the check that the variable asks for.
                throw new FormatException($"{variable}=system needs sslmode=verify-full; use that mode");
            }

            if (UrlScheme.Postgres.Options.Translate([option]).Keys.Except(given.Keys).Any())
            {
                _used.Add(variable);
                options.Add(option);
            }
        }

        var settings = UrlScheme.Postgres.Options.Translate(options)
            .ExceptBy(given.Keys, each => each.Key).ToDictionary();
        if (ClientSecurity.DecideTls(settings) && !ClientSecurity.DecideTls(given))
        {
            // Files alone do not change libpq's default mode.
            settings.TryAdd("tls", "prefer");
        }

        return settings;
    }

    private string? Find(string variable) => lookUp(variable) is [_, ..] value ? value : null;
}
