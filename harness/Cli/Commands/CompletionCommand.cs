using System.CommandLine;
using Testbed.Harness.Machine.Usage;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>completion</c>: prints a static completion script, which never has to call the harness.</summary>
internal static class CompletionCommand
{
    private static readonly string[] Shells = ["bash", "zsh", "fish", "pwsh"];

    public static CliCommand Create(CliContext context)
    {
        var shell = new Argument<string>(
            "shell") { HelpName = "SHELL", Description = "The shell to generate the script for: bash, zsh, fish or pwsh." };
        shell.CompletionSources.Add(Shells);
        return new CliCommand(
            "completion", "Prints a completion script for a shell.",
            "source <(harness completion bash)",
            "harness completion fish > ~/.config/fish/completions/harness.fish")
            .With(shell).Does((parse, _) =>
            {
                var name = parse.GetRequiredValue(shell);
                UsageException.ThrowIf(
                    !Shells.Contains(name), $"the shell must be 'bash', 'zsh', 'fish' or 'pwsh'; got '{name}'" + Suggestions.Hint(name, Shells));
                context.Out.Write(CompletionScripts.Render(name, parse.RootCommandResult.Command));
                return ExitCodes.Ok;
            });
    }
}
