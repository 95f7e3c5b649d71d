using System.CommandLine;
using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Results;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>rerun</c>: repeats an earlier run.</summary>
internal static class RerunCommand
{
    public static CliCommand Create(CliContext context)
    {
        var command = new CliCommand(
            "rerun",
            "Repeats a run with its recorded seed, faults, store description and thresholds; options given here "
            + "override the recorded ones.",
            "harness rerun latest", "harness rerun latest --rate 5000")
        {
            OptionsAsOf = "run",
            MostUsed =
            [
                ("--rate N|max", "Replaces the recorded rate."),
                ("--duration 60s", "Replaces the recorded duration."),
                ("--dry-run", "Shows the plan without running it."),
            ],
        };
        return Does(command.With(Flags.All), context, async (_, run, differences, cancel) =>
        {
            await ConfirmTriggerAsync(run, context, cancel);
            run = differences is null ? run : run.With(run.Spec.WithNotes([differences, .. run.Spec.Notes]));
            return await RunCommand.MakeAsync(run, context, null, cancel);
        });
    }

    /// <summary>
    /// Adds the RUN argument to a command and sets the command's action. The action receives the original run's
    /// directory, the options for repeating that run, and a message that says how the rerun differs, if it does.
    /// </summary>
    public static CliCommand Does(
        CliCommand command, CliContext context,
        Func<RunDirectory, RunRequest, string?, CancellationToken, Task<int>> action)
    {
        var name = new Argument<string>("run") { HelpName = "RUN", Description = $"The run to repeat. Accepts {RunChoice.Forms}." };
        command.IgnoresVariables = true;
        return command.With(name).With([OptionSources.File]).Does((parse, cancel) =>
        {
            var given = OptionSources.Read(parse, context);
            var path = RunChoice.Resolve(parse.GetRequiredValue(name), context, given.Get(Flags.Results));
            var directory = RunDirectory.Open(path);
            var earlier = new EarlierRun(
                directory, given, context.DirectoryPath, manifest => OptionSources.OfArguments(manifest, parse));
            return CliCommand.LocatingAsync(earlier.Spec, async spec =>
            {
                var forRuns = context.ForRuns(parse) with { NodeProgram = null };
                var run = RunResolver.Resolve(await ProjectResolver.CompleteAsync(spec, forRuns, cancel), forRuns);
                await RunCommand.ConfirmFoundStoreAsync(run, context, cancel);
                earlier.RestoreEnvironment(run.Variables.Current, context.SetVariable);
                return await action(directory, run, earlier.Differences, cancel);
            });
        });
    }

    /// <summary>A run's directory may come from somebody else, so its shell command needs consent.</summary>
    private static async Task ConfirmTriggerAsync(RunRequest run, CliContext context, CancellationToken cancel)
    {
        if (run.Spec.OriginOf(Flags.Trigger) is { Kind: OriginKind.EarlierRun } && !run.Spec.Get(Flags.DryRun))
        {
            await Confirmation.RequireAsync(
                context, run.Spec, "the run would execute this stored command in your shell",
                ["trigger: " + run.Faults.Trigger], cancel);
        }
    }
}
