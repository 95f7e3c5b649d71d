using Testbed.Harness.Gate;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>gate init</c>: a gate for pull requests.</summary>
internal static class GateInitCommand
{
    public static CliCommand Create(CliContext context)
    {
        var force = Values.Flag("--force", "Replaces files that are there.");
        return new CliCommand(
            "init",
            $"Writes the options of a gate to {GateFiles.Options}, and a GitHub workflow that checks each pull "
                + "request against its base.",
            "harness gate init").With(force).Does(parse =>
            {
                foreach (var file in GateFiles.Write(context.DirectoryPath, parse.GetValue(force)))
                {
                    context.Out.WriteLine("written: " + file);
                }

                if (!File.Exists(Path.Combine(context.DirectoryPath, "harness.sh")))
                {
                    context.Out.WriteLine("the workflow starts ./harness.sh, which is not here: it works in the top "
                        + "directory of a clone of Testbed");
                }

                return ExitCodes.Ok;
            });
    }
}
