using System.CommandLine;
using Testbed.Harness.Cli;
using Testbed.Tests.Unit.Architecture;

namespace Testbed.Tests.Unit.Cli;

/// <summary>A user who has only the installed harness can act on its messages.</summary>
public sealed class AdviceTests
{
    [Fact]
    public void Every_option_that_is_followed_by_another_instead_of_its_value_says_so()
    {
        using var cli = new CliRun();
        var root = CommandTree.Create(cli.Context());
        var cases = 0;
        foreach (var command in All(root))
        {
            var path = HelpText.Path(command).Split(' ').Skip(1).ToList();
            var options = command.Options.Where(option => option.Arity.MinimumNumberOfValues > 0).ToList();

            // Keys and values may begin with dashes.
            foreach (var option in options.Where(option => option.HelpName is not ("KEY" or "VALUE" or "EXPECTED" or "START")))
            {
                string[][] followers = [["--help"], [options[0].Name, "1"], [options[0].Name + "=1"]];
                foreach (var follower in followers)
                {
                    string[] words = [.. path, option.Name, .. follower];
                    var line = UsageErrors.Stray(root.Parse(words), words)?[0];
                    Assert.True(line == $"{option.Name} needs a value", $"{string.Join(' ', words)}: {line}");
                    cases++;
                }
            }
        }

        Assert.InRange(cases, 500, 10_000);
    }

    [Theory]
    [InlineData("--chaos --dry-run", "--chaos needs a value")]
    [InlineData("--label a --label --dry-run", "--label needs a value")]
    [InlineData("-P -p recordcount=5", "-P needs a value")]
    public async Task An_option_without_its_value_starts_no_run(string options, string message)
    {
        using var cli = new CliRun();

        Assert.Equal(64, await cli.Run(["run", .. options.Split(' ')]));
        Assert.Equal(message, cli.ErrorLines[0]);
        Assert.Null(cli.Captured);
    }

    [Fact]
    public async Task A_value_after_an_equals_sign_may_look_like_an_option()
    {
        using var cli = new CliRun();

        Assert.Equal(0, await cli.Run("run", "--label=--dry-run"));
        Assert.NotNull(cli.Captured);
    }

    [Fact]
    public void No_message_or_bundled_file_points_to_the_manual_in_a_clone()
    {
        string[] directories = ["chaos", "clients", "harness", "evaluation", "judging", "nodes", "reports", "results", "workloads"];
        var code =
            from directory in directories
            from file in Files(directory, "*.cs")
            where Path.GetFileName(file) != "DocsCommand.cs" // It writes pages of the manual.
            from line in File.ReadLines(file)
            where !line.TrimStart().StartsWith("//", StringComparison.Ordinal)
            select (file, line);

        // The command "systems show" prints these files with their comments.
        var bundled =
            from file in Files("docs/examples", "*.*").Concat(Files("harness/Stores", "*.json"))
            from line in File.ReadLines(file)
            select (file, line);

        var citing = code.Concat(bundled).Where(each =>
            each.line.Split(' ', '"', '(', '\'').Any(word => word.StartsWith("docs/", StringComparison.Ordinal)));
        Assert.Equal("", string.Join('\n', citing));
    }

    private static IEnumerable<Command> All(Command command) => command.Subcommands.SelectMany(All).Prepend(command);

    private static IEnumerable<string> Files(string directory, string pattern) => Directory
        .EnumerateFiles(Path.Combine(ProjectReferenceTests.Root, directory), pattern, SearchOption.AllDirectories)
        .Where(file => !SourceText.IsBuilt(file));
}
