using System.CommandLine;
using System.Globalization;
using System.Text;

namespace Testbed.Harness.Cli;

/// <summary>Formats help as plain text for terminals, pipes and the manual.</summary>
internal static class HelpText
{
    public const string AllOption = "--help-all";

    private const int WidestText = 100;
    private const int NarrowestText = 50;
    private const int Gap = 2;
    private const int WidestName = 34;
    private const int ShortExamples = 3;

    /// <summary>Returns the text of <c>-h</c>, which fits on one screen.</summary>
    public static string Short(Command command, int screen = WidestText)
    {
        var width = Math.Clamp(screen, NarrowestText, WidestText);
        var text = new StringBuilder();
        text.AppendJoin('\n', Wrap(FirstSentence(command.Description), width)).Append('\n');
        Opening(text, command, [.. ExamplesOf(command).Take(ShortExamples)]);
        if (command is RootCommand)
        {
            Section(text, width, "Commands", Overview.Groups
                .Select(group => (group.Title, string.Join(", ", group.Commands.Select(each => each.Name)))));
            return text.Append("\nUse --help to see what each does, and <command> -h for its options.\n").ToString();
        }

        Section(text, width, "Commands", command.Subcommands.Where(c => !c.Hidden)
            .Select(c => (c.Name, FirstSentence(c.Description))));
        if (command is CliCommand { MostUsed.Count: > 0 } large)
        {
            Section(text, width, "Common options", large.MostUsed);
        }
        else
        {
            Section(text, width, "Options", command.Options.Where(o => !o.Hidden)
                .Select(o => (Names(o), FirstSentence(o.Description))));
        }

        var more = command switch
        {
            CliCommand { HasOnlyShortHelp: true } => $"It also takes all options of 'harness run {AllOption}'.",
            CliCommand { Tasks.Count: > 0 } => $"Use --help for more options, and {AllOption} for all.",
            _ => "Use --help for all options and details.",
        };
        return text.Append('\n').Append(more).Append('\n').ToString();
    }

    /// <summary>Returns the text of <c>--help</c>, wrapped to the screen width but at most 100 columns.</summary>
    public static string Of(Command command, int screen = WidestText)
    {
        if (command is CliCommand { HasOnlyShortHelp: true })
        {
            return Short(command, screen);
        }

        if (command is not CliCommand { Tasks.Count: > 0 } large)
        {
            return All(command, screen);
        }

        var width = Math.Clamp(screen, NarrowestText, WidestText);
        var text = new StringBuilder();
        text.AppendJoin('\n', Wrap(command.Description ?? "", width)).Append('\n');
        Opening(text, command, large.Examples);
        foreach (var (title, flags) in large.Tasks)
        {
            var options = flags.Select(flag => command.Options.Single(option => option.Name == flag.Name));
            Section(text, width, title, options.Select(option => (Names(option), Describe(option))));
        }

        var others = command.Options.Count(option => !option.Hidden) - large.Tasks.Sum(task => task.Flags.Count);
        var rest = $"Use {AllOption} for {others} more options: built-in stores, containers, networks and tuning.";
        return text.Append('\n').AppendJoin('\n', Wrap(rest, width)).Append('\n').ToString();
    }

    /// <summary>Returns the help with every option.</summary>
    public static string All(Command command, int screen = WidestText)
    {
        var width = Math.Clamp(screen, NarrowestText, WidestText);
        var text = new StringBuilder();
        text.AppendJoin('\n', Wrap(command.Description ?? "", width)).Append('\n');
        Opening(text, command, ExamplesOf(command));
        Section(text, width, "Arguments", command.Arguments.Where(a => !a.Hidden)
            .Select(a => (a.HelpName ?? a.Name, a.Description ?? "")));
        if (command is RootCommand)
        {
            var longest = command.Subcommands.Where(c => !c.Hidden).Max(c => c.Name.Length);
            foreach (var (title, commands) in Overview.Groups)
            {
                Section(text, width, title, commands.Select(each => (each.Name.PadRight(longest), each.Summary)));
            }
        }
        else
        {
            Section(text, width, "Commands", command.Subcommands.Where(c => !c.Hidden)
                .Select(c => (c.Name, c.Description ?? "")));
        }

        var other = command.Parents.OfType<Command>().SelectMany(parent => parent.Subcommands)
            .FirstOrDefault(each => each.Name == (command as CliCommand)?.OptionsAsOf);
        var theirs = other?.Options.Where(o => !o.Hidden).Select(MainName).ToList() ?? [];
        foreach (var (title, options) in Sections(command))
        {
            Section(text, width, title, options.Where(o => !o.Hidden && !theirs.Contains(MainName(o)))
                .Select(o => (Names(o), Describe(o))));
        }

        if (other is not null)
        {
            var lacked = string.Join(
                ", ", theirs.Except(command.Options.Where(o => !o.Hidden).Select(MainName)));
            text.Append("\nOptions:\n  ").AppendJoin("\n  ", Wrap(
                $"same as {Path(other)}{(lacked.Length > 0 ? ", except " : "")}{lacked}", width - Gap))
                    .Append('\n');
        }

        return text.ToString();
    }

    /// <summary>Returns a command's full name, such as <c>harness cluster up</c>.</summary>
    public static string Path(Command command) =>
        command.Parents.OfType<Command>().FirstOrDefault() is { } parent
        ? Path(parent) + " " + command.Name
        : CommandTree.ProgramName;

    private static IReadOnlyList<string> ExamplesOf(Command command) =>
        command is CliCommand subcommand ? subcommand.Examples : Overview.Examples;

    private static void Opening(StringBuilder text, Command command, IReadOnlyList<string> examples)
    {
        text.Append("\nUsage: ").Append(Usage(command)).Append('\n');
        text.Append(examples.Count == 1 ? "\nExample:\n" : "\nExamples:\n");
        foreach (var example in examples)
        {
            text.Append("  ").Append(example).Append('\n');
        }
    }

    private static string FirstSentence(string? text)
    {
        text ??= "";
        var end = text.IndexOf(". ", StringComparison.Ordinal);
        return end < 0 ? text : text[..(end + 1)];
    }

    private static string Usage(Command command)
    {
        var words = new List<string> { Path(command) };
        if (command.Subcommands.Any(c => !c.Hidden))
        {
            words.Add(command.Action is null ? "<command>" : "[<command>]");
        }

        words.AddRange(command.Arguments.Where(a => !a.Hidden).Select(a => a.Arity.MinimumNumberOfValues == 0
            ? $"[{a.HelpName ?? a.Name}]"
            : a.HelpName ?? a.Name));
        words.Add("[options]");
        return string.Join(' ', words);
    }

    private static IEnumerable<(string Title, IReadOnlyList<Option> Options)> Sections(Command command)
    {
        var sections = command is CliCommand subcommand ? subcommand.Sections : [];
        var seen = sections.SelectMany(s => s.Options).ToHashSet();
        var rest = command.Options.Where(o => !seen.Contains(o)).ToList();
        // Merge the command's general options and the parser's built-in ones (--help) into one section.
        var common = sections.Where(s => s.Title == "Options").SelectMany(s => s.Options)
            .Concat(rest).ToList();
        var mostUsed = (command as CliCommand)?.MostUsed ?? [];
        var first = mostUsed.Select(row => row.Usage.Split(' ')[0])
            .Select(name => command.Options.First(option => MainName(option) == name)).ToList();
        yield return ("Most used", first);
        foreach (var (title, options) in sections.Where(s => s.Title != "Options"))
        {
            yield return (title, [.. options.Except(first)]);
        }

        yield return ("Options", [.. common.Except(first)]);
    }

    /// <summary>Returns the name that help and manual use. A renamed option has its new name as an alias.</summary>
    public static string MainName(Option option) =>
        option.Aliases.FirstOrDefault(alias => alias.StartsWith("--", StringComparison.Ordinal)) ?? option.Name;

    public static string Names(Option option)
    {
        var aliases = option.Aliases.Where(
            a => a.StartsWith('-') && a is not ("-?" or "/h" or "/?")).ToList();
        var names = string.Join(", ", aliases.Append(option.Name).OrderBy(a => a.Length > 2));
        return option.Arity.MaximumNumberOfValues > 0 && option.ValueType != typeof(bool)
            ? $"{names} <{option.HelpName ?? "value"}>"
            : names;
    }

    public static string Describe(Option option)
    {
        var description = option.Description ?? "";
        return option.HasDefaultValue && option.ValueType != typeof(bool)
            && option.GetDefaultValue() is { } value
            ? description + string.Create(CultureInfo.InvariantCulture, $" [default: {value}]")
            : description;
    }

    private static void Section(
        StringBuilder text, int width, string title, IEnumerable<(string Name, string Description)> rows)
    {
        var list = rows.ToList();
        if (list.Count == 0)
        {
            return;
        }

        text.Append('\n').Append(title).Append(":\n");
        var widest = WidestName * width / WidestText;
        var column = Math.Min(widest, list.Max(r => r.Name.Length)) + 2 + Gap;
        foreach (var (name, description) in list)
        {
            var line = new StringBuilder("  ").Append(name);
            var lines = Wrap(description, width - column);
            if (line.Length + Gap > column)
            {
                text.Append(line).Append('\n');
                line.Clear();
            }

            line.Append(' ', column - line.Length).Append(lines[0]);
            text.Append(line.ToString().TrimEnd()).Append('\n');
            foreach (var more in lines.Skip(1))
            {
                text.Append(' ', column).Append(more).Append('\n');
            }
        }
    }

    private static List<string> Wrap(string text, int width)
    {
        var lines = new List<string> { "" };
        foreach (var word in text.Split(' '))
        {
            if (lines[^1].Length > 0 && lines[^1].Length + 1 + word.Length > width)
            {
                lines.Add(word);
            }
            else
            {
                lines[^1] = lines[^1].Length == 0 ? word : lines[^1] + " " + word;
            }
        }

        return lines;
    }
}
