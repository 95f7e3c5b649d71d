using System.Text;
using Testbed.Faults;
using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Planning;

namespace Testbed.Tests.Unit.Cli;

/// <summary>Options that do not stand on the command line.</summary>
public sealed class OptionSourceTests
{
    private const string Defaults = "rate=500\nkill: 2\n";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_command_line_comes_before_variables_and_those_before_the_file()
    {
        using var cli = new CliRun();
        cli.Variables["TESTBED_RATE"] = "300";
        cli.Variables["TESTBED_CLIENTS"] = "3";
        cli.Variables["TESTBED_RECORDS"] = "";
        cli.Variables["TESTBED_CLUSTER"] = "the name of a cluster of nodes";
        cli.Variables["TESTBED_WHATEVER"] = "is no option";
        await WriteAsync(cli, "rate=500\nclients=5\nrecords=55\nkill=1\n");
        var options = await RunAsync(cli, "run", "--options", "my.options", "--clients", "1");
        Assert.Equal((300, 1, 55, 1, "process"),
            (options.RatePerSecond, options.Load.Clients, options.Data.Records, options.Faults.Request.Kill,
                options.Place.Kind.Name()));
        Wording.Hold(options.Spec.PlacesLine);
        Assert.Equal(["run", "--records", "55", "--kill", "1", "--rate", "300", "--clients", "1"],
            options.Output.Arguments);
        Assert.Equal(["run", "--options", "my.options", "--clients", "1"], options.Output.Argv);
        cli.Variables["TESTBED_OPTIONS"] = "my.options";
        Assert.Equal(55, (await RunAsync(cli, "run")).Data.Records);
    }

    [Fact]
    public async Task Properties_add_up_and_other_repeated_options_replace_each_other()
    {
        using var cli = new CliRun();
        cli.Variables["TESTBED_PROPERTY"] = "recordcount=6\nzeropadding=7";
        cli.Variables["TESTBED_FAULT"] = "kill:n1@5s\nkill:n2@6s\n";
        await WriteAsync(cli, "property=recordcount=5\np: insertorder=ordered\nfault=pause:n3@7s\nlabel=a\nlabel=b");
        var options = await RunAsync(cli, "run", "--options", "my.options", "-p", "zeropadding=8");
        Assert.Equal(("6", "ordered", "8"), (options.Data.Properties["recordcount"], options.Data.Properties["insertorder"],
            options.Data.Properties["zeropadding"]));
        Assert.Equal(["kill:n1@5s", "kill:n2@6s"], options.Faults.Request.Faults);
        Assert.Equal(["a", "b"], options.Output.Labels);
        Wording.Hold(options.Spec.Notes);
    }

    [Fact]
    public async Task Thresholds_of_all_sources_add_up()
    {
        using var cli = new CliRun();
        await File.WriteAllTextAsync(Path.Combine(cli.DirectoryPath, "one"), "read.p50 < 1ms", Cancel);
        await File.WriteAllTextAsync(Path.Combine(cli.DirectoryPath, "two"), "read.p50 < 2ms", Cancel);
        await WriteAsync(cli, "limit=read.p99 < 20ms\nlimit=failed < 1%\nlimits=one");
        cli.Variables["TESTBED_LIMIT"] = "write.p99 < 1s";
        var options = await RunAsync(
            cli, "run", "--options", "my.options", "--limit", "goodput > 100", "--limits", "two");
        Assert.Equal(
            ["read.p99 < 20ms", "failed < 1%", "write.p99 < 1s", "goodput > 100", "read.p50 < 1ms",
                "read.p50 < 2ms"],
            options.Thresholds.All.Select(limit => limit.Text));

        await WriteAsync(cli, "fail-on=goodput<-5%");
        Assert.Equal(
            0, await cli.Run("compare", "a", "b", "--options", "my.options", "--fail-on", "read-p99>+9%"));
        Assert.Equal(["goodput", "read-p99"], cli.Comparison!.FailOn.Select(rule => rule.Metric));
    }

    [Theory]
    [InlineData("property=recordcount=5000", "--records 300", "--records 300")]
    [InlineData("records=5000", "-p recordcount=300", "--property recordcount=300")]
    [InlineData("p=valuesize=9\np=zeropadding=2", "--value-size 64", "--property zeropadding=2 --value-size 64")]
    [InlineData("nodes=5", "--code 7,4", "--code 7,4")]
    [InlineData("code=5,2", "--nodes 3", "--nodes 3")]
    [InlineData("code=5,2", "--nodes 5", "--code 5,2 --nodes 5")]
    [InlineData("code=5,2\nwidth=fixed", "--system etcd", "--system etcd")]
    [InlineData("system=gone.json", "--system raft", "--system raft")]
    [InlineData("kill=1\nkill-at=5s", "--kill 0", "--kill 0")]
    [InlineData("kill=1\nno-restart", "--restart-at 20s", "--kill 1 --restart-at 20s")]
    [InlineData("kill=1", "--chaos mild", "--chaos mild")]
    [InlineData("arrival=constant", "--rate max", "--rate max")]
    [InlineData("json", "--markdown", "--markdown")]
    public async Task The_command_line_overrides_what_contradicts_it_in_a_file(string file, string typed, string left)
    {
        using var cli = new CliRun();
        await WriteAsync(cli, file);
        var options = await RunAsync(cli, ["run", "--options", "my.options", .. typed.Split(' ')]);
        Assert.Equal(left, string.Join(' ', options.Spec.Arguments));
    }

    [Theory]
    [InlineData("kill=1\nduration=30s", "--fault", "pause:n9@1s")]
    [InlineData("workload=a\nrecords=5", "-p", "recordcont=5")]
    [InlineData("seed=1", "--workload", "my --seed")]
    public async Task A_file_is_not_blamed_for_a_mistake_on_the_command_line(string file, params string[] typed)
    {
        using var cli = new CliRun();
        await WriteAsync(cli, file);
        Assert.Equal(64, await cli.Run(["run", "--options", "my.options", .. typed]));
        Assert.StartsWith(typed[0], cli.ErrorLines[0], StringComparison.Ordinal);
    }

    public static TheoryData<string, byte[]> SavedFiles()
    {
        var data = new TheoryData<string, byte[]>();
        void Add(string name, string text, Encoding? encoding = null) => data.Add(
            name, [.. (encoding ?? new UTF8Encoding(false)).GetPreamble(),
                .. (encoding ?? new UTF8Encoding(false)).GetBytes(text)]);
        Add("plain", Defaults);
        Add("no end of line", "rate=500\nkill=2");
        Add("Windows", "rate=500\r\n\r\nkill=2\r\n");
        Add("old Macintosh", "rate=500\rkill=2\r");
        Add("byte-order mark", Defaults, Encoding.UTF8);
        Add("UTF-16", Defaults, Encoding.Unicode);
        Add("UTF-16, big end first", Defaults, Encoding.BigEndianUnicode);
        Add("UTF-16 without mark", Defaults, new UnicodeEncoding(false, false));
        Add("comments", "# of the night\n; old\n! older\n// k6\n\n  rate = 500   # a second\nkill=2 #\n");
        Add("capitals", "RATE: 500\nKill = 2\n");
        Add("as typed", "--rate 500\n--kill=2\n");
        Add("JSON", "{\n  \"$schema\": \"of an editor\", // by night\n  \"rate\": 500,\n  \"kill\": \"2\",\n}\n");
        Add("JSON after comments", "// by night\n/* and\nday */ { \"rate\": 500, \"kill\": 2 }");
        Add("a brace in a comment", "// { no JSON\nrate=500\nkill=2\n");
        Add("quotes", "rate: \"500\"\nkill: '2' # two\n");
        Add("YAML", "---\nrate: 500\nkill: 2\n");
        Add("tabs and spaces", "\trate\t=\t500 \n\u00A0kill 2\n");
        return data;
    }

    [Theory]
    [MemberData(nameof(SavedFiles))]
    public async Task A_file_means_the_same_however_it_was_saved(string name, byte[] bytes)
    {
        using var cli = new CliRun();
        await File.WriteAllBytesAsync(Path.Combine(cli.DirectoryPath, "my.options"), bytes, Cancel);
        var options = await RunAsync(cli, "run", "--options", "my.options");
        Assert.True((500, 2) == (options.RatePerSecond, options.Faults.Request.Kill), name);
    }

    [Theory]
    [InlineData("\"$BIN/pg_ctl\" promote -D \"$DATA\"")]
    [InlineData("'/my bin/a' && '/my bin/b'")]
    [InlineData("./notify \"run # 3\" && ./switch")]
    [InlineData("./notify 'run # 3' \"it's \\\" # 4\"")]
    [InlineData("echo it's $#")]
    [InlineData("dir C:\\data\\")]
    public void A_command_keeps_its_quotes_and_loses_only_its_comment(string command)
    {
        string[] comments = ["", " # a comment", " # Bob's \"comment\""];

        Assert.All(comments, comment =>
            Assert.Equal(command, Assert.Single(OptionFile.Lines("file", $"trigger={command}{comment}")).Value));
    }

    [Theory]
    [InlineData("max_lag=20ms")]
    [InlineData("maxLag: 20ms")]
    [InlineData("MAX-LAG 20ms")]
    public async Task Names_are_the_same_however_their_words_are_parted(string line)
    {
        using var cli = new CliRun();
        await WriteAsync(cli, line);
        Assert.Equal(20_000_000, (await RunAsync(cli, "run", "--options", "my.options")).Load.MaxLagNanos);
    }

    [Theory]
    [InlineData("no-report", true)]
    [InlineData("no-report: yes", true)]
    [InlineData("no-report=False", false)]
    public async Task An_option_without_value_is_on_or_off(string line, bool isOn)
    {
        using var cli = new CliRun();
        await WriteAsync(cli, line);
        Assert.Equal(!isOn, (await RunAsync(cli, "run", "--options", "my.options")).Output.Report);
    }

    [Fact]
    public async Task A_label_keeps_its_sign_and_loses_only_a_comment()
    {
        using var cli = new CliRun();
        await WriteAsync(cli, "label=issue #5 # not this\nlabel=\"a # b\"\nlabel=--kill\n");
        var options = await RunAsync(cli, "run", "--options", "my.options");
        Assert.Equal(["issue #5", "a # b", "--kill"], options.Output.Labels);
        Assert.Equal(["run", "--label", "issue #5", "--label", "a # b", "--label=--kill"], options.Output.Arguments);
    }

    [Theory]
    [InlineData("\nrtae=500")]
    [InlineData("options=other")]
    [InlineData("# x\nrate=fast")]
    [InlineData("kill=3")]
    [InlineData("p recordcont=5")]
    [InlineData("rate=5\nrate=6")]
    [InlineData("rate=")]
    [InlineData("# rate=5\n")]
    [InlineData("{}")]
    [InlineData("quiet=perhaps")]
    [InlineData("[500]")]
    [InlineData("{\"rate\": {\"of\": 5}}")]
    [InlineData("{\n\"rate\" 5}")]
    [InlineData("{\"rate\": 5,\n\"kill\": \"one\"}")]
    public async Task What_is_wrong_in_a_file_is_one_line_that_names_file_and_line(string text)
    {
        using var cli = new CliRun();
        await WriteAsync(cli, text);
        Assert.Equal(64, await cli.Run("run", "--options", "my.options"));
        Wording.Hold(cli.ErrorLines[0]);
        Assert.Null(cli.Captured);
    }

    [Fact]
    public async Task What_is_wrong_in_a_variable_names_it_and_a_file_that_is_not_there_is_one_line()
    {
        using var cli = new CliRun();
        cli.Variables["TESTBED_NODES"] = "5";
        cli.Variables["TESTBED_CODE"] = "7,4";
        Assert.Equal(64, await cli.Run("run"));
        Wording.Hold(cli.ErrorLines[0]);
        Assert.Equal(64, await cli.Run("run", "--options", "none"));
        Wording.Hold(cli.ErrorLines[1]);
        Assert.Equal(64, await cli.Run("run", "--options", "."));
        Wording.Hold(cli.ErrorLines[2]);
    }

    [Fact]
    public async Task The_older_variable_of_the_node_program_comes_before_a_file_too()
    {
        using var cli = new CliRun { NodeProgram = "/set/node" };
        await WriteAsync(cli, "node-program=/file/node");
        Assert.Equal(
            Path.GetFullPath("/set/node", cli.DirectoryPath),
            (await RunAsync(cli, "run", "--options", "my.options")).Place.NodeProgram);
        Assert.Equal(
            Path.GetFullPath("/file/node", cli.DirectoryPath),
            (await RunAsync(cli, "run", "--options", "my.options", "--system", "etcd")).System.Launcher.Program);
    }

    [Fact]
    public async Task Variables_for_runs_do_not_disturb_a_comparison_of_finished_ones()
    {
        using var cli = new CliRun();
        cli.Variables["TESTBED_RATE"] = "500";
        Assert.Equal((0, ""), (await cli.Run("compare", "a", "b"), cli.Error));
        Assert.Equal(0, await cli.Run("compare", "--strategies", "raft,ecc"));
        Assert.Equal(500, cli.Comparison!.Run.RatePerSecond);
        Assert.Equal(["run", "--rate", "500", "--system", "raft"], cli.Comparison.Run.Output.Argv);
    }

    private static Task WriteAsync(CliRun cli, string text) =>
        File.WriteAllTextAsync(Path.Combine(cli.DirectoryPath, "my.options"), text, Cancel);

    private static async Task<RunRequest> RunAsync(CliRun cli, params string[] words)
    {
        var exitCode = await cli.Run(words);
        Assert.True(exitCode == 0, cli.Error);
        return cli.Captured!;
    }
}
