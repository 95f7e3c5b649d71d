using Testbed.Harness.Cli;

namespace Testbed.Tests.Unit.Cli;

/// <summary>The shortcuts that make the harness start sooner change neither a measurement nor an answer.</summary>
public sealed class StartTests
{
    [Theory]
    [InlineData("", false)]
    [InlineData("--version", false)]
    [InlineData("--help", false)]
    [InlineData("cluster up -h", false)]
    [InlineData("run --kill 2 --help", false)]
    [InlineData("run --durration 5s", false)]
    [InlineData("compare --durration 5s", false)]
    [InlineData("rnu", false)]
    [InlineData("run --dry-run", false)]
    [InlineData("compare --systems raft,ecc --dry-run", false)]
    [InlineData("run", true)]
    [InlineData("run --dry-run false", true)]
    [InlineData("run --dry-run=false", true)]
    [InlineData("run --label=--help", true)]
    [InlineData("run --label=--dry-run", true)]
    [InlineData("run -P one -P two", true)]
    [InlineData("run @options", true)]
    [InlineData("list", false)]
    [InlineData("check latest", false)]
    [InlineData("trend add", false)]
    [InlineData("set -- key --help", false)]
    [InlineData("rerun -- --help", true)]
    [InlineData("run --label list", true)]
    [InlineData("generator --listen 127.0.0.1:0", true)]
    public void Only_commands_that_measure_nothing_are_left_to_precompiled_code(string line, bool expected) =>
        Assert.Equal(expected, CliHost.MayMeasure(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)));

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
