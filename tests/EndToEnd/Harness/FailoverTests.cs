using System.Diagnostics;
using System.Globalization;
using Testbed.Harness.Clusters.Processes;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Clients;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Failovers of real stores, mostly of a Redis primary and its replica behind one address.</summary>
[Concurrent]
public sealed class FailoverTests : IDisposable
{
    private readonly string[] _ports = [.. Ports.Choose(4).Select(port => port.ToString(CultureInfo.InvariantCulture))];
    private readonly ResultsDirectory _results = new();
    private readonly ResultsDirectory _files = new();
    private readonly List<RealStore> _servers = [];

    public void Dispose()
    {
        _servers.ForEach(server => server.Dispose());
        _results.Dispose();
        _files.Dispose();
    }

    [Fact]
    public async Task A_trigger_counts_if_another_server_takes_the_writes_behind_a_proxy()
    {
        var summary = await RunAsync("--trigger", $"redis-cli -p {_ports[0]} failover");

        var failover = Assert.Single(summary.Failovers!.Attempts);
        Assert.EndsWith(":" + _ports[1], failover.Primary, StringComparison.Ordinal);
        Assert.EndsWith(":" + _ports[2], failover.Successor, StringComparison.Ordinal);
        Assert.NotNull(failover.RejoinedNs);
    }

    [Fact]
    public async Task Two_proxies_for_one_server_are_neither_targets_nor_rivals_nor_replicas()
    {
        var summary = await RunAtAsync(
            $"127.0.0.1:{_ports[0]},127.0.0.1:{_ports[3]}", "--failovers", "2",
            "--trigger", $"redis-cli -p {_ports[0]} failover");

        Assert.Equal(2, summary.Failovers!.Completed.Count(each => each.RejoinedNs is not null));
        Assert.Equal(["leader", "leader"], summary.Faults.Select(fault => fault.Node));
        Assert.Null(summary.SplitBrains);
        Assert.Equal(ReplicaState.NotCompared, summary.Replicas!.State);
    }

    [Fact]
    public async Task A_described_switchover_takes_effect_and_needs_no_allowed_outage()
    {
        var description = Path.Combine(_files.Root, "switchover.json");
        await File.WriteAllTextAsync(
            description,
            $$"""{ "like": "redis", "faults": { "switchover": { "inject": ["redis-cli", "-p", "{{_ports[0]}}", "failover"] } } }""",
            TestContext.Current.CancellationToken);

        var summary = await RunAsync(
            "--system", description, "--workload", "set", "--duration", "6s", "--fault", "switchover:n0@1s");

        Assert.NotNull(Assert.Single(summary.Faults).HealedNs);
    }

    [Fact]
    public async Task Writes_that_only_new_connections_lose_at_a_second_primary_are_reported()
    {
        var description = Path.Combine(_files.Root, "split.json");
        await File.WriteAllTextAsync(description, $$"""
            { "like": "redis", "faults": { "split": {
              "inject": ["redis-cli", "-p", "{{_ports[2]}}", "replicaof", "no", "one"],
              "undo": ["redis-cli", "-p", "{{_ports[2]}}", "replicaof", "127.0.0.1", "{{_ports[1]}}"],
              "evidence": { "command": ["redis-cli", "-p", "{{_ports[2]}}", "role"], "matches": "^master" },
              "away": false } } }
            """, TestContext.Current.CancellationToken);

        var summary = await RunAsync(
            "--system", description, "--workload", "set", "--duration", "7s", "--fault", "split:n0@1s for 4s");

        Assert.InRange(summary.LostWrites, 1, summary.FreshWrites!.Acknowledged - 1);
        Assert.Equal(summary.LostWrites, summary.FreshWrites.Lost);
    }

    [Theory]
    [InlineData(
        "config set min-replicas-to-write 9", "config set min-replicas-to-write 0", "config get min-replicas-to-write",
        "9", true)]
    [InlineData("client pause 60000 write", "client unpause", "info clients", "blocked_clients:[1-9]", false)]
    public async Task A_kept_connection_stays_with_a_primary_that_refuses_or_holds_its_writes(
        string inject, string undo, string probe, string evidence, bool isRefused)
    {
        var description = Path.Combine(_files.Root, "fence.json");
        await File.WriteAllTextAsync(description, $$"""
            { "like": "redis", "faults": { "fence": {
              "inject": ["sh", "-c", "redis-cli -p {{_ports[1]}} {{inject}}"],
              "undo": ["sh", "-c", "redis-cli -p {{_ports[1]}} {{undo}}"],
              "evidence": { "command": ["sh", "-c", "redis-cli -p {{_ports[1]}} {{probe}}"], "matches": "{{evidence}}" },
              "away": false } } }
            """, TestContext.Current.CancellationToken);

        var summary = await RunAsync(
            "--system", description, "--workload", "set", "--duration", "8s", "--fault", "fence:n0@2s for 3s");

        var outage = summary.KeptWrites!.Outages!.MaxBy(each => each.LengthNs)!;
        Assert.Equal((isRefused, true), (outage.Failed > 0, outage.HasEnded));
        Assert.InRange(summary.KeptWrites.Connections, 0, 1);
    }

    [Fact]
    public async Task A_Raft_leader_that_is_cut_off_is_replaced_without_a_split_brain()
    {
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "run", "--system", "raft", "--nodes", "3", "--failovers", "1", "--failover-by", "partition", "--rate", "100",
            "--max-lag", "30s", "--no-report", "--results", _results.Root);

        Assert.True(exitCode == 0, output + error);
        var summary = _results.Run.ReadSummary()!;
        Assert.Equal("partition", Assert.Single(_results.Run.ReadFaults()).Kind);
        Assert.NotNull(Assert.Single(summary.Failovers!.Completed).RejoinedNs);
        Assert.Null(summary.SplitBrains);
    }

    private Task<Summary> RunAsync(params string[] options) => RunAtAsync($"127.0.0.1:{_ports[0]}", options);

    private async Task<Summary> RunAtAsync(string nodes, params string[] options)
    {
        await StartServersAsync();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--nodes", "redis://" + nodes, "--rate", "100", "--warmup", "0s", "--max-lag", "30s",
            "--no-report", "--results", _results.Root, .. options,
        ]);
        Assert.True(exitCode == 0, output + error);
        return _results.Run.ReadSummary()!;
    }

    private async Task StartServersAsync()
    {
        RealStore.Require("redis-server", "redis-server");
        RealStore.Require("haproxy", "haproxy");
        var cancel = TestContext.Current.CancellationToken;
        var configuration = Path.Combine(_files.Root, "haproxy.cfg");
        await File.WriteAllTextAsync(configuration, $"""
            listen redis
              mode tcp
              balance roundrobin
              timeout connect 5s
              timeout client 60s
              timeout server 60s
              timeout check 5s
              bind 127.0.0.1:{_ports[0]}
              bind 127.0.0.1:{_ports[3]}
              option tcp-check
              tcp-check send info\ replication\r\nquit\r\n
              tcp-check expect string role:master
              default-server check inter 200ms fall 1 rise 1 on-marked-down shutdown-sessions
              server a 127.0.0.1:{_ports[1]}
              server b 127.0.0.1:{_ports[2]}

            """, cancel);
        string[] common = ["--bind", "127.0.0.1", "--dir", "{data}", "--save", "", "--repl-diskless-sync-delay", "0"];
        _servers.Add(new RealStore("redis-server", ["--port", _ports[1], .. common]));
        _servers.Add(new RealStore("redis-server", ["--port", _ports[2], .. common, "--replicaof", "127.0.0.1", _ports[1]]));
        await AwaitReplicaAsync(_ports[1], cancel);
        _servers.Add(new RealStore("haproxy", "-db", "-f", configuration));
        await AwaitReplicaAsync(_ports[0], cancel);
    }

    private static async Task AwaitReplicaAsync(string port, CancellationToken cancel)
    {
        var clock = Stopwatch.StartNew();
        var info = "";
        while (!info.Contains("state=online", StringComparison.Ordinal))
        {
            Assert.True(clock.Elapsed < TimeSpan.FromSeconds(60), "the replica did not join: " + info);
            info = (await Testbed.Harness.Machine.ProgramRun.RunAsync(["redis-cli", "-p", port, "info"], ".", null, cancel)).Output;
        }
    }
}
