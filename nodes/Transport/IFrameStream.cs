namespace Testbed.Transport;

/// <summary>Handles a well-formed frame, and may keep it. True asks for the next one.</summary>
internal delegate ValueTask<bool> FrameHandler(ReadOnlyMemory<byte> frame);

/// <summary>
/// One end of a stream of frames: a <see cref="RawStream"/> or a <see cref="GrpcStream"/>. One reader and one
/// writer at a time. Both throw <see cref="StreamEndedException"/> for an end that has a reason.
/// </summary>
internal interface IFrameStream
{
    /// <summary>Hands on frame after frame, until the handler wants no more or the stream ends.</summary>
    Task ReadWhileAsync(FrameHandler handle, CancellationToken cancel);

    /// <summary>Sends a frame; its buffers are free when this has ended without an exception.</summary>
    Task WriteAsync(StreamFrame frame);
}

internal static class FrameStreams
{
    /// <summary>The next frame; empty at the stream's end.</summary>
    public static async Task<ReadOnlyMemory<byte>> ReadAsync(
        this IFrameStream stream, CancellationToken cancel)
    {
        ReadOnlyMemory<byte> next = default;
        await stream.ReadWhileAsync(
            frame =>
            {
                next = frame;
                return new(false);
            },
            cancel).ConfigureAwait(false);
        return next;
    }
}
