using System.Text.RegularExpressions;
using Testbed.Clients.Urls;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.Redaction;

/// <summary>
/// Keeps the passwords in options out of everything that is printed or saved. They are recognized by their position, so
/// that a password such as "postgres" does not garble the rest of a command.
/// </summary>
internal static partial class Passwords
{
    /// <summary>The name of the placeholder that replaces a password, so that a saved command still works.</summary>
    public const string Placeholder = Placeholders.Variable + "TESTBED_PASSWORD";

    private const string Keyword = @"(?:[\w.-]*" + Secrets.Name + "|pwd|psw)";
    private const RegexOptions Options =
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.Singleline;

    /// <summary>Replaces the passwords in one argument, such as a URL or <c>db.passwd=secret</c>.</summary>
    public static string Hide(string argument) => PositionsIn(argument).Replace(
        argument, found => Reference().IsMatch(found.Value) ? found.Value : $"{{{Placeholder}}}");

    /// <summary>Replaces the secrets in the value of an option, by the rules for that option.</summary>
    public static string Hide(string value, string? option) => option switch
    {
        ShellPasswords.Option => ShellPasswords.Hide(value),
        UrlSecrets.Option => UrlSecrets.Hide(value),
        _ => Hide(value),
    };

    /// <summary>Returns the passwords in one argument, as they were typed.</summary>
    public static IEnumerable<string> In(string argument) =>
        PositionsIn(argument).Matches(argument).Select(found => found.Value).Where(text => !Reference().IsMatch(text));

    /// <summary>Replaces the passwords of an argument wherever a message quotes them.</summary>
    public static string HideIn(string message, string argument)
    {
        foreach (var found in PositionsIn(argument).Matches(argument).Where(found => !Reference().IsMatch(found.Value)))
        {
            // Include the separator before the password, since the password alone may be an ordinary word.
            var separator = argument[found.Index - 1];
            message = message.Replace(separator + found.Value, $"{separator}{{{Placeholder}}}", StringComparison.Ordinal);
        }

        return message;
    }

    /// <summary>
    /// Returns the environment variable's value if the text is <c>{env:NAME}</c>, and otherwise the text itself.
    /// </summary>
    public static string Expand(string text)
    {
        if (Reference().Match(text) is not { Groups: [_, { Success: true }] } reference)
        {
            return text;
        }

        var variable = reference.Groups[1].Value;
        return Environment.GetEnvironmentVariable(variable) ?? throw new UsageException(
            $"an option uses {text}, because runs save no passwords; set the environment variable {variable}");
    }

    /// <summary>Returns the pattern for an argument's form, which decides where a password ends.</summary>
    private static Regex PositionsIn(string argument)
    {
        var text = argument[Option().Match(argument).Length..];
        return ConnectionForms.Of(text) switch
        {
            ConnectionForm.GoMySql => InGoForm(),
            ConnectionForm.StackExchange => InList(),
            ConnectionForm.Pdo when text.Contains(';', StringComparison.Ordinal) => InAdoNetForm(),

            // A single pair is a setting or a property, whose value may contain any separator.
            ConnectionForm.AdoNet when Server().IsMatch(text) => InAdoNetForm(),
            ConnectionForm.Libpq when Server().IsMatch(text) => InLibpqForm(),
            _ => Position(),
        };
    }

    [GeneratedRegex(@"^(?:--?[\w-]+=|nodes=|(?!-)\w+\.url=)+")]
    private static partial Regex Option();

    [GeneratedRegex(@"(?:^|[\s;])(?:host|server|data ?source|addr|address|dbname|database)\s*=", Options)]
    private static partial Regex Server();

    [GeneratedRegex(@"(?<=^[^:]*:).+(?=@\w+\()", Options)]
    private static partial Regex InGoForm();

    // A value extends to the next option, because a password may contain the separator by mistake.
    [GeneratedRegex(@"(?<=,\s*" + Keyword + @"\s*=\s*)(?!\s)(?:(?!,\s*(?:\w+\s*=|$)).)+", Options)]
    private static partial Regex InList();

    [GeneratedRegex(
        @"(?<=(?:^|[;=:])\s*[\w ]*" + Keyword + @"\s*=\s*)(?![\s;])"
        + @"(?:""(?:[^""]|"""")*""|'(?:[^']|'')*'|(?:(?!\s*;\s*(?:[\w ]+=|$)).)+)",
        Options)]
    private static partial Regex InAdoNetForm();

    [GeneratedRegex(
        @"(?<=(?:^|[\s='])" + Keyword + @"\s*=\s*)(?!\s)(?:'(?:[^'\\]|\\.)*'|(?:\\.|(?!\s+\w+\s*=).)+)", Options)]
    private static partial Regex InLibpqForm();

    // The second form is a variable of --app.
    [GeneratedRegex(@"^\{env:(\w+)\}$|^\{\{[$\w][\w. ]*\}\}$")]
    private static partial Regex Reference();

    // In order: a URL's user:password@, the same with "?x=" in a password that cannot be a port, a lone password@,
    // Lettuce's option before "#service", a URL's option, one of several pairs in an argument, and an argument that is
    // one pair. "pass=2" is more likely a label than a password.
    [GeneratedRegex(
        @"(?<=://[^:/?\[]*:)" + UrlSyntax.LoginCharacter + "+(?=@)"
        + @"|(?<=://[^:/?\[]*:)(?!\d+[/?,])(?:(?!://).)+(?=@)"
        + @"|(?<=(?:rediss?|valkeys?|nats|-sentinel)://)(?:(?!:)" + UrlSyntax.LoginCharacter + ")+(?=@(?!" + UrlSyntax.LoginCharacter + "*@))"
        + @"|(?<=[?&]sentinelPassword=)[^&]+(?=#[^&#]*$)"
        + @"|(?<=[?&][\w.-]*" + Secrets.Name + "=)[^&]+"
        + @"|(?<=[\s;,][\w.=-]*" + Secrets.Name + @"=)(?:(?!\s+[\w.-]+=).)+"
        + @"|(?<=^(?!pass=)\s*[\w.:=-]*" + Secrets.Name + @"\s*=).+",
        Options)]
    private static partial Regex Position();
}
