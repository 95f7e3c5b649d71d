using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;

namespace Testbed.Harness.Cli;

/// <summary>Turns parse errors into two lines: what is wrong, and how to get help.</summary>
internal static class UsageErrors
{
    /// <summary>
    /// The help names of the arguments that hold user data (keys and values), which may legitimately start with dashes.
    /// </summary>
    private static readonly HashSet<string> Data =
        new(["KEY", "VALUE", "EXPECTED", "START"], StringComparer.Ordinal);

    /// <summary>
    /// Detects an option that the parser mistook for a value, such as a file name. Returns the error lines, or null if
    /// there is no such option. Text after <c>--</c> or <c>=</c> is always treated as a value.
    /// </summary>
    public static IReadOnlyList<string>? Stray(ParseResult result, IReadOnlyList<string> typed)
    {
        var command = result.CommandResult.Command;
        if (result.Action != command.Action && result.Action is not ParseErrorAction)
        {
            return null;
        }

        var path = HelpText.Path(command);
        if (OptionWithoutValue(result, typed) is { } name)
        {
            return [$"{name} needs a value", ReadOn(path)];
        }

        var taken = result.CommandResult.Children.Where(child => child switch
        {
            ArgumentResult argument => !Data.Contains(argument.Argument.HelpName ?? ""),
            OptionResult { Option: var option } =>
                option.ValueType == typeof(string) && !Data.Contains(option.HelpName ?? ""),
            _ => false,
        }).SelectMany(child => child.Tokens).Select(token => token.Value).ToHashSet(StringComparer.Ordinal);
        if (YcsbAdvice(result, typed) is { Count: > 0 } advice)
        {
            return [.. advice, ReadOn(path)];
        }

        return typed.TakeWhile(word => word != "--")
            .FirstOrDefault(word => word.StartsWith("--", StringComparison.Ordinal) && taken.Contains(word))
            is { } stray ? [Unmatched(stray, command, path), ReadOn(path)] : null;
    }

    /// <summary>Returns the error lines for a command line that could not be parsed.</summary>
    public static IReadOnlyList<string> Lines(ParseResult result)
    {
        var command = result.CommandResult.Command;
        var path = HelpText.Path(command);
        return [Problem(result, command, path), ReadOn(path)];
    }

    /// <summary>Returns the first option that is followed by another option instead of its value, or null.</summary>
    private static string? OptionWithoutValue(ParseResult result, IReadOnlyList<string> typed)
    {
        var options = result.CommandResult.Command.Options.Concat(result.RootCommandResult.Command.Options).ToList();
        var names = options.SelectMany(NamesOf).ToHashSet(StringComparer.Ordinal);
        var needValues = options
            .Where(option => option.Arity.MinimumNumberOfValues > 0 && !Data.Contains(option.HelpName ?? ""))
            .SelectMany(NamesOf).ToHashSet(StringComparer.Ordinal);
        var words = typed.TakeWhile(word => word != "--").ToList();
        return words.Zip(words.Skip(1))
            .FirstOrDefault(pair => needValues.Contains(pair.First) && names.Contains(pair.Second.Split('=')[0])).First;
    }

    private static IEnumerable<string> NamesOf(Option option) => option.Aliases.Prepend(option.Name);

    /// <summary>Returns a line for each of YCSB's options that was given to a command that takes a workload.</summary>
    private static List<string> YcsbAdvice(ParseResult result, IReadOnlyList<string> typed)
    {
        bool Has(Flag flag) => result.CommandResult.Command.Options.Any(option => option.Name == flag.Name);
        var arguments = result.CommandResult.Children.OfType<ArgumentResult>()
            .SelectMany(argument => argument.Tokens).Select(token => token.Value);
        var unknown = typed.TakeWhile(word => word != "--").Intersect(arguments.Concat(result.UnmatchedTokens));
        return Has(Flags.Clients) && Has(Flags.Workload)
            ? [.. unknown.Select(word => YcsbFlags.Advice(word, Has(Flags.Rate))).OfType<string>()] : [];
    }

    private static string ReadOn(string path) => $"try '{path} --help'";

    private static string Problem(ParseResult result, Command command, string path)
    {
        if (result.UnmatchedTokens.Count > 0)
        {
            return Unmatched(result.UnmatchedTokens[0], command, path);
        }

        // Report only the first error. Our own parsers' errors name the option, and come before the errors that
        // System.CommandLine adds for the same mistake.
        var message = result.Errors[0].Message;
        if (command.Subcommands.Count > 0 && result.Errors[0].SymbolResult == result.CommandResult)
        {
            var commands = command.Subcommands.Where(c => !c.Hidden).Select(c => c.Name);
            return $"{path} needs a command: {string.Join(", ", commands)}";
        }

        if (message.StartsWith("Required argument '", StringComparison.Ordinal))
        {
            return $"{path} needs {message.Split('\'')[1]}";
        }

        return Plain(message);
    }

    private static string Unmatched(string token, Command command, string path)
    {
        if (token.StartsWith('-') && token.Length > 1)
        {
            var name = token.Split('=', ':')[0];
            var options = command.Options.Where(o => !o.Hidden).SelectMany(NamesOf);
            return $"{path} has no option {name}" + Suggestions.Hint(name, options);
        }

        if (command.Subcommands.Count == 0)
        {
            return $"{path}: unexpected argument '{token}'";
        }

        return $"unknown command '{token}'"
            + Suggestions.Hint(token, command.Subcommands.Where(c => !c.Hidden).Select(c => c.Name));
    }

    /// <summary>Rewrites a System.CommandLine error as one line in the harness's style.</summary>
    private static string Plain(string message)
    {
        const string missing = "Required argument missing for option: ";
        var line = message.ReplaceLineEndings(" ");
        if (line.StartsWith(missing, StringComparison.Ordinal))
        {
            return line[missing.Length..].Trim('\'', '.') + " needs a value";
        }

        if (line.Contains("expects a single argument but", StringComparison.Ordinal))
        {
            return line.Split('\'')[1] + " was given more than once";
        }

        return line.TrimEnd('.');
    }
}
