using Grpc.Core;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Node;

/// <summary>What callers in any language hear of a store that is full.</summary>
public sealed class FullStoreCallTests
{
    [Fact]
    public async Task A_write_beyond_the_limit_is_refused_with_the_limit_and_reads_and_deletes_go_on()
    {
        using var node = new LiveNode(1, storeBytes: 5_000);
        while (await Refused(node, KvKind.Get, "a") is { StatusCode: StatusCode.FailedPrecondition })
        {
            // It does not lead yet.
        }

        Assert.Null(await Refused(node, KvKind.Put, "a"));
        Assert.Null(await Refused(node, KvKind.Put, "b"));
        foreach (var kind in (KvKind[])[KvKind.Put, KvKind.CompareAndSet])
        {
            var refused = await Refused(node, kind, "c");
            Assert.Equal(
                (StatusCode.ResourceExhausted, KvReply.StoreFull + "; the request was not executed"),
                (refused!.StatusCode, refused.Status.Detail));
        }

        Assert.Null(await Refused(node, KvKind.Get, "a"));
        Assert.Null(await Refused(node, KvKind.Delete, "a"));
        Assert.Null(await Refused(node, KvKind.Put, "c"));
    }

    private static async Task<RpcException?> Refused(LiveNode node, KvKind kind, string key)
    {
        try
        {
            var call = new KvRequest
            {
                Kind = kind,
                Key = System.Text.Encoding.ASCII.GetBytes(key),
                Value = kind is KvKind.Put or KvKind.CompareAndSet ? new byte[2_000] : default,
            };
            await node.Unary.CallAsync(call, new CallContext(TestContext.Current.CancellationToken));
            return null;
        }
        catch (RpcException refused)
        {
            return refused;
        }
    }
}
