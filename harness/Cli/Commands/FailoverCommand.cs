using System.CommandLine;
using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Options;

namespace Testbed.Harness.Cli.Commands;

/// <summary>The short way to test a failover: <c>run</c> with three failovers, and a short help.</summary>
internal static class FailoverCommand
{
    private static readonly RunSpec s_defaults = RunSpec.Empty.With(Flags.Failovers, 3);

    private static readonly Flag[] s_stores =
        [Flags.Compose, Flags.Service, Flags.Containers, Flags.Nodes, Flags.Strategy];

    public static CliCommand Create(CliContext context)
    {
        var command = new CliCommand(
            "failover",
            "Injects real faults into your database, and reports its downtime and lost writes.",
            "harness failover --compose shop",
            "harness failover --service shop --namespace shop",
            "harness failover postgres://app@db/app --trigger \"patronictl switchover --force\"")
        {
            HasOnlyShortHelp = true,
            OptionsAsOf = "run",
            MostUsed =
            [
                ("--compose PROJECT", "Kills the primary's container in a Compose project."),
                ("--service NAME", "Deletes the primary's Pod behind a Service."),
                ("--namespace NAME", "The Service's namespace."),
                ("--trigger COMMAND", "Runs your own switchover for the database at URL."),
                ("--app URL|FILE", "Measures your application too."),
                ("--failovers 3", "Number of failovers."),
                ("--failover-by FAULT", "kill, pause, partition, or for Pods delete."),
                ("--limit \"outage < 10s\"", "Exits with code 1 if the downtime is longer."),
                ("--clean-up false", "Keeps the run's keys in the database."),
                ("--dry-run", "Shows the plan without running it."),
                ("--yes", "Does not ask before the first fault."),
            ],
        };
        var url = new Argument<string?>("url")
        {
            HelpName = "URL", Description = "The URL of your database, as for --nodes.", Arity = ArgumentArity.ZeroOrOne,
        };
        command.With(url).With(Flags.All.Append(OptionSources.File), s_defaults);
        return command.Does((parse, cancel) => CliCommand.LocatingAsync(
            OptionSources.Read(parse, context, AsNodes(parse.GetValue(url), parse)),
            spec => RunCommand.RunAsync(Complete(spec), parse, context, cancel)));
    }

    /// <summary>Turns the URL into a typed <c>--nodes</c>, so that it overrides variables and files.</summary>
    private static FlagText[] AsNodes(string? url, ParseResult parse)
    {
        if (url is null)
        {
            return [];
        }

        UsageException.ThrowIf(url.AsSpan().IndexOfAny('/', '=') < 0,
            $"'{url}' is not a URL such as redis://host:6379; for a project use --compose, and for a Service --service");
        UsageException.ThrowIf(
            parse.GetResult(Flags.Nodes.Name) is not null, "the database is given twice; leave out --nodes");
        return [new FlagText(Flags.Nodes, url, Origin.Given, "URL")];
    }

    private static RunSpec Complete(RunSpec spec)
    {
        UsageException.ThrowIf(!s_stores.Any(spec.IsExplicit),
            "no database is given; add --compose PROJECT, --service NAME, or its URL and --trigger COMMAND");
        return spec.Over(s_defaults);
    }
}
