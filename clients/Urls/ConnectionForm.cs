using System.Text.RegularExpressions;

namespace Testbed.Clients.Urls;

/// <summary>The syntax of a connection string.</summary>
internal enum ConnectionForm
{
    Url,

    /// <summary><c>Host=h;Username=u</c></summary>
    AdoNet,

    /// <summary><c>host=h user=u</c></summary>
    Libpq,

    /// <summary><c>u:p@tcp(h)/d</c></summary>
    GoMySql,

    /// <summary><c>h:6379,password=p</c></summary>
    StackExchange,

    /// <summary><c>pgsql:host=h;user=u</c></summary>
    Pdo,
}

internal static partial class ConnectionForms
{
    /// <summary>Recognizes a form by its beginning, because a password may contain any separator.</summary>
    public static ConnectionForm? Of(string text) => Unwrap(text) switch
    {
        var each when Url().IsMatch(each) => ConnectionForm.Url,
        var each when GoMySql().IsMatch(each) => ConnectionForm.GoMySql,
        var each when Pdo().IsMatch(each) => ConnectionForm.Pdo,
        var each when StackExchange().IsMatch(each) => ConnectionForm.StackExchange,
        var each when AdoNet().IsMatch(each) => ConnectionForm.AdoNet,
        var each when Libpq().IsMatch(each) => ConnectionForm.Libpq,
        var each when each.Contains("://", StringComparison.Ordinal) => ConnectionForm.Url,
        _ => null,
    };

    /// <summary>Returns the URL in a line such as <c>DATABASE_URL="postgres://h"</c>, or else the text.</summary>
    public static string Unwrap(string text) =>
        Assignment().Match(text.Trim()) is { Success: true } line ? line.Groups["url"].Value : text.Trim();

    [GeneratedRegex(
        @"^(?:export\s+)?[\w.]*(?:url|uri|dsn)\w*(?:\s*=\s*|:\s+)(?<quote>[""']?)(?<url>[\w+:-]+://.*?)\k<quote>?$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Assignment();

    [GeneratedRegex(@"^(?:[\w+-]+://|jdbc:|r2dbc:)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Url();

    [GeneratedRegex(@"^(?:pgsql|mysql):\s*\w+\s*=")]
    private static partial Regex Pdo();

    [GeneratedRegex(@"^(?:[^:=\s]*(?::.*)?@)?(?:tcp[46]?|unix)\(", RegexOptions.Singleline)]
    private static partial Regex GoMySql();

    [GeneratedRegex(@"^(?:[\w.:\[\]-]+\s*,\s*)+\w+\s*=")]
    private static partial Regex StackExchange();

    // libpq's keywords are lowercase, and spaces separate its pairs.
    [GeneratedRegex(@"^(?:[A-Z][\w ]*=|[\w ]+=[^;=]*;)")]
    private static partial Regex AdoNet();

    [GeneratedRegex(@"^[a-z_]+\s*=")]
    private static partial Regex Libpq();
}
