using System.Text;
using Testbed.Client;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine.Processes;
using Testbed.Operations;
using Testbed.Tests.EndToEnd.Compose;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>
/// What operators do to a cluster that lives long, through the command line and on real processes: nothing
/// that was stored is lost.
/// </summary>
public sealed class OperatorTests : IAsyncDisposable
{
    private const int Keys = 20;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(20);
    private readonly ResultsDirectory _directory = new();
    private readonly string _state;
    private ulong _clients;

    public OperatorTests() => _state = Path.Combine(_directory.Root, "cluster.json");

    /// <summary>Ends what a test left up; whether that works is no test's subject here.</summary>
    public async ValueTask DisposeAsync()
    {
        if (File.Exists(_state))
        {
            await HarnessProcess.RunAsync("cluster", "down", "--state", _state);
        }

        _directory.Dispose();
    }

    [Theory, Concurrent]
    [InlineData("raft")]
    [InlineData("ecc")]
    public async Task A_rolling_restart_at_level_memory_loses_nothing(string strategy)
    {
        await DoAsync(0, "cluster", "up", "--strategy", strategy, "--nodes", "3", "--durability", "memory");
        await FillAsync();
        for (var node = 0; node < 3; node++)
        {
            Assert.Contains(
                "has caught up after", await DoAsync(0, "node", "restart", $"{node}"),
                StringComparison.Ordinal);
        }

        await HoldsAllAsync();
    }

    [Theory, Concurrent]
    [InlineData("raft", "memory")]
    [InlineData("ecc", "os")]
    public async Task One_replaced_too_many_is_refused_and_loses_nothing(string strategy, string level)
    {
        await DoAsync(
            0, "cluster", "up", "--strategy", strategy, "--nodes", "3", "--durability", level);
        await FillAsync();
        await DoAsync(0, "node", "kill", "0");
        var refused = await DoAsync(4, "cluster", "replace", "1");
        Assert.Equal(
            "n1 was not replaced, because that would leave too few nodes: 1 other node has caught up, 2 are needed (n0 is down); "
            + "bring others back first (harness node start), or add --force to do it anyway", refused.Trim());
        if (level == "memory")
        {
            await DoAsync(4, "node", "kill", "1");
        }

        await DoAsync(0, "node", "start", "0");
        await DoAsync(0, "cluster", "replace", "1");
        await DoAsync(0, "cluster", "replace", "2");
        await HoldsAllAsync();
    }

    [Theory, Concurrent]
    [InlineData("raft", "--reads lease", "--width fixed")]
    [InlineData("ecc", "--width fixed", "--reads lease")]
    public async Task A_cluster_whose_nodes_all_died_goes_on_with_its_data(
        string strategy, string ownOption, string othersOption)
    {
        var mine = Directory.CreateDirectory(Path.Combine(_directory.Root, "mine")).FullName;
        var note = Path.Combine(mine, "note");
        await File.WriteAllTextAsync(note, "", TestContext.Current.CancellationToken);
        await DoAsync(
            0, "cluster", "up", "--strategy", strategy, "--nodes", "3", "--durability", "os",
            "--data", mine);
        await FillAsync();
        var before = ClusterState.Load(_state)!;
        foreach (var member in before.Members)
        {
            Assert.True(UnixSignal.TrySend(member.Pid, UnixSignal.Kill, out _));
        }

        Assert.Contains(
            "to resume with the data", await DoAsync(0, "cluster", "status"), StringComparison.Ordinal);
        var other = strategy == "raft" ? "ecc" : "raft";
        Assert.StartsWith(
            $"--system {other} contradicts {strategy}",
            await DoAsync(64, "cluster", "up", "--strategy", other),
            StringComparison.Ordinal);
        var resumed = await DoAsync(0, "cluster", "up", "--data", mine + "/");
        Assert.Contains("resumed with its data", resumed, StringComparison.Ordinal);
        Assert.DoesNotContain("to resume that cluster", resumed, StringComparison.Ordinal);
        Assert.Equal(before.Cluster, ClusterState.Load(_state)!.Cluster);
        await HoldsAllAsync();

        // The directory alone is enough; options are those of the strategy whose data lie there.
        Assert.Contains(
            "data kept", await DoAsync(0, "cluster", "down", "--keep"), StringComparison.Ordinal);
        File.Delete(_state);
        Assert.Contains(
            "is for --system",
            await DoAsync(64, ["cluster", "up", "--data", mine, .. othersOption.Split(' ')]),
            StringComparison.Ordinal);
        await DoAsync(0, ["cluster", "up", "--data", mine, .. ownOption.Split(' ')]);
        await HoldsAllAsync();

        await DoAsync(0, "cluster", "down");
        Assert.Equal([note], Directory.EnumerateFileSystemEntries(mine));
    }

    [Fact]
    public async Task An_interrupted_start_leaves_neither_directory_nor_process()
    {
        // The last node never serves, so the start cannot finish before the signal arrives.
        using var files = new ScratchDirectory();
        var program = Path.Combine(files.Path, "testbed-node");
        File.WriteAllText(program, $"""
            #!/bin/sh
            case " $* " in *" --id 4 "*) kill -STOP $$ ;; esac
            exec '{HarnessProcess.NodeProgram}' "$@"
            """);
        await Tool.MustAsync("chmod", ["+x", program]);
        await using var harness = HarnessProcess.Start(
            ["cluster", "up", "--state", _state], ("TESTBED_NODE_PROGRAM", program));
        var begun = DateTime.UtcNow;
        while (!Directory.EnumerateFiles(_directory.Root, "n4.log", SearchOption.AllDirectories).Any()
            && DateTime.UtcNow - begun < TimeSpan.FromMinutes(1))
        {
            await Task.Yield();
        }

        await harness.SignalAsync("TERM");
        Assert.Equal(130, await harness.WaitAsync());
        Assert.Empty(Directory.EnumerateFileSystemEntries(_directory.Root));
        Assert.Empty(_directory.Orphans());
    }

    [Fact, Concurrent]
    public async Task Killed_nodes_leave_no_sockets_in_the_temporary_directory()
    {
        // Others that had the same number may have left theirs.
        var begun = DateTime.UtcNow;
        await DoAsync(0, "cluster", "up", "--strategy", "raft", "--nodes", "3");
        var pid = ClusterState.Load(_state)!.Members[1].Pid;
        await DoAsync(0, "node", "kill", "1");
        Assert.DoesNotContain(
            Directory.EnumerateFileSystemEntries(Path.GetTempPath(), $"*-{pid}-*"),
            path => File.GetLastWriteTimeUtc(path) >= begun);
    }

    [Fact, Concurrent]
    public async Task Nodes_that_are_started_at_once_all_end_with_the_cluster()
    {
        await DoAsync(0, "cluster", "up", "--strategy", "raft", "--nodes", "3", "--durability", "os");
        await Task.WhenAll(DoAsync(0, "node", "kill", "1"), DoAsync(0, "node", "kill", "2"));
        var starts = await Task.WhenAll(((string[])["1", "1", "2"]).Select(
            node => HarnessProcess.RunAsync("node", "start", node, "--state", _state)));
        Assert.Equal([0, 0, 4], starts.Select(start => start.ExitCode).Order());

        Assert.StartsWith("3 of 3 nodes stopped", await DoAsync(0, "cluster", "down"), StringComparison.Ordinal);
        Assert.Empty(_directory.Orphans());
        Assert.Empty(Directory.EnumerateFileSystemEntries(_directory.Root));
    }

    private async Task FillAsync()
    {
        await using var client = Connect();
        var puts = await Task.WhenAll(
            Enumerable.Range(0, Keys).Select(key => client.PutAsync(KeyOf(key), ValueOf(key), s_timeout)));
        Assert.All(puts, put => Assert.Equal((Outcome.Ok, null), (put.Outcome, put.Reason)));
    }

    private async Task HoldsAllAsync()
    {
        await using var client = Connect();
        for (var key = 0; key < Keys; key++)
        {
            var get = await client.GetAsync(KeyOf(key), s_timeout);
            Assert.Equal((Outcome.Ok, null), (get.Outcome, get.Reason));
            Assert.Equal(ValueOf(key), get.Value.ToArray());
        }
    }

    /// <summary>As the command line does, whose start for each key would take most of the time.</summary>
    private IKvClient Connect()
    {
        var state = ClusterState.Load(_state)!;
        return KvClients.Connect(new KvClientOptions
        {
            Strategy = state.Strategy, Nodes = [.. state.Members.Select(member => member.Address)],
            Founders = state.Founders, DataElements = state.DataElements, Seed = ++_clients,
        });
    }

    private static byte[] KeyOf(int key) => Encoding.ASCII.GetBytes($"k{key}");

    private static byte[] ValueOf(int key) => [.. Enumerable.Repeat((byte)key, 2_000)];

    private async Task<string> DoAsync(int expected, params string[] words)
    {
        var (exitCode, output, error) = await HarnessProcess.RunAsync([.. words, "--state", _state]);
        Assert.True(exitCode == expected, $"{string.Join(' ', words)}: exit {exitCode}\n{output}\n{error}");
        return output + error;
    }
}
