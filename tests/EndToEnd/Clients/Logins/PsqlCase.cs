namespace Testbed.Tests.EndToEnd.Clients.Logins;

/// <summary>A connection string for PostgreSQL, with the variables and default files around it.</summary>
internal sealed class PsqlCase
{
    public const string Password = "her-secret";

    private static readonly string[] Modes = ["disable", "prefer", "require", "require", "verify-ca", "verify-full", "verify-full"];

    private readonly Random _random;
    private readonly bool _isUrl;
    private readonly string _start = "";

    /// <param name="ports">The ports to choose from. Every case names one, so that none dials libpq's default.</param>
    public PsqlCase(Random random, LoginFiles files, string[] ports)
    {
        _random = random;
        _isUrl = random.Percent(75);
        string Host() => random.OneOf("localhost", "127.0.0.1", "127.0.0.2");
        string Port() => random.OneOf(ports);
        string User() => random.OneOf("ann", "ann", "encrypted", "encrypted", "holder", "trusted", "plain");
        string Secret() => random.Percent(90) ? Password : "mistaken";
        string Authority() => files[random.OneOf("ours", "ours", "other")];

        Place("host", 20, "PGHOST", 100, () => random.Percent(85) ? Host() : "127.0.0.2,127.0.0.1");
        Place("port", 20, "PGPORT", 100, () => random.Percent(93) ? Port() : $"{Port()},{Port()}");
        Place("user", 30, "PGUSER", 100, User);
        Place("password", 40, "PGPASSWORD", 50, Secret);
        Place("dbname", 20, "PGDATABASE", 100, () => random.OneOf("postgres", "template1"));
        Place("sslmode", 60, "PGSSLMODE", 40, () => random.OneOf(Modes));
        Place("sslrootcert", 35, "PGSSLROOTCERT", 30, Authority);
        Place("channel_binding", 8, "PGCHANNELBINDING", 8, () => random.OneOf("require", "disable"));
        Place("ssl_min_protocol_version", 8, "PGSSLMINPROTOCOLVERSION", 8, () => random.OneOf("TLSv1.2", "TLSv1.3"));
        Place("ssl_max_protocol_version", 8, "PGSSLMAXPROTOCOLVERSION", 8, () => random.OneOf("TLSv1.2", "TLSv1.3"));
        PlaceFiles(files);
        if (_isUrl)
        {
            var login = random.OneOf("", User() + "@", $"{User()}:{Secret()}@");
            var hosts = random.OneOf("", Host(), ":" + Port(), $"{Host()}:{Port()}", $"127.0.0.1:{Port()},127.0.0.2:{Port()}");
            _start = $"postgresql://{login}{hosts}/{random.OneOf("", "postgres", "template1")}";
        }
        else
        {
            Options["connect_timeout"] = "60";
        }
    }

    public Dictionary<string, string> Options { get; } = [];

    public Dictionary<string, string> Variables { get; } = [];

    /// <summary>Maps a path in the home directory to the name of its content in <see cref="LoginFiles"/>.</summary>
    public Dictionary<string, string> Home { get; } = [];

    public string? Mode => Options.GetValueOrDefault("sslmode") ?? Variables.GetValueOrDefault("PGSSLMODE");

    public bool HasOpenKey { get; private set; }

    /// <summary>Returns the connection string, with another TLS mode if one is given.</summary>
    public string Text(string? mode = null)
    {
        var pairs = Options.Select(each => $"{each.Key}={each.Value}").Concat(mode is null ? [] : ["sslmode=" + mode]);
        return _isUrl ? $"{_start}?{string.Join('&', pairs)}".TrimEnd('?') : string.Join(' ', pairs);
    }

    public override string ToString() =>
        $"{Text()}\n  {string.Join(' ', Variables.Concat(Home).Select(each => $"{each.Key}={each.Value}"))}";

    private void PlaceFiles(LoginFiles files)
    {
        PlaceFile(".postgresql/root.crt", 40, _random.OneOf("ours", "ours", "other"));
        PlaceFile(".postgresql/root.crl", 6, "revoked");
        PlaceFile(".pgpass", 60, _random.OneOf("pgpass", "pgpass", "open-pgpass"));
        var source = _random.Next(6);
        HasOpenKey = source < 3 && _random.Percent(15);
        var key = HasOpenKey ? "open-key" : "key";
        if (source == 0)
        {
            Options["sslcert"] = files["holder"];
            Options["sslkey"] = files[key];
        }
        else if (source == 1)
        {
            Variables["PGSSLCERT"] = files["holder"];
            Variables["PGSSLKEY"] = files[key];
        }
        else if (source == 2)
        {
            Home[".postgresql/postgresql.crt"] = "holder";
            Home[".postgresql/postgresql.key"] = key;
        }
    }

    private void PlaceFile(string path, int chance, string content)
    {
        if (_random.Percent(chance))
        {
            Home[path] = content;
        }
    }

    private void Place(string option, int chance, string variable, int variableChance, Func<string> value)
    {
        if (_random.Percent(chance))
        {
            Options[option] = value();
        }

        if (_random.Percent(variableChance))
        {
            Variables[variable] = value();
        }
    }
}
