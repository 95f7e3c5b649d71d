using System.Data.Common;
using System.Globalization;
using MySqlConnector;
using Npgsql;

namespace Testbed.Clients.Urls;

/// <summary>Reads ADO.NET's form with the drivers' own parsers, which know the synonyms of each keyword.</summary>
internal static class AdoNetSyntax
{
    /// <summary>Returns the store that the keywords or the port point to, or null if they do not decide.</summary>
    public static UrlScheme? StoreOf(string text)
    {
        var pairs = PairsOf(text);
        var isPostgres = pairs.TrueForAll(pair => TrySet(new NpgsqlConnectionStringBuilder(), pair));
        var isMySql = pairs.TrueForAll(pair => TrySet(new MySqlConnectionStringBuilder(), pair));
        if (isPostgres != isMySql)
        {
            return isPostgres ? UrlScheme.Postgres : UrlScheme.MySql;
        }

        return pairs.Find(pair => pair.Is("port"))?.Value switch
        {
            // The poolers PgBouncer and Supavisor listen on the other two ports.
            "5432" or "6432" or "6543" => UrlScheme.Postgres,
            "3306" => UrlScheme.MySql,
            _ => null,
        };
    }

    public static StoreUrl Parse(string text, UrlScheme? named)
    {
        var scheme = named ?? StoreOf(text)
            ?? throw new FormatException("this form does not name its store; add --system postgres, or --system mariadb for MySQL");
        DbConnectionStringBuilder driver = scheme == UrlScheme.Postgres
            ? new NpgsqlConnectionStringBuilder() : new MySqlConnectionStringBuilder();

        // The translation refuses the pairs that the driver does not know, unless they come from an older version.
        var unknown = PairsOf(text).FindAll(pair => !TrySet(driver, pair));
        var options = PairsOf(driver.ConnectionString).Select(pair => pair.Is("server") ? pair with { Name = "host" } : pair);
        return StoreUrl.Of(scheme, new UrlLocation([], "", [.. options, .. unknown]));
    }

    private static List<UrlOption> PairsOf(string text)
    {
        const string Advice = "write ADO.NET's form as Host=HOST;Username=NAME, and put a value with a semicolon in quotes";
        var builder = new DbConnectionStringBuilder();
        try
        {
            builder.ConnectionString = text;
        }
        catch (ArgumentException)
        {
            throw new FormatException(Advice);
        }

        // Such a keyword is probably the rest of a password.
        var names = builder.Keys.Cast<string>().ToList();
        if (names.Exists(name => !name.All(c => char.IsAsciiLetterOrDigit(c) || c is ' ' or '-' or '_')))
        {
            throw new FormatException(Advice);
        }

        return UrlOption.InOrder(names.ConvertAll(
            name => new UrlOption(name, Convert.ToString(builder[name], CultureInfo.InvariantCulture)!)));
    }

    private static bool TrySet(DbConnectionStringBuilder driver, UrlOption pair)
    {
        try
        {
            driver[pair.Name] = pair.Value;
            return true;
        }
        catch (Exception e) when (e is ArgumentException or FormatException or InvalidOperationException
            or OverflowException)
        {
            return false;
        }
    }
}
