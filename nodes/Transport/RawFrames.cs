using System.Buffers.Binary;
using System.Text;
using Testbed.Wire;

namespace Testbed.Transport;

/// <summary>
/// Cuts the bytes of a <see cref="RawStream"/> into frames. Its reader takes all that is whole, reads into
/// <see cref="Free"/>, says how much came, and begins again.
/// </summary>
internal sealed class RawFrames
{
    /// <summary>What stands before each frame.</summary>
    public const int LengthBytes = sizeof(int);

    /// <summary>A buffer that makes a frame of the usual size one read, or one write.</summary>
    public const int BufferBytes = LengthBytes + Limits.FrameTargetBytes;

    private const int MaxReasonBytes = 64 * 1024;

    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(BufferBytes, pinned: true);
    private int _start;
    private int _end;

    // The length that stood before the unfinished frame; 0: there is none. The rest of that frame is read to
    // where it stays.
    private int _length;
    private byte[]? _begun;
    private int _begunBytes;
    private bool _isPastHandshake;

    /// <summary>Length of the unfinished frame, and how much of it has come; else zeros.</summary>
    public (int Bytes, int Came) Unfinished => (Math.Abs(_length), _begunBytes);

    /// <summary>Where the next bytes go. Only here does an unfinished frame get its memory.</summary>
    public Memory<byte> Free() => _length == 0 ? _buffer.AsMemory(_end) : Begun().AsMemory(_begunBytes);

    /// <summary>So many bytes were read into <see cref="Free"/>.</summary>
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
    /// the reason with which the other end has ended the stream.
    /// </summary>
    public byte[]? Take()
    {
        if (_length == 0)
        {
            if (Joined() is { } whole)
            {
                _isPastHandshake = true;
                return whole;
            }

            Begin();
        }

        if (_length == 0 || _begunBytes < Math.Abs(_length))
        {
            return null;
        }

        var (payload, isReason) = (Begun(), _length < 0);
        Forget();
        _isPastHandshake = true;
        return isReason
            ? throw new StreamEndedException(
                (StreamEnd)payload[0], Encoding.UTF8.GetString(payload.AsSpan(1)))
            : payload;
    }

    /// <summary>Lets go of the unfinished frame.</summary>
    public void Forget() => (_length, _begun, _begunBytes) = (0, null, 0);

    // Heartbeats are skipped. The handshake, which comes first, is joined with nothing.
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

    // No whole frame is left in the buffer.
    private void Begin()
    {
        var waiting = _buffer.AsSpan(_start.._end);
        if (waiting.Length < LengthBytes)
        {
            waiting.CopyTo(_buffer);
            (_start, _end) = (0, waiting.Length);
            return;
        }

        _length = LengthAt(_start) is >= -MaxReasonBytes and <= Limits.FrameBytes and var length
            ? length : throw new StreamEndedException(StreamEnd.Malformed, "frame larger than the limit");
        _begunBytes = Math.Min(Math.Abs(_length), waiting.Length - LengthBytes);
    }

    private byte[] Begun()
    {
        if (_begun is null)
        {
            _begun = GC.AllocateUninitializedArray<byte>(Math.Abs(_length));
            _buffer.AsSpan(_start + LengthBytes, _begunBytes).CopyTo(_begun);
            (_start, _end) = (0, 0);
        }

        return _begun;
    }

    private int LengthAt(int place) => BinaryPrimitives.ReadInt32LittleEndian(_buffer.AsSpan(place));
}
