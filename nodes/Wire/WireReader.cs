using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Testbed.Wire;

/// <summary>
/// Reads the format of <see cref="WireWriter"/> from untrusted input. A read past the end or over a limit sets
/// <see cref="Failed"/>. All later reads return zero or empty, so a decoder only needs to check once, at the end.
/// </summary>
public ref struct WireReader(ReadOnlyMemory<byte> source)
{
    private readonly ReadOnlyMemory<byte> _memory = source;
    private readonly ReadOnlySpan<byte> _source = source.Span;
    private int _position;

    /// <summary>True once any read has failed.</summary>
    public bool Failed { get; private set; }

    /// <summary>Bytes not read yet.</summary>
    public readonly int Remaining => _source.Length - _position;

    /// <summary>True if no read failed and all input was consumed.</summary>
    public readonly bool Complete => !Failed && _position == _source.Length;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public byte U8() => Take(1) ? _source[_position - 1] : (byte)0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ushort U16() => Take(2) ? BinaryPrimitives.ReadUInt16LittleEndian(_source[(_position - 2)..])
        : (ushort)0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public uint U32() => Take(4) ? BinaryPrimitives.ReadUInt32LittleEndian(_source[(_position - 4)..]) : 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ulong U64() => Take(8) ? BinaryPrimitives.ReadUInt64LittleEndian(_source[(_position - 8)..]) : 0;

    public UInt128 U128() =>
        Take(16) ? BinaryPrimitives.ReadUInt128LittleEndian(_source[(_position - 16)..]) : UInt128.Zero;

    /// <summary>Reads the given number of bytes as a slice of the message.</summary>
    public ReadOnlyMemory<byte> Raw(int bytes) =>
        Take(bytes) ? _memory.Slice(_position - bytes, bytes) : default;

    /// <summary>Reads up to <paramref name="maxBytes"/> bytes with a two-byte length prefix.</summary>
    public ReadOnlyMemory<byte> Short(int maxBytes) => Limited(U16(), maxBytes);

    /// <summary>Reads up to <paramref name="maxBytes"/> bytes with a four-byte length prefix.</summary>
    public ReadOnlyMemory<byte> Long(int maxBytes) => Limited(U32(), maxBytes);

    private ReadOnlyMemory<byte> Limited(uint length, int maxBytes)
    {
        if (length > (uint)maxBytes)
        {
            Failed = true;
            return default;
        }

        return Raw((int)length);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Take(int bytes)
    {
        if (Failed || bytes < 0 || bytes > _source.Length - _position)
        {
            Failed = true;
            return false;
        }

        _position += bytes;
        return true;
    }
}
