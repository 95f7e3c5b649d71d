namespace Testbed.Transport;

/// <summary>Handles a well-formed frame, which it may retain. Returns true to continue reading.</summary>
internal delegate ValueTask<bool> FrameHandler(ReadOnlyMemory<byte> frame);

/// <summary>
/// One end of a frame stream: a <see cref="RawStream"/> or a <see cref="GrpcStream"/>. Supports one reader and one
/// writer at a time. Both throw <see cref="StreamEndedException"/> if the stream ends with an error status.
/// </summary>
internal interface IFrameStream
{
    /// <summary>Passes frames to the handler until it returns false or the stream ends.</summary>
    Task ReadWhileAsync(FrameHandler handle, CancellationToken cancel);

    /// <summary>Sends a frame. Its buffers may be reused once the task completes successfully.</summary>
    Task WriteAsync(StreamFrame frame);
}

internal static class FrameStreams
{
    /// <summary>Returns the next frame, or an empty buffer at the end of the stream.</summary>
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
            cancel);
        return next;
    }
}
