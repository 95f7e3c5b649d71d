using Testbed.Harness.Options;
using Testbed.Harness.Planning;

namespace Testbed.Tests.Unit.Cli;

/// <summary><c>harness failover</c> is <c>harness run</c> with two other defaults.</summary>
public sealed class FailoverCommandTests
{
    private const string Url = "postgres://app@127.0.0.1/app";

    [Theory]
    [InlineData("--system raft", "--system raft --failovers 3")]
    [InlineData("--system raft --failovers 1 --clean-up false", "--system raft --failovers 1 --clean-up false")]
    [InlineData(Url + " --trigger switch --yes", "--nodes " + Url + " --trigger switch --yes --failovers 3 --clean-up")]
    public async Task It_asks_for_the_same_run_as_the_long_command(string words, string longWords)
    {
        using var brief = new CliRun();
        using var full = new CliRun();

        await brief.Run(["failover", .. words.Split(' '), "--seed=1"]);
        await full.Run(["run", .. longWords.Split(' '), "--seed=1"]);

        Assert.Equal(("", ""), (brief.Error, full.Error));
        Assert.Equal(Essentials(full.Captured!), Essentials(brief.Captured!));

        static object Essentials(RunRequest run) => (
            run.Faults.Failovers, run.Faults.Trigger, run.Spec.Get(Flags.CleanUp), string.Join(',', run.Store.AttachTo),
            run.Data.Workload.Name, run.Load.Shape.ToString());
    }

    [Theory]
    [InlineData("postgres://app@127.0.0.2/other", "")]
    [InlineData("3", "")]
    [InlineData("not a value", "")]
    [InlineData("", "nodes=postgres://app@127.0.0.2/other")]
    [InlineData("", "nodes=5\ncode=5,3")]
    public async Task The_URL_overrides_variables_and_files_as_the_option_does(string variable, string file)
    {
        using var cli = new CliRun();
        cli.Variables["TESTBED_NODES"] = variable;
        var path = Path.Combine(cli.DirectoryPath, "test.options");
        await File.WriteAllTextAsync(path, file, TestContext.Current.CancellationToken);
        string[] options = file.Length == 0 ? [] : ["--options", path];

        await cli.Run(["failover", Url, "--trigger", "switch", "--yes", .. options]);

        Assert.Equal("", cli.Error);
        Assert.Equal(["127.0.0.1:5432"], cli.Captured!.Store.AttachTo);
    }

    [Theory]
    [InlineData("", "no database is given; add --compose PROJECT")]
    [InlineData("shop", "for a project use --compose")]
    [InlineData("db:6379", "'db:6379' is not a URL such as redis://")]
    [InlineData(Url + " --nodes " + Url, "the database is given twice")]
    public async Task A_missing_or_unclear_database_gets_one_line(string words, string line)
    {
        using var cli = new CliRun();

        Assert.Equal(64, await cli.Run(["failover", .. words.Split(' ', StringSplitOptions.RemoveEmptyEntries)]));

        Assert.Contains(line, Assert.Single(cli.ErrorLines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Its_whole_help_fits_on_one_screen_and_names_the_application()
    {
        using var cli = new CliRun();

        Assert.Equal(0, await cli.Run("failover", "--help"));

        Assert.InRange(cli.Out.Count('\n'), 1, 24);
        Assert.Contains("--app ", cli.Out, StringComparison.Ordinal);
    }
}
