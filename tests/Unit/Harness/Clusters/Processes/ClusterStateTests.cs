using System.Diagnostics;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine.Processes;
using Testbed.Tests.Unit.Cli;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>
/// State files of clusters that are up: of this version, of the first release, and of later ones.
/// </summary>
public sealed class ClusterStateTests
{
    [Fact]
    public void A_state_file_of_the_first_release_opens()
    {
        using var directory = new ScratchDirectory();
        var path = Path.Combine(directory.FullPath, "cluster.json");
        using (var released = typeof(ClusterStateTests).Assembly.GetManifestResourceStream("cluster-1.json")!)
        using (var file = File.Create(path))
        {
            released.CopyTo(file);
        }

        var state = ClusterState.Load(path)!;
        Assert.Equal(("raft", "os", 3), (state.Strategy, state.Durability, state.Members.Count));
        Assert.Null(state.Cluster);
        Assert.All(state.Members, m => Assert.True(m.Pid > 1 && m.Start is not null && !m.Removed));
        Assert.Equal("raft (3 nodes)", state.Shape);
    }

    [Fact]
    public void A_state_is_read_as_it_was_written_and_lies_beside_the_data_too()
    {
        using var directory = new ScratchDirectory();
        var data = Directory.CreateDirectory(Path.Combine(directory.FullPath, "mine", "data")).FullName;
        var state = new ClusterState
        {
            Cluster = "a1b2", StartedUtc = "2026-01-02T03:04:05Z", Strategy = "ecc", DataElements = 2,
            Durability = "fsync", Seed = 7, DataDirectory = data, LogDirectory = data,
            Members = [new MemberState("127.0.0.1:1", null, 5, "6", Removed: true)],
        };
        var path = Path.Combine(directory.FullPath, "state", "cluster.json");
        state.Save(path);
        foreach (var file in new[] { path, ClusterState.CopyIn(state.DirectoryPath) })
        {
            var read = ClusterState.Load(file)!;
            Assert.Equal(state.Members, read.Members);
            Assert.Equal(state with { Members = read.Members }, read);
        }

        File.WriteAllText(path, File.ReadAllText(path), System.Text.Encoding.UTF8);
        Assert.Equal(0xEF, File.ReadAllBytes(path)[0]);
        Assert.Equal("ecc", ClusterState.Load(path)!.Strategy);
    }

    [Fact]
    public async Task An_external_store_keeps_its_further_ports_and_goes_on_only_where_they_are_free()
    {
        using var cli = new CliRun();
        using var stranger = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        stranger.Start();
        var (taken, free) = (((System.Net.IPEndPoint)stranger.LocalEndpoint).Port, Ports.Choose(3));
        var member = MemberState.New(Testbed.Harness.Stores.KnownSystems.Of("etcd"), () => 0);
        var state = (Ended(Directory.CreateDirectory(Path.Combine(cli.DirectoryPath, "mine", "data")).FullName) with
        {
            Strategy = "etcd", NodeProgram = Environment.ProcessPath, Members = [member, member],
        }).WithPorts([.. free, taken]);
        state.Save(Path.Combine(cli.DirectoryPath, "old.json"));
        Assert.Equal([taken], ClusterState.Load(Path.Combine(cli.DirectoryPath, "old.json"))!.Members[1].Ports);

        Assert.Equal(4, await cli.Run("cluster", "up", "--state", "old.json"));
        Wording.Hold(Assert.Single(cli.ErrorLines));
        Assert.True(state.HasKeptData);
    }

    [Fact]
    public async Task A_directory_on_which_another_state_files_nodes_run_is_left_alone()
    {
        using var cli = new CliRun();
        var data = Directory.CreateDirectory(Path.Combine(cli.DirectoryPath, "mine", "data")).FullName;
        var own = Environment.ProcessId;
        var state = Ended(data);
        state.Save(Path.Combine(cli.DirectoryPath, "old.json"));
        (state with { Members = [new MemberState("127.0.0.1:1", null, own, ProcessIdentity.StartToken(own))] })
            .Save(Path.Combine(cli.DirectoryPath, "new.json"));
        Assert.Equal(64, await cli.Run("cluster", "down", "--state", "old.json"));
        Assert.Equal(64, await cli.Run("cluster", "up", "--state", "old.json"));
        Assert.Equal(64, await cli.Run("cluster", "up", "--state", "none.json", "--data", "mine/"));
        Assert.Equal(3, cli.ErrorLines.Length);
        Assert.All(cli.ErrorLines, line => Wording.Hold(line));
        Assert.True(Directory.Exists(data));
    }

    [Fact]
    public async Task Nodes_of_a_system_that_only_another_version_knows_can_be_ended()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "the node is a program of Unix");
        using var cli = new CliRun();
        using var node = Process.Start("sleep", "60");
        var data = Directory.CreateDirectory(Path.Combine(cli.DirectoryPath, "mine", "data")).FullName;
        var path = Path.Combine(cli.DirectoryPath, "state.json");
        (Ended(data) with
        {
            Members = [new MemberState("127.0.0.1:1", null, node.Id, ProcessIdentity.StartToken(node.Id))],
        }).Save(path);
        var foreign = File.ReadAllText(path).Replace("\"raft\"", "\"paxos\"", StringComparison.Ordinal);
        File.WriteAllText(path, foreign);

        // Its state could not be written down again.
        Assert.Equal(64, await cli.Run("cluster", "down", "--keep", "--state", "state.json"));
        Assert.Contains("unknown strategy 'paxos'", Assert.Single(cli.ErrorLines), StringComparison.Ordinal);
        Assert.Equal((foreign, false), (File.ReadAllText(path), node.HasExited));

        Assert.Equal(0, await cli.Run("cluster", "down", "--state", "state.json"));
        await node.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.StartsWith("1 of 1 nodes stopped", cli.Out, StringComparison.Ordinal);
        Assert.False(File.Exists(path));
    }

    [Fact]
    public async Task Where_no_node_runs_a_read_says_so_at_once()
    {
        using var cli = new CliRun();
        var state = Ended(Directory.CreateDirectory(Path.Combine(cli.DirectoryPath, "mine", "data")).FullName);
        state.Save(Path.Combine(cli.DirectoryPath, "old.json"));
        Assert.Equal(4, await cli.Run("get", "k", "--state", "old.json"));
        Wording.Hold(cli.ErrorLines);
    }

    [Theory]
    [InlineData("--code", "3,2")]
    [InlineData("--nodes", "3")]
    [InlineData("--strategy", "ecc")]
    public async Task What_contradicts_kept_data_is_named_as_it_was_typed(string option, string value)
    {
        using var cli = new CliRun();
        Ended(Directory.CreateDirectory(Path.Combine(cli.DirectoryPath, "mine", "data")).FullName)
            .Save(Path.Combine(cli.DirectoryPath, "old.json"));
        Assert.Equal(64, await cli.Run("cluster", "up", "--state", "old.json", option, value));
        Wording.Hold(Assert.Single(cli.ErrorLines));
    }

    private static ClusterState Ended(string data) => new()
    {
        StartedUtc = "2026-01-02T03:04:05Z", Strategy = "raft", DataElements = 1, Durability = "os", Seed = 7,
        DataDirectory = data, LogDirectory = data, Members = [new MemberState("127.0.0.1:1", null, 0, null)],
    };

    [Theory]
    [InlineData("""{ "schema": "testbed.cluster/9", "nodes": 3 }""")]
    [InlineData("""{ "schema": "something else" }""")]
    [InlineData("""{ "schema": "testbed.cluster/1" }""")]
    [InlineData("[]")]
    [InlineData("")]
    public void What_is_no_state_of_this_version_is_refused_with_one_line(string text)
    {
        using var directory = new ScratchDirectory();
        var path = Path.Combine(directory.FullPath, "cluster.json");
        File.WriteAllText(path, text);
        var refused = Assert.Throws<ClusterStartException>(() => ClusterState.Load(path));
        Wording.Hold(refused.Message);
        Assert.DoesNotContain('\n', refused.Message);
    }
}
