using System.Net;
using System.Net.Sockets;
using Testbed.Harness.Kubernetes;
using Testbed.Injectors;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>Several link proxies that take commands as one.</summary>
public sealed class PodLinksTests
{
    [Theory]
    [InlineData("rules n0>n1:stall client>n0:delay=50 n1>n2:stall", "rules n0>n1:stall client>n0:delay=50")]
    [InlineData("rules n1>n2:stall", "rules")]
    [InlineData("rules n10>n2:stall", "rules")]
    [InlineData("reset n0>n1 n1>n0", "reset n0>n1 n1>n0")]
    [InlineData("reset n1>n2", null)]
    [InlineData("counters", "counters")]
    public void A_proxy_is_told_what_concerns_the_links_of_its_node(string command, string? part) =>
        Assert.Equal(part, PodLinks.For(0, command));

    [Fact]
    public void What_a_former_proxy_carried_still_counts_but_nothing_waits_there_any_more() => Assert.Equal(
        "link n0>n1 up_bytes 10 down_bytes 30",
        PodLinks.BytesIn(
            "link n0>n1 open 1 accepted 2 up_bytes 10 up_waiting 5 up_held 1 down_bytes 30 down_waiting 0 down_held 0"));

    [Fact]
    public async Task Without_any_proxy_a_command_fails_instead_of_seeming_to_work()
    {
        using var links = new PodLinks(3, certificates: null);

        await Assert.ThrowsAsync<NodeControlException>(
            () => links.AskAsync("rules n0>n1:stall", Cancel));
    }

    [Fact]
    public async Task Rules_that_change_while_a_proxy_is_told_the_former_ones_reach_it_after_them()
    {
        using var links = new PodLinks(2, certificates: null);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await Assert.ThrowsAsync<NodeControlException>(() => links.AskAsync("rules n0>n1:stall", Cancel));
        List<string> heard = [];
        var proxy = AnswerAsync();

        Assert.True(await links.AttachAsync(0, listener.LocalEndpoint.ToString()!, Cancel));
        Assert.Equal("links, rules n0>n1:stall, rules", string.Join(", ", heard));

        links.Dispose();
        await proxy;

        async Task AnswerAsync()
        {
            using var socket = await listener.AcceptSocketAsync(Cancel);
            await using var stream = new NetworkStream(socket);
            using var reader = new StreamReader(stream);
            while (await reader.ReadLineAsync(Cancel) is { } command)
            {
                heard.Add(command);
                if (command.Contains("stall", StringComparison.Ordinal))
                {
                    await links.AskAsync("rules", Cancel);
                }

                await stream.WriteAsync("ok\n"u8.ToArray(), Cancel);
            }
        }
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;
}
