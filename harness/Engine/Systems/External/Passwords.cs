using System.Text.RegularExpressions;
using Testbed.Clients.Urls;

namespace Testbed.Harness.Systems.External;

/// <summary>
/// Keeps the passwords in options out of everything that is printed or saved. They are recognized by their position, so
/// that a password such as "postgres" does not garble the rest of a command.
/// </summary>
internal static partial class Passwords
{
    /// <summary>The name of the placeholder that replaces a password, so that a saved command still works.</summary>
    public const string Placeholder = Placeholders.Variable + "TESTBED_PASSWORD";

    /// <summary>Replaces the passwords in one argument, such as a URL or <c>db.passwd=secret</c>.</summary>
    public static string Hide(string argument) => Position().Replace(
        argument, found => Reference().IsMatch(found.Value) ? found.Value : $"{{{Placeholder}}}");

    /// <summary>Replaces the passwords of the arguments wherever a message quotes them.</summary>
    public static string HideIn(string message, params IEnumerable<string> arguments)
    {
        foreach (var argument in arguments)
        {
            foreach (Match found in Position().Matches(argument))
            {
                // Include the separator before the password, since the password alone may be an ordinary word.
                var separator = argument[found.Index - 1];
                if (!Reference().IsMatch(found.Value))
                {
                    message = message.Replace(
                        separator + found.Value, $"{separator}{{{Placeholder}}}", StringComparison.Ordinal);
                }
            }
        }

        return message;
    }

    /// <summary>
    /// Returns the environment variable's value if the text is <c>{env:NAME}</c>, and otherwise the text itself.
    /// </summary>
    public static string Expand(string text)
    {
        if (Reference().Match(text) is not { Success: true } reference)
        {
            return text;
        }

        var variable = reference.Groups[1].Value;
        return Environment.GetEnvironmentVariable(variable) ?? throw new UsageException(
            $"an option uses {text}, because runs save no passwords; set the environment variable {variable}");
    }

    [GeneratedRegex(@"^\{env:(\w+)\}$")]
    private static partial Regex Reference();

    // In order: a URL's user:password@, the same with "?x=" in a password that cannot be a port, Redis's password@, a
    // URL's option, one of several pairs in an argument, and an argument that is one pair. "pass=2" is more likely a
    // label than a password.
    [GeneratedRegex(
        @"(?<=://[^:/?\[]*:)" + StoreUrl.LoginCharacter + "+(?=@)"
        + @"|(?<=://[^:/?\[]*:)(?!\d+[/?,])(?:(?!://).)+(?=@)"
        + @"|(?<=(?:redis|valkey)s?://)(?:(?!:)" + StoreUrl.LoginCharacter + ")+(?=@(?!" + StoreUrl.LoginCharacter + "*@))"
        + @"|(?<=[?&][\w.-]*" + Secrets.Name + "=)[^&]+"
        + @"|(?<=[\s;,][\w.=-]*" + Secrets.Name + @"=)(?:(?!\s+[\w.-]+=).)+"
        + @"|(?<=^(?!pass=)\s*[\w.:=-]*" + Secrets.Name + @"\s*=).+",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.Singleline)]
    private static partial Regex Position();
}
