using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Testbed.Transport;

namespace Testbed.Node.Server;

/// <summary>
/// Wraps a gRPC request body and charges its partially received message to a <see cref="FrameMemoryBudget"/>. The
/// server buffers each message until it is complete, so without the budget, concurrent calls could use unbounded
/// memory.
/// </summary>
internal sealed class BoundedBody(HttpContext context, PipeReader body, IncomingFrame incoming, bool isStream)
    : PipeReader, IRequestBodyPipeFeature
{
    private const string StreamPath = "/testbed.v1.KvStore/Stream";

    // The gRPC message prefix: a compression flag and a four-byte length.
    private const int HeaderBytes = 5;

    public IncomingFrame Incoming => incoming;

    PipeReader IRequestBodyPipeFeature.Reader => this;

    public static async Task AroundAsync(HttpContext context, RequestDelegate next, FrameMemoryBudget clients)
    {
        var isStream = context.Request.Path == StreamPath;
        using var incoming = new IncomingFrame(context.Abort) { Room = isStream ? null : clients };
        context.Features.Set<IRequestBodyPipeFeature>(
            new BoundedBody(context, context.Request.BodyReader, incoming, isStream));
        await next(context);
    }

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        var read = await body.ReadAsync(cancellationToken);
        var (length, came) = (LengthOf(read.Buffer), read.Buffer.Length - HeaderBytes);

        // A unary request stays buffered until its body ends, so it remains charged to the budget until then.
        if (read.IsCompleted || (isStream && came >= length))
        {
            incoming.Finish();
            return read;
        }

        try
        {
            var cancel = cancellationToken.CanBeCanceled ? cancellationToken : context.RequestAborted;
            await incoming.GoOnAsync(length, came, cancel);
            return read;
        }
        catch (StreamEndedException refused)
        {
            throw KvStoreService.AsStatus(refused);
        }
    }

    public override bool TryRead(out ReadResult result) => throw new NotSupportedException();

    public override void AdvanceTo(SequencePosition consumed) => body.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
        body.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => body.CancelPendingRead();

    public override void Complete(Exception? exception = null) => body.Complete(exception);

    // Returns the message length, or 0 if the prefix is incomplete or the server will reject the message anyway.
    private static int LengthOf(in ReadOnlySequence<byte> buffer)
    {
        var reader = new SequenceReader<byte>(buffer);
        return reader.TryRead(out _) && reader.TryReadBigEndian(out int length)
            && length is > 0 and <= GrpcStream.MaxMessageBytes ? length : 0;
    }
}
