using Grpc.Core;
using Testbed.Log;
using Testbed.Node.Faults;
using Testbed.Node.Server;
using Testbed.Protos.V1;

namespace Testbed.Tests.Unit.Node;

/// <summary>Who may harm a node, and with what.</summary>
public sealed class FaultCallTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_node_that_was_not_started_for_it_lets_nobody_harm_it()
    {
        using var node = new LiveNode(1);
        var refused = await Assert.ThrowsAsync<RpcException>(() => new NodeAdminService(node.Runtime)
            .Harm(new HarmRequest { SyncMicros = 1 }, new CallContext(Cancel)));
        Assert.Equal(StatusCode.PermissionDenied, refused.StatusCode);
        Wording.Hold(refused.Status.Detail);
    }

    [Fact]
    public async Task What_is_asked_for_changes_and_the_rest_stays()
    {
        var faults = new NodeFaults(isSynced: true, seed: 1);
        var before = (await faults.InjectAsync(new HarmRequest())).WallMicros;
        var ahead = await faults.InjectAsync(new HarmRequest { WallAheadMicros = 3_600_000_000 });
        Assert.InRange(ahead.WallMicros - before, 3_600_000_000, 3_700_000_000);
        var still = await faults.InjectAsync(new HarmRequest { ClockFasterPpm = 0 });
        Assert.InRange(still.WallMicros - before, 3_600_000_000, 3_700_000_000);
        var right = await faults.InjectAsync(new HarmRequest { WallAheadMicros = 0 });
        Assert.InRange(right.WallMicros - before, 0, 100_000_000);
    }

    [Fact]
    public async Task A_node_without_a_disk_and_a_request_beyond_the_limits_are_told_apart()
    {
        var faults = new NodeFaults(isSynced: false, seed: 1);
        var power = new HarmRequest { PowerOffMillis = 0 };
        Assert.Equal(StatusCode.FailedPrecondition,
            (await Assert.ThrowsAsync<RpcException>(() => faults.InjectAsync(power))).StatusCode);
        using var file = faults.Over(new MemoryLogDirectory()).Open("a");
        file.Write(0, "ab"u8);
        Assert.Equal(0, (await faults.InjectAsync(power)).LostBytes);
        foreach (var request in (HarmRequest[])
        [
            new() { ClockFasterPpm = 500_001 }, new() { ClockFasterPpm = int.MinValue },
            new() { WallAheadMicros = long.MinValue }, new() { SyncMicros = 60_000_001 },
        ])
        {
            Assert.Equal(StatusCode.InvalidArgument,
                (await Assert.ThrowsAsync<RpcException>(() => faults.InjectAsync(request))).StatusCode);
        }
    }
}
