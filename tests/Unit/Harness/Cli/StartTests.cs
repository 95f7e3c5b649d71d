using Testbed.Harness.Cli;

namespace Testbed.Tests.Unit.Cli;

/// <summary>The shortcut that makes the harness start sooner changes no answer.</summary>
public sealed class StartTests
{
    [Theory]
    [InlineData("--version")]
    [InlineData("--help")]
    [InlineData("-h")]
    [InlineData("run --help")]
    [InlineData("run -h")]
    public void A_partial_command_tree_answers_like_the_whole_one(string line)
    {
        Assert.NotEmpty(Answer(CommandTree.Create));
        Assert.Equal(Answer(CommandTree.Create), Answer(CommandTree.CreateFor));

        string Answer(Func<CliContext, System.CommandLine.RootCommand> create)
        {
            using var output = new StringWriter();
            var context = new CliContext { Out = output, Error = output, Argv = line.Split(' ') };
            create(context).Parse(context.Argv).Invoke(new() { Output = output, Error = output });
            return output.ToString();
        }
    }
}
