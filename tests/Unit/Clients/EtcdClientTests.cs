using System.Net;
using System.Net.Sockets;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Clients;

/// <summary>What errors of etcd mean for an operation, and which member is asked next.</summary>
public sealed class EtcdClientTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);
    private static readonly byte[] Key = "k"u8.ToArray();
    private static readonly StandInAnswer Silence = new() { IsSilent = true };

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(14, "etcdserver: request timed out", Outcome.Unknown)]
    [InlineData(14, "etcdserver: request timed out, possibly due to previous leader failure", Outcome.Unknown)]
    [InlineData(14, "etcdserver: request timed out, possibly due to connection lost", Outcome.Unknown)]
    [InlineData(14, "etcdserver: leader changed", Outcome.Unknown)]
    [InlineData(14, "etcdserver: server stopped", Outcome.Unknown)]
    [InlineData(8, "etcdserver: mvcc: database space exceeded", Outcome.Unknown)]
    [InlineData(15, "etcdserver: corrupt cluster", Outcome.Unknown)]
    [InlineData(3, "etcdserver: revision of auth store is old", Outcome.Unknown)]
    [InlineData(13, "an error that nobody knows", Outcome.Unknown)]
    [InlineData(14, "etcdserver: no leader", Outcome.Ok)]
    [InlineData(14, "etcdserver: not capable", Outcome.Ok)]
    [InlineData(14, "etcdserver: rpc not supported for learner", Outcome.Ok)]
    [InlineData(8, "etcdserver: too many requests", Outcome.Ok)]
    [InlineData(2, "raft proposal dropped", Outcome.Ok)]
    [InlineData(3, "etcdserver: request is too large", Outcome.Failed)]
    [InlineData(8, "grpc: received message larger than max (3000000 vs. 2097152)", Outcome.Failed)]
    [InlineData(3, "etcdserver: user name is empty", Outcome.Failed)]
    [InlineData(12, "unknown service etcdserverpb.KV", Outcome.Failed)]
    public async Task A_write_is_sent_again_only_after_an_error_that_proves_it_undone(
        int code, string text, Outcome expected)
    {
        await using var server = await EtcdStandIn.StartAsync(FailsOnce(new(code, text)), Cancel);
        await using var client = Connect(server.Address);
        var put = await client.PutAsync(Key, Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal(expected, put.Outcome);
        Assert.Equal(expected == Outcome.Ok ? 2 : 1, server.Requests.Count);
        Assert.Equal(expected == Outcome.Ok, put.Reason is null);
    }

    [Theory]
    [InlineData(8, "etcdserver: too many requests", 1)]
    [InlineData(14, "etcdserver: no leader", 2)]
    public async Task A_busy_member_gets_a_request_of_the_workload_only_once(int code, string text, int sends)
    {
        await using var server = await EtcdStandIn.StartAsync(FailsOnce(new(code, text)), Cancel);
        await using var client = Connect(server.Address);

        var read = await WorkloadRead.SendAsync(client);

        Assert.Equal((sends, sends), (read.Sends, server.Requests.Count));
    }

    [Theory]
    [InlineData(14, "etcdserver: leader changed", true)]
    [InlineData(14, "etcdserver: request timed out", true)]
    [InlineData(14, "etcdserver: no leader", true)]
    [InlineData(3, "etcdserver: user name is empty", false)]
    [InlineData(11, "etcdserver: mvcc: required revision has been compacted", false)]
    public async Task A_read_is_sent_again_whenever_another_answer_can_be_hoped_for(
        int code, string text, bool isRepeated)
    {
        await using var server = await EtcdStandIn.StartAsync(FailsOnce(new(code, text)), Cancel);
        await using var client = Connect(server.Address);
        var get = await client.GetAsync(Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal(isRepeated ? Outcome.NotFound : Outcome.Failed, get.Outcome);
        Assert.Equal(isRepeated ? 2 : 1, server.Requests.Count);
    }

    [Fact]
    public async Task A_connection_that_breaks_leaves_a_write_unknown_and_a_read_is_sent_again()
    {
        await using var server = await EtcdStandIn.StartAsync(
            call => new StandInAnswer { Breaks = call is 1 or 2 }, Cancel);
        await using var client = Connect(server.Address);
        var put = await client.PutAsync(Key, Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal((Outcome.Unknown, "the connection broke"), (put.Outcome, put.Reason));
        var get = await client.GetAsync(Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal(Outcome.NotFound, get.Outcome);
        Assert.Equal(3, server.Requests.Count);
    }

    [Fact]
    public async Task Without_any_member_operations_fail_when_their_time_is_over_and_writes_are_not_unknown()
    {
        using var closed = ClosedPort();
        await using var client = Connect(closed.LocalEndPoint!.ToString()!);
        var limit = TimeSpan.FromMilliseconds(200);
        var put = await client.PutAsync(Key, Key, limit).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal((Outcome.Failed, "no connection"), (put.Outcome, put.Reason));
    }

    [Fact]
    public async Task A_member_that_is_gone_is_passed_over_without_a_failure()
    {
        await using var server = await EtcdStandIn.StartAsync(_ => new StandInAnswer(), Cancel);
        using var closed = ClosedPort();
        await using var client = Connect(closed.LocalEndPoint!.ToString()!, server.Address);
        for (var i = 0; i < 20; i++)
        {
            Assert.Equal(
                Outcome.Ok, (await client.PutAsync(Key, Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel)).Outcome);
        }

        Assert.Equal(20, server.Requests.Count);
    }

    [Fact]
    public async Task A_member_that_stays_silent_costs_the_writes_it_has_and_no_others()
    {
        await using var silent = await EtcdStandIn.StartAsync(_ => Silence, Cancel);
        await using var server = await EtcdStandIn.StartAsync(_ => new StandInAnswer(), Cancel);

        // With this seed the silent one is the first to be asked.
        await using var client = Connect(silent.Address, server.Address);

        // Connect first, because a write skips a member whose handshake takes over a second.
        await ((ExternalClient)client).OpenAsync(new Opening(1, "probe"), Cancel).WaitAsync(WaitTimeout, Cancel);

        // The write must reach the member within this time, and a server is slow to handle its first request.
        var limit = TimeSpan.FromSeconds(3);
        var lost = await client.PutAsync(Key, Key, limit).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal(Outcome.Unknown, lost.Outcome);
        Wording.Hold(lost.Reason);
        for (var i = 0; i < 20; i++)
        {
            Assert.Equal(
                Outcome.Ok, (await client.PutAsync(Key, Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel)).Outcome);
        }

        Assert.Single(silent.Requests);
    }

    [Fact]
    public async Task What_is_outstanding_when_the_client_is_disposed_ends_and_nothing_begins_after_it()
    {
        await using var server = await EtcdStandIn.StartAsync(call => call == 1 ? new() : Silence, Cancel);
        var client = Connect(server.Address);
        Assert.Equal(Outcome.Ok, (await client.PutAsync(Key, Key, WaitTimeout)).Outcome);
        var put = client.PutAsync(Key, Key, WaitTimeout);
        var get = client.GetAsync(Key, WaitTimeout);
        await client.DisposeAsync().AsTask().WaitAsync(WaitTimeout, Cancel);
        Assert.Equal((Outcome.Unknown, "client closed"), ((await put).Outcome, (await put).Reason));
        Assert.Equal((Outcome.Failed, "client closed"), ((await get).Outcome, (await get).Reason));
        var late = await client.PutAsync(Key, Key);
        Assert.Equal((Outcome.Failed, "client closed"), (late.Outcome, late.Reason));
    }

    [Fact]
    public async Task One_operation_more_than_allowed_ends_at_once_as_failed()
    {
        await using var server = await EtcdStandIn.StartAsync(_ => Silence, Cancel);
        await using var client = ClientKind.Etcd.Connect(new ExternalClientOptions
        {
            Nodes = [server.Address], MaxInFlight = 1, Seed = 1,
        });
        var first = client.PutAsync(Key, Key, WaitTimeout);
        var second = await client.PutAsync(Key, Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal((Outcome.Failed, "client full"), (second.Outcome, second.Reason));
        Assert.False(first.IsCompleted);
    }

    private static Func<int, StandInAnswer> FailsOnce(StandInAnswer failure) =>
        call => call == 1 ? failure : new StandInAnswer();

    private static IKvClient Connect(params string[] nodes) =>
        ClientKind.Etcd.Connect(new ExternalClientOptions { Nodes = nodes, Seed = 1 });

    /// <summary>Binds a port without listening, so that it refuses connections and no other test gets it.</summary>
    private static Socket ClosedPort()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }
}
