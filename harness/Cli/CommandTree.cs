using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Testbed.Harness.Cli.Commands;
using Testbed.Harness.Cli.Commands.Generators;
using Testbed.Harness.Cli.Commands.Searches;
using Testbed.Harness.Machine.Usage;

namespace Testbed.Harness.Cli;

internal static class CommandTree
{
    public const string ProgramName = "harness";

    private const string Description =
        "Benchmarks key-value stores under faults, and checks every read and write. Attaches to your PostgreSQL, MySQL, "
            + "MongoDB or Redis by its URL, or starts a cluster of these, of other stores, or of your own.";

    /// <summary>Builds the command tree. The commands run in the given context.</summary>
    public static RootCommand Create(CliContext context) => RootOf(context, Commands(context));

    /// <summary>Omits the commands that the most common command lines do not need, to start sooner.</summary>
    public static RootCommand CreateFor(CliContext context) => context.Argv switch
    {
        [] or ["--help" or "-h" or "--version"] => RootOf(context, NamesOnly()),
        ["run", ..] => RootOf(context, [RunCommand.Create(context)]),
        ["failover", ..] => RootOf(context, [RunCommand.Create(context), FailoverCommand.Create(context)]),
        _ => Create(context),
    };

    private static Command[] Commands(CliContext context) =>
    [
        RunCommand.Create(context),
        FailoverCommand.Create(context),
        DataSetCommand.Create(context),
        RerunCommand.Create(context),
        ShrinkCommand.Create(context),
        HuntCommand.Create(context),
        CompareCommand.Create(context),
        FindRateCommand.Create(context),
        GateCommand.Create(context),
        TrendCommand.Create(context),
        ReportCommand.Create(context),
        CheckCommand.Create(context),
        SimulateCommand.Create(context),
        ListCommand.Create(context),
        SystemsCommand.Create(context),
        ClusterCommands.Create(context),
        KeyCommands.Get(context),
        KeyCommands.Set(context),
        KeyCommands.CompareAndSet(context),
        KeyCommands.Delete(context),
        KeyCommands.Scan(context),
        NodeCommands.Create(context),
        WorkloadCommand.Create(context),
        DoctorCommand.Create(context),
        ImageCommand.Create(context),
        CompletionCommand.Create(context),
        DocsCommand.Create(context),
        GeneratorCommand.Create(context),
    ];

    /// <summary>Returns empty commands, which suffice for the root's help.</summary>
    private static IEnumerable<Command> NamesOnly() =>
        Overview.Groups.SelectMany(group => group.Commands).Select(each => new Command(each.Name));

    private static RootCommand RootOf(CliContext context, IEnumerable<Command> commands)
    {
        var root = new RootCommand(Description);
        foreach (var command in commands)
        {
            root.Add(command);
        }

        Prepare(root, context);
        return root;
    }

    private static void Prepare(Command command, CliContext context)
    {
        foreach (var help in command.Options.OfType<HelpOption>())
        {
            help.Description = "Shows help; -h fits on one screen.";
            help.Action = new WriteHelp(context);
        }

        if (command is CliCommand { Tasks.Count: > 0 })
        {
            command.Add(new Option<bool>(HelpText.AllOption) { Hidden = true, Action = new WriteHelp(context) });
        }

        foreach (var version in command.Options.OfType<VersionOption>())
        {
            version.Description = "Shows the version.";
        }

        foreach (var child in command.Subcommands)
        {
            Prepare(child, context);
        }
    }

    private sealed class WriteHelp(CliContext context) : SynchronousCommandLineAction
    {
        public override bool ClearsParseErrors => true;

        public override int Invoke(ParseResult parseResult)
        {
            var command = parseResult.CommandResult.Command;
            var words = parseResult.Tokens.Select(token => token.Value).ToList();
            if (words.Contains(HelpText.AllOption))
            {
                context.Out.Write(HelpText.All(command, context.Width));
                return ExitCodes.Ok;
            }

            var isFull = words.Contains("--help");
            context.Out.Write(isFull ? HelpText.Of(command, context.Width) : HelpText.Short(command, context.Width));
            return ExitCodes.Ok;
        }
    }
}
