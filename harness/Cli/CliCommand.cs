using System.CommandLine;
using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Options;

namespace Testbed.Harness.Cli;

/// <summary>A command whose help has examples and groups the options into sections.</summary>
internal sealed class CliCommand : Command
{
    private readonly List<(string Title, IReadOnlyList<Option> Options)> _sections = [];
    private readonly List<Flag> _flags = [];

    /// <summary>Creates a command. Every command needs at least one example.</summary>
    public CliCommand(string name, string description, params string[] examples)
        : base(name, description)
    {
        Examples = examples;
    }

    /// <summary>Command lines to show in the help. <c>-h</c> shows the first three.</summary>
    public IReadOnlyList<string> Examples { get; }

    /// <summary>The options by help section, in order. The help lists options without a section last.</summary>
    public IReadOnlyList<(string Title, IReadOnlyList<Option> Options)> Sections => _sections;

    /// <summary>
    /// The options that <c>-h</c> shows, each with an example value and a summary of one line. <c>--help</c> describes
    /// them first, instead of in their own sections. If the list is empty, <c>-h</c> shows all options.
    /// </summary>
    public IReadOnlyList<(string Usage, string Summary)> MostUsed { get; init; } = [];

    /// <summary>The options that <c>--help</c> shows, by task. If empty, it shows all options.</summary>
    public IReadOnlyList<(string Title, IReadOnlyList<Flag> Flags)> Tasks { get; init; } = [];

    /// <summary>True if <c>--help</c> shows no more than <c>-h</c> does.</summary>
    public bool HasOnlyShortHelp { get; init; }

    /// <summary>
    /// The name of another command whose help documents the shared options. Null if this command's help lists all of
    /// its options.
    /// </summary>
    public string? OptionsAsOf { get; init; }

    /// <summary>True if the command repeats a run, whose recorded options the environment must not change.</summary>
    public bool IgnoresVariables { get; set; }

    /// <summary>The options that are read into a <see cref="RunSpec"/>.</summary>
    public IReadOnlyList<Flag> Flags => _flags;

    /// <summary>Adds options under their section titles. The parser only collects their raw text.</summary>
    /// <param name="defaults">Overrides the defaults shown in the help.</param>
    public CliCommand With(IEnumerable<Flag> flags, RunSpec? defaults = null)
    {
        foreach (var section in flags.GroupBy(flag => flag.Section))
        {
            _flags.AddRange(section);
            With(section.Key, [.. section.Select(flag => OptionOf(flag, defaults))]);
        }

        return this;
    }

    public CliCommand With(string title, params Option[] options)
    {
        _sections.Add((title, options));
        foreach (var option in options)
        {
            Add(option);
        }

        return this;
    }

    /// <summary>Adds options to the general "Options" section.</summary>
    public CliCommand With(params Option[] options) => With("Options", options);

    public CliCommand With(params Argument[] arguments)
    {
        foreach (var argument in arguments)
        {
            Add(argument);
        }

        return this;
    }

    public CliCommand With(params CliCommand[] commands)
    {
        foreach (var command in commands)
        {
            Add(command);
        }

        return this;
    }

    public CliCommand Does(Func<ParseResult, CancellationToken, Task<int>> action)
    {
        SetAction(action);
        return this;
    }

    /// <summary>Sets an action that receives the values of the command's <see cref="Flags"/>.</summary>
    public CliCommand Does(CliContext context, Func<RunSpec, ParseResult, CancellationToken, Task<int>> action) =>
        Does((parse, cancel) => LocatingAsync(
            OptionSources.Read(parse, context), spec => action(spec, parse, cancel)));

    /// <summary>
    /// Runs an action on a run spec. If the action throws a usage error, adds the file or environment variable that set
    /// the offending option to the message.
    /// </summary>
    public static async Task<int> LocatingAsync(RunSpec spec, Func<RunSpec, Task<int>> action)
    {
        try
        {
            return await action(spec);
        }
        catch (UsageException e)
        {
            throw spec.Locate(e);
        }
    }

    /// <summary>
    /// Sets a synchronous action that needs no cleanup. On cancellation, the command returns without waiting for the
    /// action.
    /// </summary>
    public CliCommand Does(Func<ParseResult, CancellationToken, int> action)
    {
        SetAction((parse, cancel) => Task.Run(() => action(parse, cancel), cancel).WaitAsync(cancel));
        return this;
    }

    private static Option OptionOf(Flag flag, RunSpec? defaults)
    {
        string[] aliases = [.. flag.Names.Skip(1)];
        Option option = flag.Form.IsSwitch ? new Option<bool>(flag.Name, aliases)
            : flag.Form.IsRepeatable
                ? new Option<string[]>(flag.Name, aliases) { Arity = ArgumentArity.OneOrMore }
            : new Option<string>(flag.Name, aliases);
        option.Description = flag.Describe(defaults);
        option.HelpName = flag.Form.Placeholder;
        option.Hidden = flag.IsHidden || Harness.Options.Flags.Shorthands.Any(each => each.Name == flag.Name);
        option.CompletionSources.Add([.. flag.Form.Words]);
        return option;
    }
}
