using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Testbed.Harness.Clusters.Processes;
using Testbed.Links;

namespace Testbed.Tests.Unit.Links;

/// <summary>Several parties dial one address, and the proxy knows them by their processes.</summary>
public sealed class DoorTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Bytes_go_over_the_link_of_whoever_dials_and_a_stall_holds_only_them()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && File.Exists("/bin/bash"), "who dials is read from /proc");
        using var target = new TcpListener(IPAddress.Loopback, 0);
        target.Start();
        var door = IPEndPoint.Parse(Ports.Loopback(Ports.Choose(1)[0]));
        await ProxyFixture.UntilFreeAsync(door);
        await using var proxy = new ProxyServer(
            [.. new[] { "a", "b", ProxyServer.Others }.Select(
                from => new LinkSpec(from, "c", door, (IPEndPoint)target.LocalEndpoint))]);
        Assert.Equal("ok\n", Commands.Answer(proxy, "rules a>c:stall", _ => { }));

        using var known = Start(door, "b", "hello");
        using var unknown = Start(door, "", "you");
        using var stalled = Start(door, "a", "hi");
        while (Bytes("b") != 5 || Bytes(ProxyServer.Others) != 3 || Link("a") is not { Up.Held: 1 })
        {
            Cancel.ThrowIfCancellationRequested();
            await Task.Yield();
        }

        Assert.Equal(0, Bytes("a"));
        Assert.Equal((1, 1), (Link("a").AcceptedStalled, Link("b").Accepted));
        foreach (var process in new[] { known, unknown, stalled })
        {
            process.Kill();
        }

        LinkCounters Link(string from) => proxy.Links.Single(link => link.Spec.From == from).Counters();
        long Bytes(string from) => Link(from).Up.Bytes;
    }

    /// <summary>A process that says which party it is, sends a word, and waits for an answer.</summary>
    private static Process Start(IPEndPoint door, string party, string word)
    {
        var info = new ProcessStartInfo(
            "/bin/bash",
            ["-c", $"exec 3<>/dev/tcp/{door.Address}/{door.Port}; printf {word} >&3; read -r answer <&3"]);
        info.Environment["TESTBED_NODE"] = party;
        return Process.Start(info)!;
    }
}
