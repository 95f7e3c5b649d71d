using Testbed.Checker;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Clients;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Pinned clients, reads from replicas and the comparison of replicas, on three real nodes.</summary>
public sealed class SessionTests : IDisposable
{
    private readonly ResultsDirectory _results = new();

    public void Dispose() => _results.Dispose();

    [Theory, Concurrent]
    [InlineData("raft", "cas")]
    [InlineData("ecc", "set")]
    public async Task Sessions_go_through_a_kill_and_the_replicas_of_a_built_in_store_end_equal(
        string store, string workload)
    {
        var (summary, sessions) = await RunAsync(
            store, "--workload", workload, "--duration", "6s", "--fault", "kill:n1@1s for 3s");

        Assert.Equal(VerdictKind.Valid, summary.Verdict);
        Assert.Equal((ReplicaState.Equal, 3), (summary.Replicas!.State, summary.Replicas.Nodes.Count));
        Assert.Contains(sessions, operation => operation is { Outcome: Outcome.Failed, Node: 1 });
    }

    [Fact, ProcessLane]
    public async Task Sessions_show_a_follower_that_answers_reads()
    {
        var (summary, sessions) = await RunAsync(
            "raft", "--workload", "cas", "--duration", "2s", "--plant", "FollowerRead");

        Assert.Equal(VerdictKind.Invalid, summary.Verdict);
        AssertEachReadsAtItsNode(sessions);
    }

    [Theory, ProcessLane]
    [InlineData("etcd", "etcd", "etcd-server")]
    [InlineData("redis", "redis-server", "redis-server")]
    public async Task A_replica_that_is_cut_off_answers_its_sessions_with_stale_values_and_then_catches_up(
        string store, string program, string package)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "links between external nodes are cut on Linux");
        RealStore.Require(program, package);
        var description = Describe($$"""
            { "like": "{{store}}", "promises": "converges",
              "client": { "kind": "{{(store == "etcd" ? store : "resp")}}", "settings": { "replica_reads": true } } }
            """);
        var (summary, sessions) = await RunAsync(
            description, "--workload", "cas", "--duration", "4s", "--timeout", "500ms", "--clients", "150",
            "--fault", "partition:follower@1s for 2s");

        Assert.Equal((VerdictKind.Found, ReplicaState.Equal), (summary.Verdict, summary.Replicas!.State));
        AssertEachReadsAtItsNode(sessions);
    }

    [Fact, Concurrent]
    public async Task A_client_program_runs_for_each_node_and_nodes_that_never_replicate_differ()
    {
        Installed.Program("python3");
        var program = Path.Combine(AppContext.BaseDirectory, "Harness", "Stores", "log_store.py").Replace('\\', '/');
        var description = Describe($$"""
            { "promises": "nothing",
              "start": { "program": "python3", "arguments": ["{{program}}", "{port}", "{data}", "never"] },
              "client": { "kind": "exec", "program": "python3", "arguments": ["{{program}}"] } }
            """);
        var (summary, sessions) = await RunAsync(description, "--workload", "a", "--records", "5", "--duration", "2s");

        Assert.Equal((ReplicaState.Differ, 5), (summary.Replicas!.State, summary.Replicas.Keys));
        Assert.Equal(2 * 5, summary.Replicas.Differences.Sum(node => node.Keys));
        AssertEachReadsAtItsNode(sessions);
    }

    private static void AssertEachReadsAtItsNode(List<HistoryOperation> sessions)
    {
        var reads = sessions.FindAll(operation => operation is { Kind: HistoryKind.Read, Outcome: Outcome.Ok });
        Assert.All(reads, read => Assert.Equal(read.Session % 3, read.Node));
        Assert.Equal(3, reads.DistinctBy(read => read.Node).Count());
    }

    private string Describe(string json)
    {
        var path = Path.Combine(_results.Root, "mine.json");
        File.WriteAllText(path, json);
        return path;
    }

    private async Task<(Summary Summary, List<HistoryOperation> Sessions)> RunAsync(string store, params string[] more)
    {
        var (_, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--system", store, "--nodes", "3", "--pin-clients", "--rate", "300", "--warmup", "0s", "--seed", "1",
            "--max-lag", "10s", "--no-report", "--results", _results.Root, .. more,
        ]);
        TestContext.Current.TestOutputHelper?.WriteLine(output + error);
        Assert.Empty(_results.Orphans());
        var run = _results.Run;
        var operations = HistoryReader.Read(run.HistoryPath).Operations.ToList();
        return (run.ReadSummary()!, [.. operations.Where(operation => operation.Session is not null)]);
    }
}
