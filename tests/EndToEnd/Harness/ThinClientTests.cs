using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>
/// The command line against clusters that are only known by address, whole or one node of them.
/// </summary>
[Concurrent]
public sealed class ThinClientTests : IDisposable
{
    private readonly ScratchDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Any_node_of_a_coded_cluster_carries_out_operations_for_a_thin_client()
    {
        await using var cluster = await StartAsync("ecc", 3);
        Assert.Equal((0, "ok\n", ""), await DoAsync(cluster[0].Address, "set", "greeting", "hello"));
        foreach (var node in cluster)
        {
            Assert.Equal(
                (0, "hello\n", ""), await DoAsync(node.Address, "get", "greeting", "--strategy", "ecc"));
        }

        await cluster[0].KillAsync();
        Assert.Equal((0, "ok\n", ""), await DoAsync(cluster[1].Address, "set", "farewell", "bye"));
        Assert.Equal((0, "farewell\tbye\ngreeting\thello\n", ""), await DoAsync(cluster[2].Address, "scan"));
        Assert.Equal((0, "ok\n", ""), await DoAsync(cluster[2].Address, "delete", "farewell"));
        Assert.Equal((1, "", "not found\n"), await DoAsync(cluster[1].Address, "get", "farewell"));
        var (exitCode, _, error) = await DoAsync(cluster[1].Address, "cas", "greeting", "hello", "ciao");
        Assert.Equal(1, exitCode);
        Assert.StartsWith("failed: the cas had no effect (", error, StringComparison.Ordinal);
        Assert.Equal(
            (1, "", $"failed: the set had no effect (no connection to {cluster[0].Address})\n"),
            await DoAsync(cluster[0].Address, "set", "greeting", "ciao"));
    }

    [Fact]
    public async Task The_leader_of_a_raft_cluster_carries_them_out_and_the_others_name_it()
    {
        await using var cluster = await StartAsync("raft", 3);
        Assert.Equal((0, "ok\n", ""), await DoAsync(cluster.Addresses, "set", "greeting", "hello"));
        var answers = new List<(int ExitCode, string Out, string Error)>();
        foreach (var node in cluster)
        {
            answers.Add(await DoAsync(node.Address, "get", "greeting"));
        }

        var leader = answers.FindIndex(a => a.ExitCode == 0);
        Assert.Equal((0, "hello\n", ""), answers[leader]);
        answers.RemoveAt(leader);
        var named = $"this node is not the leader; the leader is n{leader} at {cluster[leader].Address}";
        Assert.Equal(Enumerable.Repeat((1, "", $"failed: the get had no effect ({named})\n"), 2), answers);
        Assert.Equal(
            (1, "", "not set: the key already exists\n"),
            await DoAsync(cluster[leader].Address, "set", "greeting", "ciao", "--if-absent"));
        Assert.Equal(
            (0, "ok\n", ""), await DoAsync(cluster[leader].Address, "cas", "greeting", "hello", "ciao"));
    }

    [Fact]
    public async Task A_cluster_taken_for_another_is_one_line()
    {
        await using var cluster = await StartAsync("ecc", 3);
        Assert.Equal((0, "ok\n", ""), await DoAsync(cluster.Addresses, "set", "greeting", "hello"));
        Assert.Equal(
            (64, "", "--data-elements 3: the cluster says 1; leave the option out\n"),
            await DoAsync(cluster.Addresses, "get", "greeting", "--strategy", "ecc", "--data-elements", "3"));
        Assert.Equal(
            (64, "", "--system raft: the cluster says ecc; leave the option out\n"),
            await DoAsync(cluster.Addresses, "get", "greeting", "--strategy", "raft"));
        Assert.Equal(
            (64, "", "--nodes: the cluster has 3 nodes, 2 addresses were given\n"),
            await DoAsync($"{cluster[0].Address},{cluster[1].Address}", "get", "greeting"));

        // The first node that responds within a second is named.
        int[] order = [1, 2, 0];
        var refusals = order.Select((node, place) => (64, "",
            $"--nodes: {cluster[node].Address} is n{node}, not n{place}; list all nodes in order, including removed ones\n"));
        var rotated = string.Join(',', order.Select(node => cluster[node].Address));
        Assert.Contains(await DoAsync(rotated, "get", "greeting"), refusals);
        var nobody = string.Join(',', StartedNode.FreeAddresses(2));
        Assert.Equal(
            (4, "", $"no testbed node answers at {nobody}; is the cluster up?\n"),
            await DoAsync(nobody, "get", "greeting"));
    }

    private static Task<(int ExitCode, string Out, string Error)> DoAsync(
        string nodes, params string[] words) =>
        HarnessProcess.RunAsync([.. words, "--nodes", nodes, "--timeout", "20s"]);

    private async Task<Cluster> StartAsync(string strategy, int count)
    {
        var addresses = StartedNode.FreeAddresses(count);
        return new Cluster(await Task.WhenAll(Enumerable.Range(0, count).Select(id =>
            StartedNode.StartAsync(strategy, addresses, id, _directory.Of(id), "--durability", "memory"))));
    }

    private sealed class Cluster(StartedNode[] nodes) : List<StartedNode>(nodes), IAsyncDisposable
    {
        public string Addresses => string.Join(',', this.Select(n => n.Address));

        public async ValueTask DisposeAsync()
        {
            foreach (var node in this)
            {
                await node.DisposeAsync();
            }
        }
    }
}
