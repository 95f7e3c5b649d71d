using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Testbed.Harness.Cli.Verbs;
using Testbed.Harness.Cli.Verbs.Generators;
using Testbed.Harness.Cli.Verbs.Searches;

namespace Testbed.Harness.Cli;

/// <summary>All verbs.</summary>
internal static class CommandTree
{
    /// <summary>The program's name in help and messages.</summary>
    public const string ProgramName = "harness";

    private const string Description =
        "Compares key-value stores under load and faults, and checks every history: one replicated by Raft, one "
            + "coded by Reed-Solomon, etcd, and yours.";

    /// <summary>The tree; verbs act in the given context.</summary>
    public static RootCommand Create(CliContext context)
    {
        var root = new RootCommand(Description)
        {
            RunVerb.Create(context),
            RerunVerb.Create(context),
            ShrinkVerb.Create(context),
            CompareVerb.Create(context),
            FindRateVerb.Create(context),
            GateVerb.Create(context),
            TrendVerb.Create(context),
            ReportVerb.Create(context),
            CheckVerb.Create(context),
            SimulateVerb.Create(context),
            ListVerb.Create(context),
            SystemsVerb.Create(context),
            ClusterVerbs.Create(context),
            KeyVerbs.Get(context),
            KeyVerbs.Set(context),
            KeyVerbs.CompareAndSet(context),
            KeyVerbs.Delete(context),
            KeyVerbs.Scan(context),
            NodeVerbs.Create(context),
            WorkloadVerb.Create(context),
            DoctorVerb.Create(context),
            ImageVerb.Create(context),
            CompletionVerb.Create(context),
            DocsVerb.Create(context),
            GeneratorVerb.Create(context),
        };
        Prepare(root, context);
        return root;
    }

    private static void Prepare(Command command, CliContext context)
    {
        foreach (var help in command.Options.OfType<HelpOption>())
        {
            help.Description = "Shows this help.";
            help.Action = new WriteHelp(context);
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
            context.Out.Write(HelpText.Of(parseResult.CommandResult.Command, context.Width));
            return ExitCodes.Ok;
        }
    }
}
