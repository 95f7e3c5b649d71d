using Testbed.Harness.Gate;

namespace Testbed.Harness.Cli.Verbs;

/// <summary><c>gate init</c>: a gate for pull requests.</summary>
internal static class GateInitVerb
{
    public static Verb Create(CliContext context)
    {
        var force = Values.Flag("--force", "Replaces files that are there.");
        return new Verb(
            "init",
            $"Writes the options of a gate to {GateFiles.Options}, and a GitHub workflow that holds each pull "
                + "request against its base.",
            "harness gate init").With(force).Does(parse =>
            {
                foreach (var file in GateFiles.Write(context.Folder, parse.GetValue(force)))
                {
                    context.Out.WriteLine("written: " + file);
                }

                if (!File.Exists(Path.Combine(context.Folder, "harness.sh")))
                {
                    context.Out.WriteLine("the workflow starts ./harness.sh, which is not here: it works in the top "
                        + "folder of a clone of Testbed");
                }

                return ExitCodes.Ok;
            });
    }
}
