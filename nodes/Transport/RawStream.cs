using System.Buffers.Binary;
using System.Text;

namespace Testbed.Transport;

/// <summary>
/// A stream of length-prefixed frames on a dedicated connection, without HTTP. A zero length is a heartbeat, sent once
/// per second. A negative length introduces the reason for ending the stream.
/// </summary>
internal sealed class RawStream : IFrameStream, IDisposable, IAsyncDisposable
{
    // A node's socket thread also serves other connections, which a busy connection could starve. The reader therefore
    // yields after this many reads. The limit is high because a thread switch costs more than a message.
    private const int MaxReadsInPlace = 256;

    private const int LengthBytes = RawFrames.LengthBytes;

    private static readonly TimeSpan HeartbeatPeriod = TimeSpan.FromSeconds(1);

    private readonly Stream _input;
    private readonly Stream _output;
    private readonly RawFrames _frames = new();
    private readonly byte[] _sending =
        GC.AllocateUninitializedArray<byte>(RawFrames.BufferBytes, pinned: true);
    private readonly int _silenceSeconds;
    private readonly Action _abort;
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly Timer _timer;
    private Task _heartbeat = Task.CompletedTask;
    private int _readsInPlace;

    // The number of seconds that the current read has waited. Set to int.MinValue between reads to disable the timeout.
    private int _silentSeconds = int.MinValue;

    /// <summary>Creates a stream over a connection that has completed the <see cref="RawOpening"/> preface.</summary>
    /// <param name="silenceSeconds">How long the peer may be silent before the connection is aborted.</param>
    /// <param name="abort">Aborts the connection. May be called repeatedly and from any thread.</param>
    public RawStream(Stream input, Stream output, int silenceSeconds, Action abort)
    {
        (_input, _output, _silenceSeconds, _abort) = (input, output, silenceSeconds, abort);
        _timer = new Timer(
            static stream => ((RawStream)stream!).OnHeartbeatTimer(), this, HeartbeatPeriod, HeartbeatPeriod);
    }

    /// <summary>
    /// Limits the memory of incomplete frames on the accepting node. The initiator needs no limit, since it has only
    /// one stream per node.
    /// </summary>
    public IncomingFrame? Incoming { get; init; }

    /// <summary>
    /// Checks whether the socket has unread data. If so, the peer is not silent; the local event thread is just busy,
    /// for example with a long batch.
    /// </summary>
    public Func<bool>? HasUnread { get; init; }

    public async Task ReadWhileAsync(FrameHandler handle, CancellationToken cancel)
    {
        while (true)
        {
            while (_frames.Take() is { } frame)
            {
                Incoming?.Finish();
                if (!await handle(StreamEndedException.UnlessWellFormed(frame)))
                {
                    return;
                }
            }

            if (Incoming is not null && _frames.Unfinished is ( > 0 and var length, var came))
            {
                await Incoming.GoOnAsync(length, came, cancel);
            }

            if (++_readsInPlace == MaxReadsInPlace)
            {
                _readsInPlace = 0;
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }

            Volatile.Write(ref _silentSeconds, 0);
            var bytes = await _input.ReadAsync(_frames.Free(), cancel);
            Volatile.Write(ref _silentSeconds, int.MinValue);
            if (bytes == 0)
            {
                return;
            }

            _frames.Came(bytes);
        }
    }

    public Task WriteAsync(StreamFrame frame) => WriteAsync(frame, frame.Bytes, CancellationToken.None);

    /// <summary>Stops reading, and sends the reason for ending the stream after the last message.</summary>
    public Task EndAsync(StreamEndedException ended, CancellationToken cancel)
    {
        _frames.Forget();
        Incoming?.Dispose();
        byte[] reason = [(byte)ended.End, .. Encoding.UTF8.GetBytes(ended.Message)];
        return WriteAsync(StreamFrame.Of(reason), -reason.Length, cancel);
    }

    /// <summary>Aborts the connection.</summary>
    public void Dispose()
    {
        _timer.Dispose();
        _abort();
    }

    /// <summary>Aborts the connection and waits for any pending heartbeat write.</summary>
    public async ValueTask DisposeAsync()
    {
        _abort();
        await _timer.DisposeAsync();
        await _heartbeat.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Runs once per second to send a heartbeat, or to abort the connection if the peer has been silent too long.
    /// </summary>
    internal void OnHeartbeatTimer()
    {
        if (Interlocked.Increment(ref _silentSeconds) > _silenceSeconds && HasUnread?.Invoke() != true)
        {
            _abort();
        }
        else if (_heartbeat.IsCompletedSuccessfully)
        {
            // Send only if the previous heartbeat succeeded. If it failed, the reader reports the error.
            _heartbeat = WriteAsync(new StreamFrame());
        }
    }

    private async Task WriteAsync(StreamFrame message, int length, CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel);
        try
        {
            BinaryPrimitives.WriteInt32LittleEndian(_sending, length);
            if (message.Bytes <= _sending.Length - LengthBytes)
            {
                message.CopyTo(_sending.AsSpan(LengthBytes));
                await _output.WriteAsync(_sending.AsMemory(0, LengthBytes + message.Bytes), cancel);
                return;
            }

            // Send a large frame without copying it, and on another thread so as not to delay the loop's owner.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            await _output.WriteAsync(_sending.AsMemory(0, LengthBytes), cancel);
            foreach (var part in message.Parts)
            {
                await _output.WriteAsync(part.Buffer.AsMemory(0, part.Length), cancel);
            }
        }
        finally
        {
            _turn.Release();
        }
    }
}
