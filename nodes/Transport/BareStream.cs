using System.Buffers.Binary;
using System.Text;
using Grpc.Core;

namespace Testbed.Transport;

/// <summary>
/// A stream that has a connection to itself and needs no HTTP: frames lie one behind the other, each behind
/// its length. A length of zero says that the writer lives, once a second. A negative one is that of the
/// reason why the stream ends. Whoever uses it sees an end of a gRPC call.
/// </summary>
internal sealed class BareStream : IAsyncStreamReader<StreamFrame>, IClientStreamWriter<StreamFrame>,
    IServerStreamWriter<StreamFrame>, IDisposable, IAsyncDisposable
{
    // A node's thread that brings what comes serves other connections, too. It would not get to them while
    // there is always more on this one: after so many reads another thread goes on. Rarely, for to wake it
    // costs more than a message.
    private const int MostInPlace = 256;

    private const int LengthBytes = BareFrames.LengthBytes;

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    private readonly Stream _input;
    private readonly Stream _output;
    private readonly BareFrames _frames = new();
    private readonly byte[] _sending =
        GC.AllocateUninitializedArray<byte>(BareFrames.BufferBytes, pinned: true);
    private readonly int _patience;
    private readonly Action _abort;
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly Timer _looks;
    private Task _sign = Task.CompletedTask;
    private int _readsInPlace;

    // Looks since this end began to wait for the other; far below zero while it does not wait.
    private int _silentLooks = int.MinValue;

    /// <summary>A stream over a connection that has begun as <see cref="BareOpening"/> says.</summary>
    /// <param name="input">What comes.</param>
    /// <param name="output">What goes.</param>
    /// <param name="patience">For how many seconds the other end may be silent.</param>
    /// <param name="abort">Ends the connection at once. Any thread; more than once.</param>
    public BareStream(Stream input, Stream output, int patience, Action abort)
    {
        (_input, _output, _patience, _abort) = (input, output, patience, abort);
        _looks = new Timer(static stream => ((BareStream)stream!).Look(), this, LookEvery, LookEvery);
    }

    public StreamFrame Current { get; private set; } = new();

    public WriteOptions? WriteOptions { get; set; }

    /// <summary>Reads on; throws the status with which the other end has ended the stream.</summary>
    public Task<bool> MoveNext(CancellationToken cancellationToken) => ReadWhileAsync(
        frame =>
        {
            Current = frame;
            return new(false);
        },
        cancellationToken);

    /// <summary>As <see cref="FrameReading.ReadWhileAsync"/>, without a task for each frame.</summary>
    public async Task<bool> ReadWhileAsync(FrameTaker take, CancellationToken cancel)
    {
        while (true)
        {
            while (_frames.Take() is { } frame)
            {
                if (!await take(frame).ConfigureAwait(false))
                {
                    return true;
                }
            }

            if (++_readsInPlace == MostInPlace)
            {
                _readsInPlace = 0;
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }

            Volatile.Write(ref _silentLooks, 0);
            var bytes = await _input.ReadAsync(_frames.Room, cancel).ConfigureAwait(false);
            Volatile.Write(ref _silentLooks, int.MinValue);
            if (bytes == 0)
            {
                return false;
            }

            _frames.Came(bytes);
        }
    }

    public Task WriteAsync(StreamFrame message) => WriteAsync(message, CancellationToken.None);

    public Task WriteAsync(StreamFrame message, CancellationToken cancellationToken) =>
        WriteAsync(message, message.Bytes, cancellationToken);

    /// <summary>Ends the connection behind what was written.</summary>
    public Task CompleteAsync() => _output.DisposeAsync().AsTask();

    /// <summary>Says why this end ends the stream, behind the last message.</summary>
    public Task EndAsync(Status status, CancellationToken cancel)
    {
        byte[] reason = [(byte)status.StatusCode, .. Encoding.UTF8.GetBytes(status.Detail)];
        return WriteAsync(StreamFrame.Of(reason), -reason.Length, cancel);
    }

    /// <summary>Ends the connection at once.</summary>
    public void Dispose()
    {
        _looks.Dispose();
        _abort();
    }

    /// <summary>Ends the connection at once, and waits until nothing more is written to it.</summary>
    public async ValueTask DisposeAsync()
    {
        _abort();
        await _looks.DisposeAsync().ConfigureAwait(false);
        await _sign.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Once a second: says that this end lives, and notices if the other one does not.</summary>
    internal void Look()
    {
        if (Interlocked.Increment(ref _silentLooks) > _patience)
        {
            _abort();
        }
        else if (_sign.IsCompletedSuccessfully)
        {
            // Not while the last one waits for its turn, nor once it has failed: who reads finds out why.
            _sign = WriteAsync(new StreamFrame());
        }
    }

    private async Task WriteAsync(StreamFrame message, int length, CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            BinaryPrimitives.WriteInt32LittleEndian(_sending, length);
            if (message.TryCopyTo(_sending.AsSpan(LengthBytes)))
            {
                await _output.WriteAsync(_sending.AsMemory(0, LengthBytes + message.Bytes), cancel)
                    .ConfigureAwait(false);
                return;
            }

            // A long value is sent from where it lies, and not by the loop's owner, whom that would hold up.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            await _output.WriteAsync(_sending.AsMemory(0, LengthBytes), cancel).ConfigureAwait(false);
            foreach (var part in message.Parts)
            {
                await _output.WriteAsync(part.Buffer.AsMemory(0, part.Length), cancel).ConfigureAwait(false);
            }
        }
        finally
        {
            _turn.Release();
        }
    }
}
