using System.CommandLine;
using Testbed.Evaluation;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Operations;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>systems</c>: lists the stores that can be tested.</summary>
internal static class SystemsCommand
{
    public static CliCommand Create(CliContext context)
    {
        var command = new CliCommand(
            "systems",
            "Lists the stores that can be tested, their consistency guarantees, and how to install those that are "
                + "missing.",
            "harness systems");
        command.With(Show(context));
        return command.Does(async (_, cancel) =>
        {
            var table = new ScreenTable("system", "what it is", "promises", "durability", "installed");
            SystemDescription[] systems = [.. Forms.StoreNames.Select(KnownSystems.Of)];
            var standings = new string[systems.Length];

            // Most of the time goes to starting each installed store's program for its version.
            await Parallel.ForAsync(0, systems.Length, cancel, async (index, token) =>
                standings[index] = await StandingAsync(systems[index], token));
            foreach (var (system, standing) in systems.Zip(standings))
            {
                table.Add(
                    system.Name, system.Kind, PromiseText.Of(system.Facts.Promises),
                    string.Join(", ", system.DurabilityLevels.Select(level => level.Word())),
                    standing);
            }

            table.Write(context.Out, context.Width);
            context.Out.WriteLine();
            context.Out.WriteLine("run one:        harness run --system etcd --workload a --kill 1");
            context.Out.WriteLine(
                "describe yours: harness systems show etcd > mine.json; harness doctor --system mine.json");
            return ExitCodes.Ok;
        });
    }

    private static CliCommand Show(CliContext context)
    {
        string[] files = [.. ExternalSystems.Names, .. ExternalSystems.Examples, DescriptionSchema.Name];
        var name = new Argument<string>("system")
        {
            HelpName = "NAME",
            Description = $"One of {string.Join(", ", ExternalSystems.Names)}, an example, such as dictionary.py, "
                + $"or {DescriptionSchema.Name} for the JSON Schema of store descriptions.",
        };
        name.CompletionSources.Add(files);
        return new CliCommand(
            "show", "Prints a bundled store description, which you can use as a template.",
            "harness systems show etcd > mine.json").With(name).Does((parse, _) =>
            {
                var wanted = (parse.GetValue(name) ?? "").ToLowerInvariant();
                var text = wanted == DescriptionSchema.Name ? DescriptionSchema.Text()
                    : ExternalSystems.TextOf(wanted) ?? ExternalSystems.ExampleOf(wanted);
                context.Out.Write(text ?? throw new UsageException(
                    KnownSystems.Names.Contains(wanted)
                        ? $"{wanted} is built in and has no description file; available files: "
                            + string.Join(", ", files)
                        : $"unknown file '{wanted}'; available files: {string.Join(", ", files)}"
                            + Suggestions.Hint(wanted, files)));
                return Task.FromResult(ExitCodes.Ok);
            });
    }

    private static async Task<string> StandingAsync(SystemDescription system, CancellationToken cancel)
    {
        if (system.BuiltIn is not null)
        {
            return "built in";
        }

        if (system.Launcher.Missing is { } missing)
        {
            return "no: " + OfficialImages.Offer(system, missing);
        }

        var version = await system.Launcher.VersionAsync(cancel);
        return string.IsNullOrEmpty(version) ? "yes" : version;
    }
}
