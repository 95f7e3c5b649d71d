using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine.Processes;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Clients;
using Testbed.Tests.EndToEnd.Compose;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Gates, upgrades, new members and clusters that stay, with external stores.</summary>
public sealed class StoreOperationTests : IAsyncDisposable
{
    private static readonly string[] EtcdRun =
    [
        "run", "--system", "etcd", "--nodes", "3", "--durability", "os", "--workload", "a", "--records", "100",
        "--rate", "100", "--warmup", "0s", "--max-lag", "10s", "--no-report",
    ];

    private readonly ResultsDirectory _directory = new();

    public StoreOperationTests() => Assert.SkipUnless(OperatingSystem.IsLinux(), "process trees are read from /proc");

    private string State => In("cluster.json");

    public async ValueTask DisposeAsync()
    {
        if (File.Exists(State))
        {
            await HarnessProcess.RunAsync("cluster", "down", "--state", State);
        }

        _directory.Dispose();
    }

    [Fact, ProcessLane]
    public async Task The_workflow_of_gate_init_installs_the_harness_and_builds_both_sides_of_a_pull_request()
    {
        Installed.Program("gcc");
        var (origin, runner) = (In("origin"), Directory.CreateDirectory(In("runner")).FullName);
        var source = await File.ReadAllTextAsync(Repository.Of("tests/EndToEnd/Harness/Stores/busy_store.c"), Cancel);
        Write("origin/store.c", source);
        Write("origin/mine.json", """
            { "promises": "linearizable", "nodes": 1, "client": "resp",
              "start": { "program": "mystore", "arguments": ["{port}"], "version": "--version" },
              "build": { "command": ["gcc", "-pthread", "-o", "mystore", "store.c"], "program": "mystore" } }
            """);
        await ShellAsync(origin, "git init -q && git add -A && git commit -qm base");
        Assert.Equal(0, (await HarnessProcess.RunInAsync(origin, "gate", "init", "--system", "mine.json")).ExitCode);
        Write("origin/store.c", source.Replace("define WORK 100000", "define WORK 1000", StringComparison.Ordinal));
        await ShellAsync(origin, "git add -A && git commit -qm change && git clone -q --depth 2 \"file://$PWD\" ../checkout");

        var workflow = await File.ReadAllTextAsync(In("checkout/.github/workflows/gate.yml"), Cancel);
        var steps = Regex.Matches(workflow, @"run: (?:\|\n(?<text>(?: {10}.*\n)+)|(?<text>.*))")
            .Select(step => step.Groups["text"].Value + "\nPATH=$(cat \"$GITHUB_PATH\"):$PATH\n");
        var (exitCode, output, error) = await Tool.RunAsync("bash", ["-ec", string.Concat(steps)], new Dictionary<string, string>
        {
            ["RUNNER_TEMP"] = runner, ["GITHUB_PATH"] = In("path"), ["GITHUB_STEP_SUMMARY"] = In("summary"),
            ["TESTBED_BUDGET"] = "1s", ["TESTBED_DURATION"] = "500ms", ["TESTBED_WARMUP"] = "0s",
            ["TESTBED_RATE"] = "200", ["TESTBED_RECORDS"] = "20", ["TESTBED_MAX_LAG"] = "10s",
        }, In("checkout"));

        // One round is too few for a verdict.
        Assert.True(exitCode == 3, $"exit {exitCode}\n{output}\n{error}");
        var gate = JsonNode.Parse(await File.ReadAllTextAsync(
            Directory.GetFiles(runner, "gate.json", SearchOption.AllDirectories).Single(), Cancel))!;
        Assert.Equal(
            ("mine", "busy store, work 100000", "busy store, work 1000", 1),
            ((string)gate["store"]!, (string)gate["baseline"]!["version"]!, (string)gate["candidate"]!["version"]!,
                (int)gate["pairs"]!));
        Assert.Contains("busy store, work 100000", await File.ReadAllTextAsync(In("summary"), Cancel), StringComparison.Ordinal);
    }

    [Fact, Concurrent]
    public async Task An_etcd_that_is_up_keeps_its_data_while_its_members_change()
    {
        RealStore.Require("etcd", "etcd-server");
        await DoAsync("cluster", "up", "--system", "etcd", "--nodes", "3", "--durability", "os");
        await DoAsync("set", "greeting", "hello");
        await DoAsync("cluster", "transfer", "1");
        await DoAsync("cluster", "remove", "0");
        await DoAsync("cluster", "down", "--keep");
        await DoAsync("cluster", "up");
        Assert.Matches(@"member \d+ added", await DoAsync("cluster", "add"));
        await DoAsync("node", "kill", "2");
        Assert.Equal("hello\n", await DoAsync("get", "greeting", "--timeout", "20s"));
        Assert.StartsWith("2 of 3 nodes stopped", await DoAsync("cluster", "down"), StringComparison.Ordinal);
        Assert.Empty(_directory.Orphans());
        Assert.Empty(Directory.EnumerateFileSystemEntries(_directory.Root));
    }

    [Fact, Concurrent]
    public async Task A_daemon_and_its_sidecar_are_found_by_later_commands()
    {
        RealStore.Require("redis-server", "redis-server");
        Write("mine.json", """
            { "promises": "nothing", "nodes": 1, "client": "resp",
              "start": { "program": "redis-server", "sidecars": { "helper": ["tail", "-F", "{data}/pid"] },
                "arguments": ["--bind", "{host}", "--port", "{port}", "--daemonize", "yes", "--pidfile", "{data}/pid"] } }
            """);
        await DoAsync("cluster", "up", "--system", In("mine.json"));
        await DoAsync("set", "greeting", "hello");
        await DoAsync("cluster", "replace", "0", "--force");
        Assert.Equal(1, (await HarnessProcess.RunAsync("get", "greeting", "--state", State)).ExitCode);
        var daemon = ClusterState.Load(State)!.PidOf(0);
        Assert.NotEmpty(_directory.Orphans());

        Assert.StartsWith("1 of 1 nodes stopped", await DoAsync("cluster", "down"), StringComparison.Ordinal);
        Assert.Null(ProcessIdentity.StartToken(daemon));
        Assert.Empty(_directory.Orphans());
        Assert.Equal([In("mine.json")], Directory.EnumerateFileSystemEntries(_directory.Root));
    }

    [Fact, Concurrent]
    public async Task A_store_that_refuses_to_start_beside_the_pid_in_its_file_is_restarted()
    {
        RealStore.Require("redis-server", "redis-server");
        Write("mine.json", """
            { "promises": "nothing", "nodes": 1, "client": "resp",
              "start": { "program": "redis-server", "arguments": ["--bind", "{host}", "--port", "{port}"],
                "shell": "test -f pid && test -d /proc/$(cat pid) && exit 1; echo $$ > pid; exec \"$@\"" } }
            """);
        await DoAsync("cluster", "up", "--system", In("mine.json"));
        var former = ClusterState.Load(State)!.PidOf(0);
        var (exitCode, output, error) = await HarnessProcess.RunAsync("node", "restart", "0", "--force", "--state", State);
        Assert.SkipWhen(
            exitCode != 0 && !await IsReapedAsync(former), "the init of this machine leaves zombies as they are");
        Assert.True(exitCode == 0, output + error);

        static async Task<bool> IsReapedAsync(int pid) =>
            (await Tool.RunAsync("timeout", ["5", "tail", $"--pid={pid}", "-f", "/dev/null"])).ExitCode == 0;
    }

    [Fact, Concurrent]
    public async Task An_etcd_member_is_replaced_under_load()
    {
        var run = await RunEtcdAsync("--duration", "6s", "--fault", "replace:follower@1s");
        Assert.Matches(@"member \d+ removed, member \d+ added", Assert.Single(run.ReadFaults()).HealEvidence);
        Assert.All(run.ReadSummary()!.Nodes, node => Assert.True(node.CaughtUp));
    }

    [Fact, ProcessLane]
    public async Task Etcd_goes_to_another_program_node_by_node()
    {
        Write("next", "#!/bin/sh\necho the next etcd\nexec etcd \"$@\"\n");
        await ShellAsync(_directory.Root, "chmod +x next");
        var run = await RunEtcdAsync("--duration", "9s", "--upgrade-to", In("next"));
        Assert.Equal((3, "the next etcd"), (run.ReadSummary()!.Upgrade!.Upgraded, run.ReadSummary()!.Upgrade!.To));
        Assert.All(Directory.GetFiles(run.In("logs")), log => Assert.Single(File.ReadLines(log), "the next etcd"));
    }

    [Theory, Concurrent]
    [InlineData("etcd", "compact:leader")]
    [InlineData("postgres", "vacuum:follower")]
    public async Task An_action_that_the_node_itself_has_no_work_for_leaves_the_run_valid(string store, string action)
    {
        StoreContractTests.Require(store);

        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "run", "--system", store, "--nodes", "2", "--workload", "c", "--records", "10", "--rate", "50",
            "--warmup", "0s", "--duration", "5s", "--fault", action + "@0s", "--fault", action + "@2s",
            "--timeout", "10s", "--max-lag", "10s", "--no-report", "--results", _directory.Root);

        Assert.True(exitCode == 0, output + error);
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private async Task<RunDirectory> RunEtcdAsync(params string[] more)
    {
        RealStore.Require("etcd", "etcd-server");
        var (exitCode, output, error) = await HarnessProcess.RunAsync([.. EtcdRun, .. more, "--results", _directory.Root]);
        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.Equal(VerdictKind.Valid, _directory.Run.ReadSummary()!.Verdict);
        return _directory.Run;
    }

    private async Task<string> DoAsync(params string[] words)
    {
        var (exitCode, output, error) = await HarnessProcess.RunAsync([.. words, "--state", State]);
        Assert.True(exitCode == 0, $"{string.Join(' ', words)}: exit {exitCode}\n{output}\n{error}");
        return output;
    }

    private static Task<string> ShellAsync(string directory, string line) => Tool.MustAsync(
        "sh", ["-c", line],
        new Dictionary<string, string>
        {
            ["GIT_AUTHOR_NAME"] = "t", ["GIT_AUTHOR_EMAIL"] = "t", ["GIT_COMMITTER_NAME"] = "t", ["GIT_COMMITTER_EMAIL"] = "t",
        },
        directory);

    private void Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(In(file))!);
        File.WriteAllText(In(file), text);
    }

    private string In(string file) => Path.Combine(_directory.Root, file);
}
