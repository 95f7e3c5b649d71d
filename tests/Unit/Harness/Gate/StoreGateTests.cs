using System.Diagnostics;
using System.Globalization;
using Testbed.Harness;
using Testbed.Harness.Machine;
using Testbed.Harness.Runs.Measurements;
using Testbed.Harness.Series.Gate;
using Testbed.Harness.Stores.External;
using Testbed.Tests.Unit.Cli;

namespace Testbed.Tests.Unit.Gates;

/// <summary>Gates of an external store: how they are asked for, and what they build.</summary>
public sealed partial class StoreGateTests : IDisposable
{
    private const string Build = """ "build": { "command": ["sh", "make.sh"], "program": "out/store" }, """;

    private readonly CliRun _cli = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _cli.Dispose();

    [Theory]
    [InlineData("", 1, "any")]
    [InlineData(""" "leader": { "http": "/" }, """, 1, "replica")]
    [InlineData(""" "leader": { "http": "/" }, "nodes": 1, """, 0, "any")]
    public async Task Its_runs_kill_a_node_only_where_the_store_tolerates_it(string keys, int kills, string role)
    {
        Describe(Build + keys);
        Assert.Equal(0, await _cli.Run("gate", "--system", "mine.json", "--baseline", "git:main"));
        Assert.Equal((kills, role), (_cli.Gate!.Run.Faults.Request.Kill, _cli.Gate.Run.Faults.Request.KillRole));
    }

    [Fact]
    public async Task What_no_gate_can_be_made_of_is_one_line()
    {
        (string Keys, string Line)[] cases =
        [
            ("", "gate --baseline git:main"), ("", "gate init"), (Build, "gate --baseline nothing"),
            (Build, "gate --baseline git:main --allow messages=5%"),
            (Build, "gate init --harness ftp://somewhere"),
            (""" "build": { "program": "/usr/bin/etcd" }, """, "gate --baseline git:main"),
            (""" "build": { "program": "../store" }, """, "gate --baseline git:main"),
            (""" "build": { "command": "make" }, """, "gate --baseline git:main"),
        ];
        foreach (var (keys, line) in cases)
        {
            Describe(keys);
            Assert.Equal(64, await _cli.Run([.. line.Split(' '), "--system", "mine.json"]));
        }

        Assert.Equal(cases.Length, _cli.ErrorLines.Length);
        await Verify(_cli.Error.Replace(_cli.DirectoryPath + Path.DirectorySeparatorChar, "", StringComparison.Ordinal));
    }

    [Fact]
    [Slow]
    public async Task Each_side_is_built_from_its_own_files_and_no_checkout_stays()
    {
        var store = await RepositoryAsync();
        Write("version", "2");
        Write("added", "not known to git");
        Write("results/20260102T030405Z-mine/history", "no source");
        string[] programs;
        await using (var builds = BuildsOf(store))
        {
            Assert.Null(await builds.FindSameAsync("git:HEAD", null, Cancel));
            var (baseline, candidate) = await builds.FindAsync("git:HEAD", null, Cancel);
            programs = [baseline.Program, candidate.Program];
            Assert.Equal(
                ["1 make.sh mine.json out version", "2 added make.sh mine.json out version"],
                programs.Select(program => File.ReadAllText(program).Trim()));
        }

        Assert.DoesNotContain(programs, File.Exists);
        Assert.Single((await GitAsync("worktree", "list")).Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.False(Directory.Exists(In("out")));
    }

    [Theory]
    [Slow]
    [InlineData("echo 'a.c:1: error: no such thing' >&2; echo stop >&2; exit 2")]
    [InlineData("true")]
    public async Task A_side_that_cannot_be_built_says_why_in_one_line(string script)
    {
        var store = await RepositoryAsync();
        Write("make.sh", script);
        await using var builds = BuildsOf(store);
        var wrong = await Assert.ThrowsAsync<UsageException>(() => builds.FindAsync("git:HEAD", null, Cancel));
        Wording.Hold(wrong.Message);
    }

    [Fact]
    [Slow]
    public async Task Init_writes_a_workflow_that_downloads_the_harness_and_passes_secrets_on()
    {
        _ = await RepositoryAsync();
        Describe(Build + """ "notes": "{env:TESTBED_TESTS}", """, "bench/mine.json");
        Assert.Equal(0, await _cli.Run(
            "gate", "init", "--system", "bench/mine.json", "--harness", "https://example.org/a b.tar.gz", "--comment"));
        Assert.Equal(0, await _cli.Run("gate", "--options", "testbed.gate.json"));
        Assert.Equal(In("bench/mine.json"), _cli.Gate!.Run.System.File?.Path);
        await Verify(_cli.Out + await File.ReadAllTextAsync(In(".github/workflows/gate.yml"), Cancel));
    }

    [Theory]
    [Slow]
    [InlineData(".github/")]
    [InlineData("testbed.*")]
    [InlineData("*.gate.json\n*.yml")]
    public async Task Init_says_how_to_add_the_files_that_git_ignores(string patterns)
    {
        _ = await RepositoryAsync();
        Write(".gitignore", patterns);

        Assert.Equal(0, await _cli.Run("gate", "init", "--system", "mine.json", "--harness", "https://example.org/a.tar.gz"));

        await ProgramRun.RunAsync(["sh", "-c", _cli.Out.Split("run: ")[1]], null, null, Cancel);
        await GitAsync("add", "--all");
        Assert.Equal($"{GateFiles.Workflow}\n{GateFiles.Options}\n", await GitAsync("ls-files", "*gate*"));
    }

    [Theory]
    [Slow]
    [InlineData("my part")]
    [InlineData("my part/inner")]
    public async Task Submodules_are_built_at_their_recorded_commits_and_with_the_changes_of_the_work_tree(string path)
    {
        var store = await RepositoryAsync();
        Write($"{path}/engine", "old");
        Write("make.sh", $"mkdir out; cat '{path}/engine' > out/store; chmod +x out/store");
        foreach (var repository in new[] { path, "my part", "." }.Distinct())
        {
            await GitAsync("-C", repository, "init", "-q");
            await GitAsync("-C", repository, "add", "--all");
            await GitAsync("-C", repository, "-c", "user.name=t", "-c", "user.email=t", "commit", "-q", "-m", "part");
        }

        await GitAsync("config", "diff.ignoreSubmodules", "all");
        await using var builds = BuildsOf(store);
        Assert.NotNull(await builds.FindSameAsync("git:HEAD", null, Cancel));

        Write($"{path}/engine", "new");

        Assert.Null(await builds.FindSameAsync("git:HEAD", null, Cancel));
        var (baseline, candidate) = await builds.FindAsync("git:HEAD", null, Cancel);
        Assert.Equal(["old", "new"], new[] { baseline, candidate }.Select(side => File.ReadAllText(side.Program)));
        Assert.Equal(" M engine\n", await GitAsync("-C", path, "status", "--short"));
    }

    [Theory]
    [Slow]
    [InlineData("{here}/version", "version")]
    [InlineData("{here}/lib", "lib/module")]
    [InlineData("{here}/{name}.conf", "n0.conf")]
    public async Task A_changed_file_that_both_sides_would_share_is_refused_but_not_the_whole_repository(
        string shared, string changed)
    {
        _ = await RepositoryAsync();
        Write("mine.json", File.ReadAllText(In("mine.json"))
            .Replace("\"store\" }", $"\"store\", \"arguments\": [\"{{here}}\", \"--conf={shared}\"] }}", StringComparison.Ordinal));
        await using var builds = BuildsOf(ExternalSystems.Load(In("mine.json")));
        await builds.FindAsync("git:HEAD", null, Cancel);

        Write(changed, "2");

        var refusal = await Assert.ThrowsAsync<UsageException>(() => builds.FindAsync("git:HEAD", null, Cancel));
        Assert.StartsWith(shared, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Slow]
    public async Task A_build_is_over_when_its_command_exits_although_a_helper_stays()
    {
        var store = await RepositoryAsync();
        Write("make.sh", "mkdir out; sleep 120 & echo $! > out/store; chmod +x out/store");
        await using var builds = BuildsOf(store);

        var (_, candidate) = await builds.FindAsync("git:HEAD", null, Cancel);

        var pid = int.Parse(File.ReadAllText(candidate.Program), CultureInfo.InvariantCulture);
        using var helper = Process.GetProcessById(pid);
        Assert.False(helper.HasExited);
        helper.Kill();
    }

    [Fact]
    public async Task A_data_file_with_two_hard_links_counts_once()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "inodes are read only on Linux");
        Write("data/table", "12345");
        Write("data/log", "678");
        Assert.Equal(0, (await ProgramRun.RunAsync(["ln", "table", "checkpoint"], In("data"), null, Cancel)).ExitCode);

        Assert.Equal(8, FootprintMeter.DataBytes([In("data")]));
    }

    [Theory]
    [Slow]
    [InlineData(""" "program": "{here}/client" """)]
    [InlineData(""" "program": "./client" """)]
    [InlineData(""" "program": "sh", "arguments": ["{here}/client"] """)]
    public async Task A_changed_client_that_both_sides_would_share_is_refused(string client)
    {
        await using var builds = BuildsOf(await ChangedClientAsync(client, Build));

        var refusal = await Assert.ThrowsAsync<UsageException>(() => builds.FindAsync("git:HEAD", null, Cancel));

        Assert.StartsWith("{here}/client differs", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Slow]
    public async Task Each_side_runs_the_client_of_its_own_checkout_if_the_build_names_one()
    {
        var build = Build.Replace("\"program\"", "\"client\": \"client\", \"program\"", StringComparison.Ordinal);
        var store = await ChangedClientAsync(""" "program": "{here}/client" """, build);
        await using var builds = BuildsOf(store);

        var (baseline, candidate) = await builds.FindAsync("git:HEAD", null, Cancel);

        Assert.Equal(["old", "new"], new[] { baseline, candidate }.Select(side =>
            File.ReadAllText(store.WithProgram(side.Program).File!.Client.Program!)));
    }

    [Theory]
    [Slow]
    [InlineData("", true)]
    [InlineData("given", false)]
    public async Task The_workflow_says_in_its_summary_why_the_gate_could_not_run(string secret, bool blamesSecret)
    {
        _ = await RepositoryAsync();
        Describe(Build + """ "notes": "{env:TESTBED_TESTS}", """);
        Assert.Equal(0, await _cli.Run("gate", "init", "--system", "mine.json", "--harness", "https://example.org/a"));
        var steps = File.ReadAllText(In(GateFiles.Workflow)).Split("run: |\n")[^2..].Select(text =>
            string.Join('\n', text.Split('\n').TakeWhile(line => line.StartsWith("          ", StringComparison.Ordinal))));
        Dictionary<string, string> variables = new()
        {
            ["RUNNER_TEMP"] = _cli.DirectoryPath, ["GITHUB_STEP_SUMMARY"] = In("summary.md"), ["SECRET_TESTBED_TESTS"] = secret,
        };

        List<int> exitCodes = [];
        foreach (var step in steps)
        {
            var script = "unset TESTBED_TESTS; harness() { echo 'harness: the cause' >&2; return 64; }\n" + step;
            exitCodes.Add((await ProgramRun.RunAsync(["bash", "-ec", script], null, variables, Cancel)).ExitCode);
        }

        Assert.Equal([64, 0], exitCodes);
        var summary = File.ReadAllText(In("summary.md"));
        Assert.Contains("\n    harness: the cause\n", summary, StringComparison.Ordinal);
        Assert.Equal(blamesSecret, summary.Contains("are empty: TESTBED_TESTS.\nGitHub gives no secrets", StringComparison.Ordinal));
    }

    private async Task<ExternalSystem> ChangedClientAsync(string client, string build)
    {
        _ = await RepositoryAsync();
        Write("mine.json", $$"""{ {{build}} "promises": "nothing", "client": { "kind": "exec", {{client}} }, "start": { "program": "store" } }""");
        Write("client", "old");
        Assert.Equal(0, (await ProgramRun.RunAsync(["chmod", "+x", In("client")], null, null, Cancel)).ExitCode);
        await GitAsync("add", "--all");
        await GitAsync("-c", "user.name=t", "-c", "user.email=t", "commit", "-q", "-m", "a client");
        Write("client", "new");
        return ExternalSystems.Load(In("mine.json"));
    }

    private StoreBuilds BuildsOf(ExternalSystem store) =>
        new(store.File, _cli.DirectoryPath, In("results/gate-20260102T030405Z"), _ => { });

    private async Task<ExternalSystem> RepositoryAsync()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "the build is a shell script");
        Describe(Build);
        Write("version", "1");
        Write("make.sh", "mkdir out; echo $(cat version) $(ls) > out/store; chmod +x out/store");
        await GitAsync("init", "-q");
        await GitAsync("add", "--all");
        await GitAsync("-c", "user.name=t", "-c", "user.email=t", "commit", "-q", "-m", "first");
        return ExternalSystems.Load(In("mine.json"));
    }

    private void Describe(string keys, string file = "mine.json") => Write(
        file, $$"""{ {{keys}} "promises": "linearizable", "client": "resp", "start": { "program": "store" } }""");

    private void Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(In(file))!);
        File.WriteAllText(In(file), text);
    }

    private string In(string file) => Path.Combine(_cli.DirectoryPath, file);

    private async Task<string> GitAsync(params string[] words)
    {
        var result = await ProgramRun.RunAsync(["git", .. words], _cli.DirectoryPath, null, Cancel);
        Assert.True(result.ExitCode == 0, result.LastLine);
        return result.Output;
    }
}
