using System.Buffers.Binary;
using System.Text;
using Grpc.Core;
using Testbed.Wire;

namespace Testbed.Transport;

/// <summary>
/// Cuts the bytes of a <see cref="BareStream"/> into frames. Its reader takes all that is whole, reads into
/// <see cref="Room"/>, says how much came, and begins again.
/// </summary>
internal sealed class BareFrames
{
    /// <summary>What stands before each frame.</summary>
    public const int LengthBytes = sizeof(int);

    /// <summary>A buffer that makes a frame of the usual size one read, or one write.</summary>
    public const int BufferBytes = LengthBytes + Limits.FrameTargetBytes;

    private const int MostReasonBytes = 64 * 1024;

    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(BufferBytes, pinned: true);
    private int _start;
    private int _end;

    // A frame of which a part has come. The rest is read to where it stays.
    private byte[]? _begun;
    private int _begunBytes;
    private bool _isReason;
    private bool _isPastHandshake;

    /// <summary>Where the next bytes go, once there is nothing to take.</summary>
    public Memory<byte> Room => _begun is null ? _buffer.AsMemory(_end) : _begun.AsMemory(_begunBytes);

    /// <summary>So many bytes were read into <see cref="Room"/>.</summary>
    public void Came(int bytes)
    {
        if (_begun is null)
        {
            _end += bytes;
        }
        else
        {
            _begunBytes += bytes;
        }
    }

    /// <summary>
    /// The frames that have come whole, end to end: that is one frame again. Null where there is none. Throws
    /// the status with which the other end has ended the stream.
    /// </summary>
    public StreamFrame? Take()
    {
        if (_begun is null)
        {
            if (Joined() is { } whole)
            {
                return Frame(whole);
            }

            if (!Begin())
            {
                return new StreamFrame { Refusal = "frame larger than the limit" };
            }
        }

        if (_begun is not { } payload || _begunBytes < payload.Length)
        {
            return null;
        }

        _begun = null;
        return _isReason
            ? throw new RpcException(
                new Status((StatusCode)payload[0], Encoding.UTF8.GetString(payload.AsSpan(1))))
            : Frame(payload);
    }

    private StreamFrame Frame(byte[] payload)
    {
        _isPastHandshake = true;
        return StreamFrame.Received(payload);
    }

    // Signs of life are passed over. The handshake, which comes first, is joined with nothing.
    private byte[]? Joined()
    {
        var (next, bytes) = (_start, 0);
        while ((_isPastHandshake || bytes == 0) && _end - next >= LengthBytes
            && LengthAt(next) is >= 0 and var length && length <= _end - next - LengthBytes)
        {
            bytes += length;
            next += LengthBytes + length;
        }

        // An array of exactly the size: cores keep slices of it for as long as they like.
        var payload = bytes > 0 ? GC.AllocateUninitializedArray<byte>(bytes) : null;
        for (var copied = 0; copied < bytes;)
        {
            var length = LengthAt(_start);
            _buffer.AsSpan(_start + LengthBytes, length).CopyTo(payload.AsSpan(copied));
            _start += LengthBytes + length;
            copied += length;
        }

        _start = next;
        return payload;
    }

    // Makes room in the buffer, where no whole frame is left. False for a length that no frame has.
    private bool Begin()
    {
        var waiting = _buffer.AsSpan(_start.._end);
        if (waiting.Length < LengthBytes)
        {
            waiting.CopyTo(_buffer);
            (_start, _end) = (0, waiting.Length);
            return true;
        }

        var length = LengthAt(_start);
        if (length is < -MostReasonBytes or > Limits.FrameBytes)
        {
            return false;
        }

        _isReason = length < 0;
        _begun = GC.AllocateUninitializedArray<byte>(Math.Abs(length));
        _begunBytes = Math.Min(_begun.Length, waiting.Length - LengthBytes);
        waiting.Slice(LengthBytes, _begunBytes).CopyTo(_begun);
        (_start, _end) = (0, 0);
        return true;
    }

    private int LengthAt(int place) => BinaryPrimitives.ReadInt32LittleEndian(_buffer.AsSpan(place));
}
