using System.Text.RegularExpressions;

namespace Testbed.Harness.Stores.Redaction;

/// <summary>
/// Does for the request of <c>--app</c> what <see cref="Passwords"/> does for a store's URL. The secrets get variables
/// of their own, since they differ from the database's password, and a URL may have several.
/// </summary>
internal static partial class UrlSecrets
{
    public const string Option = "--app";

    /// <summary>The text that replaces a secret in an answer of the application.</summary>
    public const string Hidden = "{secret}";

    /// <summary>The pattern for the end of a secret's name in a query or a body.</summary>
    public const string Name =
        Secrets.Name + "|key|auth|authorization|jwt|bearer|sig|signature|session|sess(?:ion)?[-_]?id|sid|cookie|ticket|credentials?";

    private const string Variable = "TESTBED_APP_SECRET";

    /// <summary>A word that has a long run of letters and digits. Names, numbers and UUIDs have none.</summary>
    private const string Token =
        @"(?<![\w.%~+-])(?=[\w.%~+-]*?(?=[A-Za-z0-9]{16})(?=[A-Za-z]*\d)\d*[A-Za-z])[\w.%~+-]+=*";

    /// <summary>Replaces each secret with a <c>.http</c> variable, so that a saved command works.</summary>
    public static string Hide(string argument)
    {
        foreach (var (i, secret) in Find(argument).Index().Reverse())
        {
            var name = i == 0 ? Variable : FormattableString.Invariant($"{Variable}_{i + 1}");
            argument = argument.Remove(secret.Index, secret.Length).Insert(secret.Index, "{{$env." + name + "}}");
        }

        return argument;
    }

    public static IEnumerable<string> In(string argument) => Find(argument).Select(secret => secret.Value);

    public static string HideTokens(string text) => AnyToken().Replace(text, Hidden);

    /// <summary>Returns false for the path of a file.</summary>
    public static bool IsRequest(string argument) => Request().IsMatch(argument);

    private static IEnumerable<Match> Find(string argument) => IsRequest(argument)
        ? Position().Matches(argument).Where(match => !Reference().IsMatch(match.Value)) : [];

    [GeneratedRegex(@"://|^(?:--app[=:])?\s*(?:\{\{|(?i:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)\s)")]
    private static partial Regex Request();

    [GeneratedRegex(@"^\{\{[^{}]*\}\}$")]
    private static partial Regex Reference();

    [GeneratedRegex(Token)]
    private static partial Regex AnyToken();

    // In order: the password of user:password@, a lone token@, a parameter with a telling name, and a token in the
    // path or the query.
    [GeneratedRegex(
        @"(?<=(?:://|^\S+\s+)[^:/?\s]*:)(?!//|\d+[/?])(?:\{\{[^{}]*\}\}|\S+)(?=@)"
        + @"|(?<=://)[^:/?\s{]+(?=:?@)"
        + @"|(?<=[?&;](?:[\w.%-]*(?:" + Name + @")|code)=)(?:\{\{[^{}]*\}\}|[^&\s])+"
        + @"|(?<=[^:/][/?][^\s{]*)" + Token,
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Position();
}
