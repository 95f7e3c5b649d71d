using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Testbed.Client;

namespace Testbed.Tests.Unit.Client;

public sealed class NodeProbeTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Of_a_node_that_takes_an_order_and_stays_silent_it_is_said_that_it_gave_no_answer()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();

        // Of the ten seconds that an order has, a tenth of one is left.
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow.AddSeconds(-9.9));
        using var probe = new NodeProbe(silent.LocalEndpoint.ToString()!, time: time);

        var reset = probe.ResetAsync(incarnation: 1, Cancel);
        var fault = Assert.ThrowsAsync<FaultRefusedException>(() => probe.InjectAsync(new FaultCommand(), Cancel));

        Wording.Hold(await reset);
        Wording.Hold((await fault).Message);
    }
}
