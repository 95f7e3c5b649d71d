using System.Text.RegularExpressions;
using Testbed.Clients.Urls;
using Testbed.Evaluation;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.Redaction;

/// <summary>
/// Finds the passwords in the value of an option. They are recognized by their position, so that a password such as
/// "postgres" does not garble the rest of a command. The option decides the syntax: an HTTP request, or else a URL,
/// connection string or setting. A shell command may hold a secret anywhere, so it is hidden as a whole.
/// </summary>
internal static partial class Passwords
{
    public const string CommandOption = "--trigger";
    public const string RequestOption = "--app";

    /// <summary>The name of the placeholder that replaces a password, so that a saved command still works.</summary>
    public const string Placeholder = Placeholders.Variable + "TESTBED_PASSWORD";

    /// <summary>The text that replaces a password.</summary>
    public const string Hidden = "{" + Placeholder + "}";

    /// <summary>The text that replaces the command of <c>--trigger</c>.</summary>
    public const string HiddenCommand = "{" + Placeholders.Variable + CommandVariable + "}";

    /// <summary>The pattern for the end of a secret's name in a request's query or body.</summary>
    public const string NameInRequest =
        Secrets.Name + "|key|auth|authorization|jwt|bearer|sig|signature|session|sess(?:ion)?[-_]?id|sid|cookie|ticket|credentials?";

    /// <summary>A word that has a long run of letters and digits. Names, numbers and UUIDs have none.</summary>
    public const string Token =
        @"(?<![\w.%~+-])(?=[\w.%~+-]*?(?=[A-Za-z0-9]{16})(?=[A-Za-z]*\d)\d*[A-Za-z])[\w.%~+-]+=*";

    private const string CommandVariable = "TESTBED_TRIGGER";
    private const string Keyword = @"(?:[\w.-]*" + Secrets.Name + "|pwd|psw)";
    private const RegexOptions Options =
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.Singleline;

    /// <summary>Replaces the passwords in one argument, such as a URL or <c>db.passwd=secret</c>.</summary>
    public static string Hide(string argument, string? option = null)
    {
        if (option == CommandOption)
        {
            return HideCommand(argument);
        }

        foreach (var (index, found) in Find(argument, option).Index().Reverse())
        {
            // A request's secrets differ from the database's password, so each gets its own .http variable.
            var suffix = index == 0 ? "" : FormattableString.Invariant($"_{index + 1}");
            var placeholder = option == RequestOption ? "{{$env.TESTBED_APP_SECRET" + suffix + "}}" : Hidden;
            argument = argument.Remove(found.Index, found.Length).Insert(found.Index, placeholder);
        }

        return argument;
    }

    /// <summary>Replaces the passwords in a command line.</summary>
    public static IEnumerable<string> HideAll(IReadOnlyList<string> arguments) =>
        WithOptions(arguments).Select(each => Hide(each.Argument, each.Option));

    /// <summary>Returns the passwords in one argument, as they were typed.</summary>
    public static IEnumerable<string> In(string argument, string? option = null) =>
        Find(argument, option).Select(found => found.Value);

    /// <summary>Returns each word of a command line with its option, if that has a syntax of its own.</summary>
    public static IEnumerable<(string Argument, string? Option)> WithOptions(IReadOnlyList<string> arguments) =>
        arguments.Select((argument, i) => (argument, Array.Find(
            [CommandOption, RequestOption],
            option => ShellWord.IsOption(argument, option) || (i > 0 && arguments[i - 1] == option))));

    /// <summary>Replaces the passwords of an argument wherever a message quotes them.</summary>
    public static string HideIn(string message, string argument)
    {
        foreach (var found in Find(argument, option: null))
        {
            // Include the separator before the password, since the password alone may be an ordinary word.
            var separator = argument[found.Index - 1];
            message = message.Replace(separator + found.Value, separator + Hidden, StringComparison.Ordinal);
        }

        return message;
    }

    /// <summary>Replaces whatever looks like a password in a foreign text, such as an application's error.</summary>
    public static string HideInText(string text, string placeholder) => InText().Replace(text, placeholder);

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

    /// <summary>Restores a saved command. Throws <see cref="UsageException"/> if a variable is not set.</summary>
    public static string ExpandCommand(string command)
    {
        UsageException.ThrowIf(
            command == HiddenCommand && Environment.GetEnvironmentVariable(CommandVariable) is null or "",
            "results do not hold the command of a trigger, since it may have secrets; give it with --trigger COMMAND");

        // Releases before 0.12.0 saved a command with a placeholder for its password.
        return command.Contains(Hidden, StringComparison.Ordinal)
            ? command.Replace(Hidden, Expand(Hidden), StringComparison.Ordinal) : Expand(command);
    }

    /// <summary>Returns false if the value of <c>--app</c> is the path of a file.</summary>
    public static bool IsRequest(string argument) => Request().IsMatch(argument);

    /// <summary>Replaces a command. The argument may also be the option's name, alone or before the command.</summary>
    private static string HideCommand(string argument)
    {
        if (argument == CommandOption)
        {
            return argument;
        }

        var start = ShellWord.IsOption(argument, CommandOption) ? CommandOption.Length + 1 : 0;
        return Reference().IsMatch(argument[start..]) ? argument : argument[..start] + HiddenCommand;
    }

    /// <summary>Returns the places of the passwords. A reference to a variable is no password.</summary>
    private static IEnumerable<Group> Find(string argument, string? option) => option switch
    {
        RequestOption when !IsRequest(argument) => [],
        RequestOption => InRequest().Matches(argument).Where(found => !HttpReference().IsMatch(found.Value)),
        _ => PositionsIn(argument).Matches(argument).Where(found => !Reference().IsMatch(found.Value)),
    };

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

    // In order: a URL's user:password@, the same in Go's form for MySQL, a setting or a field with a telling name, and
    // the arguments of a call that connects, which PHP's stack traces show.
    [GeneratedRegex(
        @"(?<=://[^:/\s]{0,99}:)\S{1,200}(?=@)|(?<=\w:)[^\s:]{1,200}(?=@(?:tcp|unix)\()"
        + @"|(?<=(?:" + Secrets.Name + @"|\bpwd)\\?[""']?\s?(?:=>|=(?!>)|:)\s?)"
        + @"(?:\\?""[^""]{1,200}""|'[^']{1,200}'|[^\s;&]{1,200})"
        + @"|(?<=(?:connect|__construct)\()['""][^\n]{1,400}?['""](?=\)|,\s?(?:\d|Array|NULL))",
        Options)]
    private static partial Regex InText();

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

    [GeneratedRegex(@"://|^(?:--app[=:])?\s*(?:\{\{|(?i:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)\s)")]
    private static partial Regex Request();

    [GeneratedRegex(@"^\{\{[^{}]*\}\}$")]
    private static partial Regex HttpReference();

    // In order: the password of user:password@, a lone token@, a parameter with a telling name, and a token in the
    // path or the query.
    [GeneratedRegex(
        @"(?<=(?:://|^\S+\s+)[^:/?\s]*:)(?!//|\d+[/?])(?:\{\{[^{}]*\}\}|\S+)(?=@)"
        + @"|(?<=://)[^:/?\s{]+(?=:?@)"
        + @"|(?<=[?&;](?:[\w.%-]*(?:" + NameInRequest + @")|code)=)(?:\{\{[^{}]*\}\}|[^&\s])+"
        + @"|(?<=[^:/][/?][^\s{]*)" + Token,
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex InRequest();
}
