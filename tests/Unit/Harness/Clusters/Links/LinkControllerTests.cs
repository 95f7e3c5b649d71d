using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Testbed.Client;
using Testbed.Faults;
using Testbed.Harness.Clusters.Links;
using Testbed.Injectors;
using Testbed.Links;

namespace Testbed.Tests.Unit.Clusters;

public sealed partial class LinkControllerTests : IAsyncLifetime
{
    private readonly List<TcpListener> _nodes = [];
    private readonly List<Task> _traffic = [];
    private readonly CancellationTokenSource _end = new();
    private ProxyServer _proxy = null!;
    private Listener _control = null!;
    private LinkController _controller = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        for (var i = 0; i < 3; i++)
        {
            _nodes.Add(new TcpListener(IPAddress.Loopback, 0));
            _nodes[i].Start();
        }

        var plan = new LinkPlan([.. _nodes.Select(n => n.LocalEndpoint.ToString()!)], _ => "127.0.0.1:0");
        var options = LinkOptions.Parse(plan.Arguments("127.0.0.1:0", exitWithParent: false));
        _proxy = new ProxyServer(options.Links);
        _control = new ControlServer(_proxy, _ => { }).Listen(options.Control);
        _controller = await ControllerAsync(TimeSpan.FromSeconds(15));
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        _controller.Dispose();
        await _control.DisposeAsync();
        await _proxy.DisposeAsync();
        _nodes.ForEach(n => n.Dispose());
        await Task.WhenAll(_traffic);
        _end.Dispose();
    }

    [Theory]
    [InlineData("partition")]
    [InlineData("partition-in")]
    [InlineData("partition-out")]
    [InlineData("isolate")]
    public async Task A_fault_with_traffic_has_evidence_when_it_comes_and_when_it_goes(string name)
    {
        var kind = FaultKinds.Find(name)!;
        await TalkAsync(0, 1);
        var fault = Fault(1, kind, 1);
        var cut = Assert.IsType<LinksCut>(await _controller.InjectAsync(fault, 1, Cancel));
        Assert.Equal(
            (kind == FaultKinds.PartitionOut ? 0 : 1, kind == FaultKinds.PartitionIn ? 0 : 1),
            (cut.Towards.Held, cut.From.Held));

        var mended = Assert.IsType<LinksHealed>(await _controller.HealAsync(fault, 1, Cancel));
        Assert.Equal(cut.Towards.Held + cut.From.Held, mended.Waited?.Held);
        Assert.Matches(
            @"^bytes flow (to and from|to|from) n1 again \d+ ms after the links were healed; ", $"{mended}");
        Assert.True(IsFree());
    }

    [Fact]
    public async Task A_cut_that_nobody_notices_is_refused_and_undone()
    {
        await TalkAsync(0, 2);
        using var impatient = await ControllerAsync(TimeSpan.FromMilliseconds(200));
        var e = await Assert.ThrowsAsync<NodeControlException>(
            () => impatient.InjectAsync(Fault(1, FaultKinds.Partition, 1), 1, Cancel));
        Wording.Hold(e.Message);
        Assert.True(IsFree());
    }

    [Theory]
    [InlineData("partition")]
    [InlineData("slow-link")]
    public async Task The_wait_for_evidence_ends_when_the_fault_is_due_to_be_healed(string kind)
    {
        var fault = Fault(1, FaultKinds.Find(kind)!, 1) with { Amounts = [1e6], RemainingNanos = 100_000_000 };
        var e = await Assert.ThrowsAsync<NodeControlException>(() => _controller.InjectAsync(fault, 1, Cancel));
        Assert.Contains(" 0.09 s", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Faults_overlap_and_go_one_by_one()
    {
        await TalkAsync(0, 1);
        await TalkAsync(1, 2);
        await TalkAsync(2, 0);
        var one = Fault(1, FaultKinds.Partition, 1);
        var two = Fault(2, FaultKinds.Partition, 2);
        await Task.WhenAll(
            _controller.InjectAsync(one, 1, Cancel), _controller.InjectAsync(two, 2, Cancel));
        await _controller.HealAsync(one, 1, Cancel);
        Assert.True(Stalls("n1", "n2"));
        Assert.False(Stalls("n0", "n1"));
        await _controller.HealAsync(two, 2, Cancel);
        Assert.True(IsFree());
    }

    [Fact]
    public async Task A_fault_whose_links_others_cut_as_well_says_so_when_it_goes()
    {
        await TalkAsync(0, 1);
        await TalkAsync(1, 2);
        var inside = Fault(1, FaultKinds.PartitionIn, 1);
        var around = Fault(2, FaultKinds.Isolate, 1);
        await _controller.InjectAsync(inside, 1, Cancel);
        await _controller.InjectAsync(around, 1, Cancel);
        Wording.Hold($"{await _controller.HealAsync(inside, 1, Cancel)}");
    }

    [Fact]
    public async Task A_cut_between_sides_leaves_the_links_within_them()
    {
        await TalkAsync(0, 1);
        await TalkAsync(1, 2);
        await TalkAsync(2, 0);
        Assert.True(FaultText.TryTarget("n0,n1|n2", out var sides));
        var fault = Fault(1, FaultKinds.Partition, 0) with { Target = sides };
        Assert.Matches(
            @"^nothing passed for \d+ ms; held back: .* towards n0,n1, .* from n0,n1$",
            $"{await _controller.InjectAsync(fault, FaultTarget.NoNode, Cancel)}");
        Assert.True(Stalls("n0", "n2") && Stalls("n2", "n1"));
        Assert.False(Stalls("n0", "n1") || Stalls("n1", "n0"));
        Assert.StartsWith(
            "bytes flow to and from n0,n1 again ", $"{await _controller.HealAsync(fault, FaultTarget.NoNode, Cancel)}",
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Slow_links_show_what_bytes_take_beside_what_was_asked_for()
    {
        await TalkAsync(0, 1);
        var fault = Fault(1, FaultKinds.SlowLink, 1) with { Amounts = [20e6, 0, 0] };
        var applied = Slow().Match($"{await _controller.InjectAsync(fault, 1, Cancel)}");
        Assert.True(applied.Success);
        foreach (var way in (string[])["towards", "from"])
        {
            Assert.True(double.Parse(applied.Groups[way].Value, CultureInfo.InvariantCulture) >= 20);
        }

        Assert.Matches(
            @"^bytes flow to and from n1 again \d+ ms after the links were healed; the delay was \d+\.\d ms on average, \d+\.\d ms at most$",
            $"{await _controller.HealAsync(fault, 1, Cancel)}");
        Assert.All(Names, name => Assert.True(name == "n1" || IsQuick(name, "n1")));
    }

    [Fact]
    public async Task A_limit_that_nobody_comes_near_is_refused_and_undone()
    {
        await TalkAsync(0, 1);
        using var impatient = await ControllerAsync(TimeSpan.FromMilliseconds(200));
        var fault = Fault(1, FaultKinds.SlowLinkIn, 1) with { Amounts = [0, 0, 1e12] };
        var e = await Assert.ThrowsAsync<NodeControlException>(
            () => impatient.InjectAsync(fault, 1, Cancel));
        Wording.Hold(e.Message);
        Assert.True(IsQuick("n0", "n1"));
    }

    [Fact]
    public async Task A_reset_counts_connections_and_is_over_when_new_ones_carry_bytes()
    {
        using var impatient = await ControllerAsync(TimeSpan.FromMilliseconds(200));
        var fault = Fault(1, FaultKinds.Reset, 1);
        var e = await Assert.ThrowsAsync<NodeControlException>(
            () => impatient.InjectAsync(fault, 1, Cancel));
        Assert.Equal("cannot reset the connections of n1: found no open connection within 0.2 s", e.Message);

        await TalkAsync(0, 1);
        await TalkAsync(0, 2);
        Assert.Equal(new LinksReset("n1", 1), await _controller.InjectAsync(fault, 1, Cancel));
        await TalkAsync(1, 2);
        Assert.Matches(
            @"^bytes flow to and from n1 again \d+ ms after the links were healed; new connections were opened$",
            $"{await _controller.HealAsync(fault, 1, Cancel)}");
    }

    [Fact]
    public async Task A_proxy_that_is_gone_is_one_clear_line()
    {
        await _control.DisposeAsync();
        _ = await Assert.ThrowsAsync<NodeControlException>(
            () => _controller.HealAsync(Fault(1, FaultKinds.Partition, 1), 1, Cancel));
        Assert.Null(await LinkControl.ConnectAsync("127.0.0.1:1", TimeSpan.Zero, TimeProvider.System, Cancel));
    }

    [Fact]
    public async Task Over_TLS_only_who_shows_the_certificate_may_command()
    {
        var directory = Directory.CreateTempSubdirectory("testbed-unit-").FullName;
        var (own, other) = (Path.Combine(directory, "own"), Path.Combine(directory, "other"));
        ClusterCertificate.Make(own);
        ClusterCertificate.Make(other);
        await using var control = new ControlServer(_proxy, _ => { }, ControlTls.Load(own))
            .Listen(new IPEndPoint(IPAddress.Loopback, 0));

        using (var known = await LinkControl.ConnectAsync(
            control.Address, TimeSpan.FromSeconds(5), TimeProvider.System, Cancel, own))
        {
            Assert.NotNull(known);
            Assert.NotEmpty(await known.AskAsync("links", Cancel));
        }

        Assert.Null(await LinkControl.ConnectAsync(control.Address, TimeSpan.Zero, TimeProvider.System, Cancel, other));
        Assert.Null(await LinkControl.ConnectAsync(control.Address, TimeSpan.Zero, TimeProvider.System, Cancel));
        Directory.Delete(directory, recursive: true);
    }

    [Fact]
    public void Counters_of_a_pair_come_from_the_links_of_both_directions()
    {
        var counters = new ProxyCounters(
        [
            "link n0>n1 open 1 accepted 2 accepted_stalled 0 up_bytes 10 up_waiting 3 up_held 1 down_bytes "
                + "200 down_waiting 0 down_held 0",
            "link n1>n0 open 1 accepted 1 accepted_stalled 0 up_bytes 4000 up_waiting 0 up_held 0 down_bytes "
                + "5 down_waiting 7 down_held 1",
        ]);
        Assert.Equal(new PairCounters(15, 10, 2), counters.Sum([new LinkPair("n0", "n1")]));
        Assert.Equal(new PairCounters(4200, 0, 0), counters.Sum([new LinkPair("n1", "n0")]));
        Assert.Equal(default, counters.Sum([new LinkPair("n1", "n2")]));
        Assert.Throws<NodeControlException>(() => new ProxyCounters(["hello"]));
    }

    /// <summary>A connection on which both parties send a byte every two milliseconds.</summary>
    private async Task TalkAsync(int from, int to)
    {
        var link = _proxy.Links.Single(l => l.Spec.Name == $"n{from}>n{to}");
        var dialler = new Socket(
            AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await dialler.ConnectAsync(IPEndPoint.Parse(_proxy.AddressOf(link)), Cancel);
        var dialled = await _nodes[to].AcceptSocketAsync(Cancel);
        foreach (var end in new[] { dialler, dialled })
        {
            _traffic.Add(Task.Run(() => DrainAsync(end), Cancel));
            _traffic.Add(Task.Run(() => SendAsync(end), Cancel));
        }
    }

    private async Task SendAsync(Socket socket)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(2));
        try
        {
            while (await timer.WaitForNextTickAsync(_end.Token))
            {
                await socket.SendAsync(new byte[1], _end.Token);
            }
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException
            or ObjectDisposedException)
        {
            socket.Dispose();
        }
    }

    private async Task DrainAsync(Socket socket)
    {
        var buffer = new byte[4096];
        try
        {
            while (await socket.ReceiveAsync(buffer, _end.Token) > 0)
            {
                // Only that bytes are taken counts.
            }
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException
            or ObjectDisposedException)
        {
            socket.Dispose();
        }
    }

    private async Task<LinkController> ControllerAsync(TimeSpan timeout)
    {
        var control =
            await LinkControl.ConnectAsync(_control.Address, TimeSpan.FromSeconds(5), TimeProvider.System, Cancel);
        return new LinkController(control!, 3, TimeProvider.System)
        {
            Timeout = timeout, OneWayAfter = TimeSpan.FromSeconds(5),
        };
    }

    private bool Stalls(string source, string sink) =>
        _proxy.Board.Current.Of(_proxy.Board.PairOf(source, sink)).Stalls;

    private bool IsQuick(string source, string sink) =>
        !_proxy.Board.Current.Of(_proxy.Board.PairOf(source, sink)).IsSlow;

    [GeneratedRegex(@"^delay of (?<towards>\d+\.\d) ms towards n1, (?<from>\d+\.\d) ms from n1; requested: delay 20ms$")]
    private static partial Regex Slow();

    private bool IsFree() => !(from a in Names from b in Names where a != b && Stalls(a, b) select a).Any();

    private static readonly string[] Names = ["n0", "n1", "n2"];

    private static PlannedFault Fault(int id, FaultKind kind, int node) =>
        new() { Id = id, Kind = kind, Target = FaultTarget.Node(node), AtNanos = 0 };
}
