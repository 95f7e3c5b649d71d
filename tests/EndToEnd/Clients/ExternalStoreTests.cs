using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Operations;
using Testbed.Tests.EndToEnd.Compose;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Clients;

/// <summary>Operations mean the same in every store, and the examples are stores, too.</summary>
public sealed class ExternalStoreTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);
    private static readonly byte[] Key = "k"u8.ToArray();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Operations_mean_in_redis_what_they_mean_in_our_stores_with_and_without_replicas_to_wait_for()
    {
        RealStore.Require("redis-server", "redis-server");
        var nodes = StartedNode.FreeAddresses(2);
        using var primary = StartRedis(nodes[0]);
        var replica = StartRedis(nodes[1], nodes[0]);
        try
        {
            await using var waiting = Connect(ClientKind.Resp, nodes, ("wait", "1"));
            await PutOnceReplicatedAsync(waiting);
            await SendAsync(nodes[0], "FLUSHALL");
            await ClientContract.HoldsAsync(waiting, ClientKind.Resp.CanScan);
            await using var plain = Connect(ClientKind.Resp, nodes);
            await SendAsync(nodes[0], "FLUSHALL");
            await ClientContract.HoldsAsync(plain, ClientKind.Resp.CanScan);
        }
        finally
        {
            replica.Dispose();
        }

        await using var lonely = Connect(ClientKind.Resp, nodes, ("wait", "1"));
        var put = await lonely.PutAsync(Key, Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal((Outcome.Unknown, "too few replicas confirmed the write"), (put.Outcome, put.Reason));
    }

    [Fact, Concurrent]
    public async Task A_client_of_redis_follows_the_primary_to_another_node()
    {
        RealStore.Require("redis-server", "redis-server");
        var nodes = StartedNode.FreeAddresses(2);
        using var primary = StartRedis(nodes[0]);
        using var replica = StartRedis(nodes[1], nodes[0]);
        await using var client = Connect(ClientKind.Resp, nodes);
        await using (var waiting = Connect(ClientKind.Resp, nodes, ("wait", "1")))
        {
            await PutOnceReplicatedAsync(waiting);
        }

        Assert.Equal(Key, (await client.GetAsync(Key, WaitTimeout)).Value.ToArray());
        primary.Kill();
        var lost = await client.PutAsync(Key, Key, TimeSpan.FromMilliseconds(200));
        Assert.True(lost.Outcome is Outcome.Failed or Outcome.Unknown, $"{lost.Outcome} without a primary");
        await SendAsync(nodes[1], "REPLICAOF NO ONE");
        var put = await client.PutAsync(Key, "new"u8.ToArray(), WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        Assert.True(put.Outcome == Outcome.Ok, $"{put.Outcome}: {put.Reason}");
        Assert.Equal("new"u8.ToArray(), (await client.GetAsync(Key, WaitTimeout)).Value.ToArray());
    }

    [Fact]
    public async Task A_client_of_redis_leaves_a_deposed_primary_that_still_takes_writes()
    {
        RealStore.Require("redis-server", "redis-server");
        var nodes = StartedNode.FreeAddresses(3);
        using var primary = StartRedis(nodes[0]);
        using var replica = StartRedis(nodes[1], nodes[0]);
        await using (var waiting = Connect(ClientKind.Resp, nodes[..2], ("wait", "1")))
        {
            await PutOnceReplicatedAsync(waiting);
        }

        using var files = new ScratchDirectory();
        var configuration = Path.Combine(files.Path, "sentinel.conf");
        await File.WriteAllTextAsync(configuration,
            $"bind 127.0.0.1\nport {nodes[2].Split(':')[1]}\nsentinel monitor main {nodes[0].Replace(':', ' ')} 1\n", Cancel);
        using var sentinel = new RealStore("redis-server", configuration, "--sentinel");
        await using var client = Connect(ClientKind.Resp, nodes[..2], ("sentinels", nodes[2]), ("service", "main"));
        Assert.Equal(Outcome.Ok, (await client.GetAsync(Key, WaitTimeout)).Outcome);

        // The former primary is told only after eight seconds. Until then, each has a value of its own.
        await SendUntilOkAsync(nodes[2], "SENTINEL FAILOVER main");
        var clock = Stopwatch.StartNew();
        while (!await TakesWriteAsync(nodes[1]))
        {
            Assert.True(clock.Elapsed < WaitTimeout, "the replica was not promoted");
        }

        while (!(await client.GetAsync(Key, WaitTimeout)).Value.Span.SequenceEqual("new"u8))
        {
            Assert.True(clock.Elapsed < WaitTimeout, "the client did not follow");
        }

        await SendAsync(nodes[0], "SET k deposed");
        Assert.Equal(Outcome.Ok, (await client.PutAsync(Key, "next"u8.ToArray(), WaitTimeout)).Outcome);
        Assert.Equal("$4\r\nnext\r\n", await AskAsync(nodes[1], "GET k"));
    }

    [Fact]
    public async Task Waiting_for_replicas_is_refused_for_redis_cluster()
    {
        RealStore.Require("redis-server", "redis-server");
        var nodes = StartedNode.FreeAddresses(2);
        using var server = new RealStore("redis-server", "--port", nodes[0].Split(':')[1], "--bind", "127.0.0.1",
            "--cluster-enabled", "yes", "--cluster-port", nodes[1].Split(':')[1]);
        await using var client = Connect(ClientKind.Resp, nodes[..1], ("wait", "1"));
        for (var clock = Stopwatch.StartNew();
            client.Fault is null && clock.Elapsed < WaitTimeout;)
        {
            Assert.Equal(
                Outcome.Failed, (await client.PutAsync(Key, Key, TimeSpan.FromSeconds(0.1))).Outcome);
        }

        Assert.Contains("Redis Cluster", client.Fault, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_of_redis_cluster_follows_a_slot_while_it_moves_and_afterwards()
    {
        RealStore.Require("redis-server", "redis-server");
        var nodes = StartedNode.FreeAddresses(4);
        var ports = Array.ConvertAll(nodes, node => node.Split(':')[1]);
        RealStore Start(int node) => new("redis-server", "--port", ports[node], "--bind", "127.0.0.1", "--dir", "{data}",
            "--save", "", "--cluster-enabled", "yes", "--cluster-port", ports[node + 2]);
        using RealStore source = Start(0), target = Start(1);
        foreach (var node in nodes[..2])
        {
            await using var probe = Connect(ClientKind.Resp, [node]);
            for (var clock = Stopwatch.StartNew();
                (await probe.GetAsync(Key, TimeSpan.FromSeconds(0.1))).Reason?.Split(':')[0] != "CLUSTERDOWN";)
            {
                Assert.True(clock.Elapsed < WaitTimeout, "the node did not start");
            }
        }

        await SendAsync(nodes[0], "CLUSTER ADDSLOTSRANGE 0 16383");
        await SendAsync(nodes[0], $"CLUSTER MEET 127.0.0.1 {ports[1]} {ports[3]}");
        await using var client = Connect(ClientKind.Resp, nodes[..1]);
        Assert.Equal(Outcome.Ok, (await client.PutAsync(Key, Key, WaitTimeout)).Outcome);
        var (from, to) = ((await AskAsync(nodes[0], "CLUSTER MYID"))[5..^2], (await AskAsync(nodes[1], "CLUSTER MYID"))[5..^2]);
        var slot = (await AskAsync(nodes[0], "CLUSTER KEYSLOT k"))[1..^2];

        // Each node refuses these until it has met the other.
        await SendUntilOkAsync(nodes[1], $"CLUSTER SETSLOT {slot} IMPORTING {from}");
        await SendUntilOkAsync(nodes[0], $"CLUSTER SETSLOT {slot} MIGRATING {to}");
        Assert.Equal(":1\r\n", await AskAsync(nodes[0], "DEL k"));
        Assert.Equal(Outcome.Ok, (await client.PutAsync(Key, "asked"u8.ToArray(), WaitTimeout)).Outcome);
        await SendAsync(nodes[1], $"CLUSTER SETSLOT {slot} NODE {to}");
        await SendAsync(nodes[0], $"CLUSTER SETSLOT {slot} NODE {to}");
        Assert.Equal("asked"u8.ToArray(), (await client.GetAsync(Key, WaitTimeout)).Value.ToArray());
        Assert.Equal("$5\r\nasked\r\n", await AskAsync(nodes[1], "GET k"));
    }

    [Fact]
    public async Task Operations_mean_in_nats_what_they_mean_in_our_stores_through_the_example_program()
    {
        RealStore.Require("nats-server", "nats-server");
        Installed.Program("python3");
        var address = StartedNode.FreeAddresses(1)[0];
        using var server = new RealStore("nats-server", "--addr", "127.0.0.1", "--port", address.Split(':')[1],
            "--jetstream", "--store_dir", "{data}");
        await using var client = ClientKind.Exec.Connect(new ExternalClientOptions
        {
            Nodes = [address], Seed = 1, Program = "python3",
            Arguments = [Repository.Of("docs", "examples", "nats_kv.py")],
        });
        await ClientContract.HoldsAsync(client, canScan: false, canCompareAndSet: false);
        Assert.Null(client.Fault);
    }

    [Theory]
    [InlineData("python3", "dictionary.py")]
    [InlineData("node", "dictionary.js")]
    public async Task An_example_program_is_a_store_like_others_until_it_is_told_to_read_stale_values(
        string interpreter, string example)
    {
        Installed.Program(interpreter);
        await using (var client = ConnectTo(interpreter, example))
        {
            await ClientContract.HoldsAsync(client, ClientKind.Exec.CanScan);
            Assert.Null(client.Fault);
        }

        await using var stale = ConnectTo(interpreter, example, "--stale");
        var wrong = 0;
        for (var i = 0; i < 200; i++)
        {
            byte[] value = [(byte)'a', (byte)i];
            Assert.Equal(Outcome.Ok, (await stale.PutAsync(Key, value, WaitTimeout).WaitAsync(Cancel)).Outcome);
            wrong += (await stale.GetAsync(Key, WaitTimeout).WaitAsync(Cancel)).Value.Span.SequenceEqual(value) ? 0 : 1;
        }

        Assert.Equal(2, wrong);
    }

    private static IKvClient Connect(
        ClientKind kind, string[] nodes, params (string Name, string Value)[] settings) =>
        kind.Connect(new ExternalClientOptions
        {
            Nodes = nodes, Seed = 1,
            Settings = settings.ToDictionary(setting => setting.Name, setting => setting.Value),
        });

    private static RealStore StartRedis(string address, string? primary = null)
    {
        string[] follow = primary is null ? [] : ["--replicaof", .. primary.Split(':')];
        return new RealStore("redis-server", ["--port", address.Split(':')[1], "--bind", "127.0.0.1",
            "--dir", "{data}", "--save", "", "--repl-diskless-sync-delay", "0", .. follow]);
    }

    /// <summary>A command as one types it, which the server answers with one line.</summary>
    private static async Task SendAsync(string address, string command) =>
        Assert.Equal("+OK\r\n", await AskAsync(address, command));

    private static async Task SendUntilOkAsync(string address, string command)
    {
        var clock = Stopwatch.StartNew();
        while (await AskAsync(address, command) is not "+OK\r\n" and var refusal)
        {
            Assert.True(clock.Elapsed < WaitTimeout, $"{command}: {refusal}");
        }
    }

    /// <summary>A Sentinel that promotes a replica also closes the connections of its clients.</summary>
    private static async Task<bool> TakesWriteAsync(string address)
    {
        try
        {
            return await AskAsync(address, "SET k new") == "+OK\r\n";
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static async Task<string> AskAsync(string address, string command)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPEndPoint.Parse(address), Cancel);
        await connection.GetStream().WriteAsync(Encoding.ASCII.GetBytes(command + "\r\n"), Cancel);
        var answer = new byte[100];
        var length = await connection.GetStream().ReadAsync(answer, Cancel);
        return Encoding.ASCII.GetString(answer, 0, length);
    }

    private static IKvClient ConnectTo(string interpreter, string example, params string[] switches) =>
        ClientKind.Exec.Connect(new ExternalClientOptions
        {
            Nodes = [], Seed = 1, Program = interpreter,
            Arguments = [Repository.Of("docs", "examples", example), .. switches],
        });

    // A replica's snapshot confirms the writes before it, but Redis may start the stream of later writes a second after
    // that. So only a second confirmation in a row shows that the replica follows.
    private static async Task PutOnceReplicatedAsync(IKvClient waiting)
    {
        var clock = Stopwatch.StartNew();
        for (var confirmed = 0; confirmed < 2;)
        {
            var put = await waiting.PutAsync(Key, Key, WaitTimeout);
            Assert.True(put.Outcome != Outcome.Failed && clock.Elapsed < WaitTimeout, $"{put.Outcome}: {put.Reason}");
            confirmed = put.Outcome == Outcome.Ok ? confirmed + 1 : 0;
        }
    }
}
