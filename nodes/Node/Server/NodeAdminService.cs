using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Testbed.Protos.V1;
using Testbed.Wire;

namespace Testbed.Node.Server;

/// <summary>Implements the gRPC service <c>testbed.v1.NodeAdmin</c>.</summary>
internal sealed class NodeAdminService(NodeRuntime node) : NodeAdmin.NodeAdminBase
{
    public override async Task<StatusReply> Status(StatusRequest request, ServerCallContext context)
    {
        if (request.CollectGarbage)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }

        var metrics = await StatusMetrics.CollectAsync(node, context.CancellationToken);
        return new StatusReply { Values = { metrics.ByName().ToDictionary() } };
    }

    public override async Task<ChangeMembersReply> ChangeMembers(
        ChangeMembersRequest request, ServerCallContext context)
    {
        Refuse(node.Options.Core.KeepsMembers);

        var text = await Unary.ChangeMembersAsync(
            (byte)request.Change, request.Node, Encoding.ASCII.GetBytes(request.Address), context);
        return new ChangeMembersReply { Text = text };
    }

    public override async Task<ResetReply> Reset(ResetRequest request, ServerCallContext context)
    {
        Refuse(node.Options.Core.KeepsData);
        if (!request.HasIncarnation)
        {
            throw new RpcException(new Status(
                StatusCode.InvalidArgument, "a reset must specify the node's incarnation, as shown in its status"));
        }

        await Unary.ResetAsync(request.Incarnation, context);
        return new ResetReply();
    }

    public override Task<HarmReply> Harm(HarmRequest request, ServerCallContext context) =>
        node.Faults is { } faults ? faults.InjectAsync(request)
            : throw new RpcException(new Status(
                StatusCode.PermissionDenied, "fault injection is off; start the node with --allow-faults"));

    public override async Task<PeekReply> Peek(PeekRequest request, ServerCallContext context)
    {
        // Limit the work, because the node handles no other requests while this runs.
        const int maxKeys = 1024, maxBytes = 64 << 20, headBytes = 32;
        var (reply, bytes) = (new PeekReply(), 0);
        var loop = node.Loop ?? throw new RpcException(new Status(StatusCode.Unavailable, "the node is recovering its log"));
        await loop.VisitAsync(core =>
        {
            foreach (var key in request.Keys.Take(maxKeys).TakeWhile(_ => bytes < maxBytes))
            {
                ReadOnlySpan<byte> value = default;
                var mark = key.Length is > 0 and <= Limits.KeyBytes ? core.Peek(key.Span, out value) : 0;
                reply.States.Add(new PeekReply.Types.State
                {
                    Mark = mark, Head = ByteString.CopyFrom(value[..Math.Min(value.Length, headBytes)]),
                });
                bytes += value.Length;
            }

            if (request.Repair)
            {
                core.Repair();
            }
        }).WaitAsync(context.CancellationToken);
        return reply;
    }

    private static void Refuse(string? why)
    {
        if (why is not null)
        {
            throw new RpcException(new Status(StatusCode.Unimplemented, why));
        }
    }

    private UnaryCalls Unary =>
        node.Unary ?? throw new RpcException(new Status(StatusCode.Unavailable, "the node is recovering its log"));
}
