using System.Net;
using System.Net.Sockets;
using Testbed.Faults;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Stores;

namespace Testbed.Tests.Unit.Clusters;

public sealed class BypassTests
{
    private static readonly PlannedFault Partition =
        new() { Id = 1, Kind = FaultKinds.Partition, Target = FaultTarget.Node(1), AtNanos = 0 };

    private static readonly LinkSet OfN1 = LinkSet.Of(Partition, 1, 3);

    [Theory]
    [InlineData(0, "10.0.0.2:7001", 1, "election")]
    [InlineData(1, "10.0.0.3:7000", 2, "client")]
    [InlineData(2, "10.0.0.2:17000", 1, null)]
    public void A_connection_that_the_fault_is_about_is_named_by_its_port(int from, string dialled, int to, string? name) =>
        Assert.Equal([new Bypass(from, to, IPEndPoint.Parse(dialled).Port, name)], InContainers(from, dialled));

    [Theory]
    [InlineData(0, "10.0.0.3:7001")] // Neither is cut off.
    [InlineData(0, "10.0.0.9:7001")] // The proxy.
    [InlineData(1, "10.0.0.2:7001")] // Itself.
    [InlineData(0, "127.0.0.1:7001")] // Its own sidecar.
    [InlineData(0, "10.0.0.2:40000")] // The other end of a connection that was accepted.
    public void Other_connections_are_no_bypass(int from, string dialled) => Assert.Empty(InContainers(from, dialled));

    [Theory]
    [InlineData("isolate", "10.0.0.2:7000", true)]
    [InlineData("reset", "10.0.0.2:7000", true)]
    [InlineData("isolate", "10.0.0.9:7000", false)] // The proxy.
    [InlineData("partition", "10.0.0.2:7000", false)] // A partition does not affect clients.
    public void A_client_that_connects_directly_bypasses_faults_that_affect_clients(string kind, string dialled, bool isBypass)
    {
        var links = LinkSet.Of(Partition with { Kind = FaultKinds.Find(kind)! }, 1, 3);
        var server = Open(SocketRole.Listening, "0.0.0.0:7000");
        var client = Open(SocketRole.Connected, "10.0.0.254:50000", dialled);

        Bypass[] expected = isBypass ? [new Bypass(Bypass.Client, 1, 7000, "client")] : [];
        Assert.Equal(expected, BypassWatch.Find(Places, [[], [server], [], [client]], links));
    }

    [Fact]
    public void A_further_port_that_takes_UDP_cannot_be_cut() => Assert.Equal(
        [new Bypass(null, 1, 7001, "election")],
        BypassWatch.Find(
            Places, [[], [Open(SocketRole.Datagrams, "0.0.0.0:7001"), Open(SocketRole.Datagrams, "0.0.0.0:53")], []], OfN1));

    [Fact]
    public void The_tables_of_Linux_are_read_with_addresses_of_both_families() => Assert.Equal(
        [
            Open(SocketRole.Listening, "127.0.0.1:8080") with { Inode = "socket:[11]" },
            Open(SocketRole.Connected, "10.0.0.1:50000", "10.0.0.2:7000") with { Inode = "socket:[12]" },
        ],
        OpenSocket.In("""
              sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
               0: 0100007F:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 11 1 0 100 0 0 10 0
               1: 0100007F:C350 0100007F:1F90 06 00000000:00000000 03:00000B2C 00000000     0        0 0 3 0
            1234: 0000000000000000FFFF00000100000A:C350 0000000000000000FFFF00000200000A:1B58 01 00000000:00000000 00:00000000 00000000 65532        0 12 1
            """));

    [Fact]
    public async Task However_short_a_fault_is_the_sockets_of_real_processes_are_looked_at()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "sockets are read from /proc");
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)server.LocalEndpoint, TestContext.Current.CancellationToken);
        int[] me = [Environment.ProcessId];
        using var watch = new BypassWatch(
            NodePlace.Of(["127.0.0.1:1", $"{server.LocalEndpoint}", "127.0.0.1:2"]),
            () => Task.FromResult(ProcessSockets.Of([me, me, []])), TimeProvider.System);

        watch.Begin(Partition, OfN1);
        await watch.EndAsync(Partition);

        Assert.Contains(
            "fault 1 (partition) was incomplete: n0 dials the client port {port} of n1 directly; in the store description, have "
            + "other nodes dial {reach_client}, or {reach_host} and {reach_client_port}", watch.Found.Select(cause => cause.Detail));
    }

    [Fact]
    public async Task A_node_that_could_not_be_redirected_spoils_the_fault_even_if_no_socket_is_visible()
    {
        using var watch = new BypassWatch(
            Places, () => Task.FromResult<IReadOnlyList<OpenSocket>[]>([[], [], []]), TimeProvider.System)
        {
            WasRedirectDenied = node => node == "n2",
        };

        watch.Begin(Partition, OfN1);
        await watch.EndAsync(Partition);

        Assert.Contains("to trace n2", Assert.Single(watch.Found).Detail, StringComparison.Ordinal);
    }

    private static NodePlace[] Places =>
    [
        .. NodePlace.Of(["10.0.0.1:7000", "10.0.0.2:7000", "10.0.0.3:7000"])
            .Select(place => place with { Ports = new Dictionary<string, int> { ["election"] = 7001 } }),
    ];

    private static IEnumerable<Bypass> InContainers(int from, string dialled)
    {
        List<OpenSocket>[] sockets =
        [
            .. Places.Select(_ => new[] { 7000, 7001, 17000 }
                .Select(port => Open(SocketRole.Listening, $"0.0.0.0:{port}")).ToList()),
        ];
        sockets[from].Add(Open(SocketRole.Connected, $"10.0.0.{from + 1}:50000", dialled));
        return BypassWatch.Find(Places, sockets, OfN1);
    }

    private static OpenSocket Open(SocketRole role, string local, string remote = "0.0.0.0:0") =>
        new(role, IPEndPoint.Parse(local), IPEndPoint.Parse(remote), "");
}
