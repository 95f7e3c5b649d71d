using System.Xml.Linq;
using Testbed.Harness;
using Testbed.Harness.Cli;
using Testbed.Harness.Clusters;
using Testbed.Harness.Options;
using Testbed.Reports.Text;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Cli;

/// <summary>Whatever a command was asked to write is current or gone, however the command ends.</summary>
public sealed class StaleOutputTests : IDisposable
{
    private static readonly string Green = JUnitText.Render("old", [new JUnitCase("old", "passed", 1, null, null)]);

    private static readonly Dictionary<string, Exception> Endings = new()
    {
        ["attach"] = new AttachException("the reason"),
        ["start"] = new ClusterStartException("the reason"),
        ["refusal"] = new UsageException("the reason"),
        ["disk"] = new IOException("the reason"),
    };

    private readonly CliRun _cli = new();

    public static MatrixTheoryData<string, string> SourcesAndEndings => new(
        ["typed", "variable", "file"], [.. Endings.Keys, "interrupt", "--no-such-option", "--rate=x", "--kill=99"]);

    private string JUnit => Path.Combine(_cli.DirectoryPath, "junit.xml");

    public void Dispose() => _cli.Dispose();

    [Fact]
    public void These_are_all_the_options_that_name_an_output()
    {
        var root = CommandTree.Create(_cli.Context());
        var commands = root.Subcommands.Concat(root.Subcommands.SelectMany(command => command.Subcommands));

        // Each run and series gets a new directory under --results. Other paths are only read.
        var writing =
            from command in commands
            from option in command.Options
            where option.HelpName is "FILE" or "PATH" && option.Description?.StartsWith("Writes", StringComparison.Ordinal) == true
            select $"{command.Name} {option.Name}";

        Assert.Equal(["failover --junit", "image --file", "report --junit", "rerun --junit", "run --junit"], writing.Order());
    }

    [Theory]
    [MemberData(nameof(SourcesAndEndings))]
    public async Task A_run_without_a_verdict_puts_its_reason_into_the_JUnit_report(string source, string ending)
    {
        File.WriteAllText(JUnit, Green);
        File.WriteAllText(Path.Combine(_cli.DirectoryPath, "options"), "junit=junit.xml\n");
        _cli.Variables["TESTBED_JUNIT"] = source == "variable" ? "junit.xml" : "";
        List<string> args = ["run", .. source switch
        {
            "typed" => ["--junit", "junit.xml"],
            "file" => ["--options", "options"],
            _ => Array.Empty<string>(),
        }];
        args.AddRange(ending.StartsWith('-') ? [ending] : []);
        using var stop = new CancellationTokenSource();
        _cli.Behaviour = async (_, cancel) =>
        {
            // A kill at this moment must leave no passed case either.
            Assert.NotEmpty(Failure());
            if (Endings.TryGetValue(ending, out var error))
            {
                throw error;
            }

            await stop.CancelAsync();
            throw new OperationCanceledException(cancel);
        };

        Assert.Contains(await _cli.Run(stop.Token, [.. args]), (int[])[4, 64, 130]);

        Assert.EndsWith(Failure(), _cli.Error.TrimEnd(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("report missing")]
    [InlineData("report latest")]
    [InlineData("report")]
    [InlineData("rerun missing")]
    [InlineData("rerun latest --rate x")]
    [InlineData("run --options missing")]
    [InlineData("run --json --markdown")]
    public async Task A_command_that_is_refused_replaces_only_a_JUnit_report(string command)
    {
        string[] args = [.. command.Split(' '), "--junit", "junit.xml"];
        Assert.Equal(64, await _cli.Run(args));
        Assert.False(File.Exists(JUnit));

        File.WriteAllText(JUnit, "my notes");
        await _cli.Run(args);
        Assert.Equal("my notes", File.ReadAllText(JUnit));

        File.WriteAllText(JUnit, Green);
        await _cli.Run(args);
        Assert.StartsWith(Failure(), _cli.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failed_attach_creates_the_JUnit_report_in_a_new_workspace()
    {
        _cli.Behaviour = (_, _) => throw Endings["attach"];

        Assert.Equal(4, await _cli.Run("run", "--junit", "junit.xml"));

        Assert.Equal("the reason", Failure());
    }

    [Theory]
    [InlineData("run --junit junit.xml --help")]
    [InlineData("run --junit junit.xml --dry-run --kill 99")]
    [InlineData("rerun missing")]
    [InlineData("report missing")]
    public async Task A_command_that_would_not_write_the_JUnit_report_leaves_it_alone(string command)
    {
        File.WriteAllText(JUnit, Green);
        _cli.Variables[Flags.JUnit.Variables.Single()] = "junit.xml";

        await _cli.Run(command.Split(' '));

        Assert.Equal(Green, File.ReadAllText(JUnit));
    }

    [Fact]
    public async Task An_image_that_cannot_be_built_leaves_no_earlier_archive()
    {
        var archive = Path.Combine(_cli.DirectoryPath, "image.tar");
        File.WriteAllText(archive, "an earlier image");

        Assert.NotEqual(0, await _cli.Run("image", "--file", "image.tar", "--node-program", "missing"));

        Assert.False(File.Exists(archive));
    }

    [Theory]
    [InlineData("whole", false)]
    [InlineData("whole", true)]
    [InlineData("with notes", false)]
    [InlineData("with notes", true)]
    [InlineData("only latest", false)]
    [InlineData("only latest", true)]
    public void After_results_were_copied_latest_is_the_newest_run_and_no_file_is_lost(string copy, bool arrivesLater)
    {
        var root = ResultsRoot.Resolve(null, _cli.Context());
        var latest = Path.Combine(root, "latest");
        var old = Save(root, day: 1);
        var newest = arrivesLater ? Save(root, day: 2) : null;
        File.Delete(latest);
        Directory.CreateDirectory(latest);
        File.Copy(old.ManifestPath, Path.Combine(latest, "manifest.json"));
        if (copy == "with notes")
        {
            File.WriteAllText(Path.Combine(latest, "notes"), "mine");
        }
        else if (copy == "only latest")
        {
            Directory.Delete(old.FullPath, recursive: true);
        }

        AssertLatest((newest ?? old).RunId);
        AssertLatest(Save(root, day: 3).RunId);

        Assert.NotNull(new DirectoryInfo(latest).LinkTarget);
        Assert.Equal(arrivesLater ? 3 : 2, RunDirectory.List(root).Count);
        Assert.Equal(old.RunId, old.ReadManifest().RunId);
        Assert.Equal(copy == "with notes", Directory.GetFiles(root, "notes", SearchOption.AllDirectories).Length == 1);

        void AssertLatest(string id) => Assert.All(
            ["latest", latest, latest + "/", "results/runs/latest"],
            name => Assert.Equal(id, RunDirectory.Open(RunChoice.Resolve(name, _cli.Context())).ReadManifest().RunId));
    }

    [Fact]
    public void A_users_own_directory_named_latest_stays()
    {
        var own = Directory.CreateDirectory(Path.Combine(_cli.DirectoryPath, "latest"));
        File.WriteAllText(Path.Combine(own.FullName, "notes"), "mine");

        var run = Save(_cli.DirectoryPath, day: 1);

        Assert.Equal(run.RunId, RunDirectory.Latest(_cli.DirectoryPath)!.RunId);
        Assert.Single(own.GetFiles());
    }

    private static RunDirectory Save(string root, int day)
    {
        var run = RunDirectory.Create(root, DateTimeOffset.UnixEpoch.AddDays(day), "ecc", "b", "none");
        run.Write(Sample.Manifest(run.RunId) with { StartedUtc = $"1970-01-0{day + 1}T00:00:00.000Z" });
        return run;
    }

    private string Failure() => XDocument.Load(JUnit).Descendants("testcase").Single().Element("failure")!.Value;
}
