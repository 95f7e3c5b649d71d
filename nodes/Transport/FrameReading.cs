using Grpc.Core;

namespace Testbed.Transport;

/// <summary>Handles a frame that has come. The next one follows when it ends with true.</summary>
internal delegate ValueTask<bool> FrameTaker(StreamFrame frame);

/// <summary>Reads a stream, whatever it comes over.</summary>
internal static class FrameReading
{
    /// <summary>
    /// Hands on frame after frame. True when the taker wants no more, false at the stream's end.
    /// </summary>
    public static Task<bool> ReadWhileAsync(
        this IAsyncStreamReader<StreamFrame> stream, FrameTaker take, CancellationToken cancel) =>
        stream is BareStream bare ? bare.ReadWhileAsync(take, cancel) : OneByOneAsync(stream, take, cancel);

    private static async Task<bool> OneByOneAsync(
        IAsyncStreamReader<StreamFrame> stream, FrameTaker take, CancellationToken cancel)
    {
        while (await stream.MoveNext(cancel).ConfigureAwait(false))
        {
            if (!await take(stream.Current).ConfigureAwait(false))
            {
                return true;
            }
        }

        return false;
    }
}
