using System.Text.RegularExpressions;
using Testbed.Clients;

namespace Testbed.Harness.Stores.Redaction;

/// <summary>Does for a shell command what <see cref="Passwords"/> does for a single argument.</summary>
internal static class ShellPasswords
{
    /// <summary>The option whose value is a shell command.</summary>
    public const string Option = "--trigger";

    private const string Placeholder = "{" + Passwords.Placeholder + "}";

    /// <summary>A word without its quotes. References to variables and files are no passwords.</summary>
    private const string Value = """(?:'(?<value>[^']+)'|"(?![$`])(?<value>[^"]+)"|(?![$`'"])(?<value>[^\s;|&'"]+))""";

    private static readonly Lazy<Regex> Position = new(DescribePositions);

    public static string Hide(string command)
    {
        foreach (var password in Find(command).Reverse())
        {
            command = command.Remove(password.Index, password.Length).Insert(password.Index, Placeholder);
        }

        return command;
    }

    /// <summary>Hides the passwords in a command line, of which one argument may be a shell command.</summary>
    public static IEnumerable<string> HideAll(IReadOnlyList<string> arguments) =>
        arguments.Select((argument, i) => Passwords.Hide(argument, OptionAt(arguments, i)));

    public static bool IsCommand(IReadOnlyList<string> arguments, int index) => OptionAt(arguments, index) == Option;

    public static IEnumerable<string> In(string command) => Find(command).Select(password => password.Value).Distinct();

    /// <summary>Replaces a command's passwords wherever its output repeats them.</summary>
    public static string HideIn(string output, string command) =>
        new Redactor(In(command).ToDictionary(password => password, _ => Placeholder)).Redact(output);

    /// <summary>Restores a saved command. Throws <see cref="UsageException"/> if the variable is not set.</summary>
    public static string Expand(string command) => command.Contains(Placeholder, StringComparison.Ordinal)
        ? command.Replace(Placeholder, Passwords.Expand(Placeholder), StringComparison.Ordinal)
        : command;

    /// <summary>Returns the option whose value an argument is, if that option has rules of its own.</summary>
    private static string? OptionAt(IReadOnlyList<string> arguments, int index) => Array.Find(
        [Option, UrlSecrets.Option],
        option => Reports.AgainCommand.IsOption(arguments[index], option)
            || (index > 0 && arguments[index - 1] == option));

    private static IEnumerable<Group> Find(string command) => Position.Value.Matches(command)
        .Select(match => match.Groups["value"]).Where(password => password.Value != Placeholder);

    // In order: a URL's user:password@, a variable or option with a telling name, and the short options of the
    // stores' tools, sshpass and curl.
    private static Regex DescribePositions() => new(
        @"://[^:/\s@]*:(?!\$)(?<value>[^\s/]+)@"
        + @"|(?<=(?i:" + Secrets.Name + @")=|\s--(?i:[\w-]*" + Secrets.Name + @")\s+|\b(?:Bearer|Basic)\s+|"
        + string.Join('|', KnownServer.All.SelectMany(server => server.ToolPasswords))
        + @"|\bsshpass\s+-p\s*|\s(?:-u[\s=]*|--user[\s=]+)[\w.-]+:)" + Value
        + @"|\s(?:-u|--user)[\s=]+['""][\w.-]+:(?!\$)(?<value>[^'""]+)");
}
